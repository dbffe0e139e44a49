import assert from 'node:assert/strict';
import {test} from 'node:test';
import {absences, reigns} from '../src/main/resources/io/quorate/console/core/past.js';

const lost = (at, nodeId, peerId) => ({at, nodeId, peerId, kind: 'EVENT_KIND_PEER_DISCONNECTED'});
const found = (at, nodeId, peerId) => ({at, nodeId, peerId, kind: 'EVENT_KIND_PEER_CONNECTED'});
const links = (...states) => [[1, 2], [1, 3], [2, 3]].map(([nodeId, peerId], at) => ({nodeId, peerId, state: `LINK_STATE_${states[at]}`}));
const stretches = all => all.map(({from, until, lasts}) => [from, until, lasts]);

const FIRST = {generation: '1', leaderId: 1, firstTimeMs: '100', lastTimeMs: '400'};
const SECOND = {generation: '3', leaderId: 2, firstTimeMs: '900', lastTimeMs: '950', leaderlessMs: '300'};

test('a generation ends when its successor lost the leader, and the present one lasts until now', () => {
  assert.deepEqual(stretches(reigns([FIRST, SECOND], {leaderId: 2, generation: '3'}, [], 2000)), [[100, 600, false], [900, 2000, true]]);
});

test('without a successor, a generation ends when a node lost its leader', () => {
  const events = [lost(450, 2, 3), lost(500, 2, 1)];

  assert.deepEqual(stretches(reigns([FIRST], {leaderId: 0, generation: '2'}, events, 2000)), [[100, 500, false]]);
});

test('a node is out of contact from the loss of its last peer until its first new one', () => {
  const events = [lost(10, 2, 1), lost(12, 3, 1), found(50, 1, 2), found(51, 2, 1), found(55, 3, 1)];

  assert.deepEqual(absences(1, links('UP', 'UP', 'UP'), events), [{from: 12, until: 50}]);
  assert.deepEqual(absences(2, links('UP', 'UP', 'UP'), events), []);
});

test('a node that went before the first event is out of contact all the time', () => {
  assert.deepEqual(absences(1, links('DOWN', 'DOWN', 'UP'), []), [{from: -Infinity, until: Infinity}]);
});
