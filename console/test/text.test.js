import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {test} from 'node:test';
import {count, localTime} from '../src/main/resources/io/quorate/console/core/format.js';
import {argument, quote, visible} from '../src/main/resources/io/quorate/console/core/text.js';

test('control and direction characters become escapes, and other text stays', () => {
  assert.equal(visible('a\u001b[0m\u202eb\u0085\r'), String.raw`a\u001b[0m\u202eb\u0085\u000d`);
  assert.equal(visible('é\t😀\n<b>'), 'é\t😀\n<b>');
});

test('bash reads a quoted name as that name, and the quoted form hides nothing', () => {
  const names = ['orders', '', 'a b', "it's", '$HOME', '`true`', '*', '~', '=x', '#x', '{a,b}', 'a\\b', "\\'\n", 'é\u202e😀', '\u001b1', '!!'];

  const read = execFileSync('bash', ['-c', `printf '%s\\0' ${names.map(quote).join(' ')}`], {encoding: 'utf8'});

  assert.deepEqual(read.split('\0').slice(0, -1), names);
  assert.deepEqual(names.map(quote).map(visible), names.map(quote));
});

test('an argument that begins with @ is escaped, so that quorate does not take it for a file of arguments', () => {
  assert.deepEqual(['@notes', '@@x', '@a b', 'orders/0@7'].map(argument), ['@@notes', '@@@x', "'@@a b'", 'orders/0@7']);
});

test('a number of 64 bits is shown exactly', () => {
  assert.equal(count('18446744073709551615'), '18,446,744,073,709,551,615');
});

test('a local time is read only if the calendar has it', () => {
  assert.deepEqual(localTime('2028-02-29 12:00'), new Date(2028, 1, 29, 12));
  assert.deepEqual(localTime('2027-03-01'), new Date(2027, 2, 1));
  for (const text of ['2027-02-30 12:00', '2027-13-01', '2027-01-01 24:00', '2027-01-01T12:00:61', '0027-01-01', 'start']) {
    assert.equal(localTime(text), undefined, text);
  }
});
