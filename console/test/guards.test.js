import assert from 'node:assert/strict';
import {test} from 'node:test';
import {commandsToCopy} from '../src/main/resources/io/quorate/console/core/remedies.js';
import {withoutEffect} from '../src/main/resources/io/quorate/console/core/settings.js';
import {DURATION, limit, problemOfLimit, SIZE, written} from '../src/main/resources/io/quorate/console/core/units.js';
import {rows} from './guards.js';

test('a remedy offers no command for copying that can destroy something, or that the page does not know', () => {
  const verbs = [...rows('verb').filter(row => !row.harmless).map(row => row.name), 'topic shred', 'readmit'];
  assert.ok(verbs.includes('group delete'));

  const remedy = [...verbs, 'explain'].map(verb => `run \`quorate ${verb} x\``).join(', or ');

  assert.deepEqual(commandsToCopy(remedy), ['quorate explain x']);
});

test('a limit is shown exactly in its largest unit, and is read back', () => {
  const cases = [[DURATION, 604_800_000n, '7d'], [DURATION, 5_400_000n, '90m'], [DURATION, 2n ** 63n - 1n, '9223372036854775807ms'], [SIZE, 10n << 30n, '10GiB'], [SIZE, 1025n, '1025B']];

  for (const [measure, value, text] of cases) {
    assert.equal(written(measure, value), text);
    assert.equal(limit(measure, text), value);
  }
});

test('a limit may have fractions, several parts and spelled-out units, or be none', () => {
  assert.deepEqual(['1.5s', '1h30m', '2 weeks', '', '0', '-1'].map(text => limit(DURATION, text)), [1_500n, 5_400_000n, 1_209_600_000n, 0n, 0n, 0n]);
  assert.deepEqual(['1.5GiB', '4 MB', '64k'].map(text => limit(SIZE, text)), [3n << 29n, 4n << 20n, 65_536n]);
});

test('a limit whose unit is missing, unknown or ambiguous is refused', () => {
  assert.equal(problemOfLimit(DURATION, '30'), '30 has no unit. Write 30d for days, or 30h for hours.');
  for (const text of ['1.5', '1h30', '3M', '1 month', '0.5ms', '-5d', '1,5d', '7GiB', 'd']) {
    assert.notEqual(problemOfLimit(DURATION, text), '', text);
  }
  assert.notEqual(problemOfLimit(SIZE, '10'), '');
});

test('a setting gets a warning if a change names it in vain, or puts it out of effect', () => {
  const compacted = {'cleanup.policy': 'compact', compaction: 'on'};
  const cases = [
    [['retention.ms'], {...compacted, 'retention.ms': '5'}, undefined, ['retention.ms']],
    [['segment.ms'], {...compacted, 'retention.ms': '5'}, undefined, []],
    [['cleanup.policy'], {...compacted, 'inherited.retention.bytes': '5'}, {}, ['retention.bytes']],
    [['retention.ms'], {...compacted, 'cleanup.policy': 'compact,delete', 'retention.ms': '5'}, {}, []],
    [['compaction'], {compaction: 'on'}, {}, ['compaction=on']],
    [['compaction'], {...compacted, 'min.compaction.lag.ms': '10'}, {}, []],
    [['compaction'], {...compacted, 'min.compaction.lag.ms': '10', 'max.compaction.lag.ms': '9'}, {}, ['max.compaction.lag.ms']],
  ];

  for (const [named, after, before, warned] of cases) {
    assert.deepEqual(withoutEffect(named, after, before).map(sentence => sentence.split(' ')[0]), warned, JSON.stringify(after));
  }
});
