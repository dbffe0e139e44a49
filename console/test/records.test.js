import assert from 'node:assert/strict';
import {test} from 'node:test';
import {base64Of, bytesOf, hexDump, indentJson, textOf} from '../src/main/resources/io/quorate/console/core/content.js';
import {advance} from '../src/main/resources/io/quorate/console/core/tail.js';

const indented = (text, cut = false) => indentJson(text, cut)?.map(token => token.text).join('');

test('indented JSON keeps each number, escape and repeated name as it was written', () => {
  assert.equal(
    indented(String.raw`{"id":9007199254740993,"id":[1.10,-0,1E400,{}],"s":"\u0041\", {"}`),
    ['{', '  "id": 9007199254740993,', '  "id": [', '    1.10,', '    -0,', '    1E400,', '    {}', '  ],', String.raw`  "s": "\u0041\", {"`, '}'].join('\n'),
  );
});

test('typed bytes become base64, in each form in which they are shown', () => {
  assert.deepEqual(['00 ff 1a', '0x00FF1A', 'hex:00ff1a'].map(text => base64Of(text, 'hex')), ['AP8a', 'AP8a', 'AP8a']);
  assert.deepEqual(['base64:A+g=', 'A+g'].map(text => base64Of(text, 'base64')), ['A+g=', 'A+g=']);
  assert.deepEqual([base64Of('0ff', 'hex'), base64Of('xy', 'hex'), base64Of('a!', 'base64')], [undefined, undefined, undefined]);
});

test('JSON that is cut anywhere is indented and loses no character', () => {
  const text = String.raw`{"a":[true,false,null,-1.5e+3],"b":"x\"y"}`;
  for (let length = 1; length < text.length; length++) {
    assert.equal(indented(text.slice(0, length), true)?.replace(/\s/g, ''), text.slice(0, length));
  }
});

test('text that only begins like JSON is not indented', () => {
  assert.deepEqual([indented('[INFO] started', true), indented('[1 2]'), indented('{"a":1} and more')], [undefined, undefined, undefined]);
});

test('JSON that is nested very deeply is not indented', () => {
  assert.equal(indented('['.repeat(10_000), true), undefined);
});

test('neighbouring parts of a text split no character', () => {
  const text = '\ufeffaé€😀b';
  const all = bytesOf(text, undefined);
  for (let at = 0; at <= all.length; at++) {
    assert.equal(textOf(all, 0, at) + textOf(all, at, all.length), text);
  }
});

test('a hex dump has the position, the bytes and their letters', () => {
  assert.match(hexDump(bytesOf(undefined, btoa(`${'-'.repeat(16)}A\0\xff`)), 16, 99), /^000010 {2}41 00 ff +A\.\.$/);
});

/** Answers searches as a node does for one partition with `end` records. */
const logOf = (end, content, undecodableRecords = '0') => async ({cursor, backwards, limit}) => {
  const [from, until] = backwards ? [Math.max(0, end - limit), end] : [Number(cursor), Math.min(end, Number(cursor) + limit)];
  const records = Array.from({length: until - from}, (_, at) => ({partition: 0, offset: String(backwards ? until - 1 - at : from + at), headers: [], ...content}));
  const [startCursor, next] = (backwards ? [until, from] : [from, until]).map(String);
  const partitions = [{partition: 0, reached: true, fromOffset: String(from), untilOffset: String(until), undecodableRecords}];
  return {records, startCursor, cursor: next, partitions, remainingRecords: String(backwards ? from : end - until)};
};

test('a tail shows each record once, and counts those that it skips in a burst', async () => {
  const seen = [];
  let tail;
  for (const end of [5, 5, 9, 600, 5_000]) {
    tail = await advance(tail, logOf(end));
    seen.push([tail.records[0].offset, tail.records.length, tail.skipped]);
  }

  assert.deepEqual(seen, [['4', 5, 0n], ['4', 5, 0n], ['8', 9, 0n], ['599', 600, 0n], ['4999', 1_000, 3_400n]]);
});

test('a tail does not count a large hole among the records that it skips', async () => {
  const largeHoles = {holes: [{fromOffset: '7', toOffset: '1000000000'}]};
  const restored = async request => {
    const page = await logOf(1_000_002_000)(request);
    return {...page, partitions: [{...page.partitions[0], largeHoles}]};
  };

  assert.equal((await advance(await advance(undefined, logOf(5)), restored)).skipped, 1_002n);
});

test('a tail remembers that a search has left out undecodable records', async () => {
  const clean = await advance(undefined, logOf(5));
  const later = await advance(await advance(clean, logOf(7, {}, '1')), logOf(9));

  assert.deepEqual([clean.undecodable, later.undecodable], [false, true]);
});

for (const [parts, large] of [
  ['keys', {key: 'k'.repeat(1 << 20)}],
  ['binary headers', {headers: [{name: 'h', valueBase64: 'A'.repeat(1 << 20)}]}],
]) {
  test(`a tail keeps only the newest few of records with large ${parts}`, async () => {
    let tail;
    for (let end = 1; end <= 100; end++) {
      tail = await advance(tail, logOf(end, large));
    }

    assert.deepEqual([tail.records[0].offset, tail.records.length], ['99', 16]);
  });
}
