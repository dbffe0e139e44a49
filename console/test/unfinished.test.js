import assert from 'node:assert/strict';
import {test} from 'node:test';
import {unfinishedWork} from '../src/main/resources/io/quorate/console/core/unfinished.js';

test('a price names each queue that has unfinished records, or may have some', () => {
  const queues = [
    {name: 'busy', counts: {waiting: '1', running: '2', delayed: '4', unsentDeadLetters: '8', dead: '16'}},
    {name: 'done', counts: {waiting: '0', accepted: '5'}},
    {name: 'silent', unknownPartitions: 1},
  ];

  assert.deepEqual(unfinishedWork({queues}), [
    'The queue busy has 15 unfinished records in this topic; a trim or a deletion takes them, and retention only if the queue opts out.',
    'The queue silent may have unfinished records in this topic; a trim or a deletion takes them, and retention only if the queue opts out.',
  ]);
});

test('a price does not take a failed list of queues for an empty one', () => {
  assert.deepEqual(unfinishedWork({queues: []}), []);
  assert.match(unfinishedWork(undefined).join(), /has not said whether/);
});
