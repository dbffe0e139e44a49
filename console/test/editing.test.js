import assert from 'node:assert/strict';
import {test} from 'node:test';
import {bytesOf, jsonFields, unquoted} from '../src/main/resources/io/quorate/console/core/content.js';
import {deadLetter, isLost, shortCause} from '../src/main/resources/io/quorate/console/core/dead-letter.js';
import {draftOf, edited, inForm, problemOf, recordOf} from '../src/main/resources/io/quorate/console/core/draft.js';

/** The bytes in hex, whichever way they are sent. */
const exact = (text, base64) => ((text ?? base64) === undefined ? 'none' : Buffer.from(bytesOf(text, base64)).toString('hex'));
const bytesOfRecord = ({key, keyBase64, value, valueBase64, headers}) =>
  [exact(key, keyBase64), exact(value, valueBase64), ...headers.map(header => `${header.name}=${exact(header.value, header.valueBase64)}`)];

const CONTENTS = [
  {value: null}, {value: ''}, {value: '{"id": 9007199254740993, "id": 1.10}'}, {value: '\ufeff\n a\r\nb\rc\n'}, {value: '\0\0\0\u0002'},
  {valueBase64: 'wyj/'}, {value: 'é\r\n'.repeat(100_000)}, {valueBase64: '////'.repeat(100_000)},
];

test('a record that is not edited is sent byte for byte, with its repeated and null headers', () => {
  for (const {value, valueBase64} of CONTENTS) {
    const record = {key: value ?? undefined, keyBase64: valueBase64, value, valueBase64, headers: CONTENTS.map(content => ({name: 'same\nname', ...content}))};

    assert.deepEqual(bytesOfRecord(recordOf(draftOf(record))), bytesOfRecord(record));
  }
});

test('a value of a record keeps its bytes in each form, and has no form as text if a field would change them', () => {
  const through = (content, forms) => forms.reduce((part, form) => part && inForm(part, form), draftOf({...content, headers: []}).value)?.text;

  assert.equal(through({value: '\ufeffé\r\n'}, ['hex', 'base64', 'text']), '\ufeffé\r\n');
  assert.equal(through({valueBase64: 'wyj/'}, ['base64', 'hex']), 'c3 28 ff');
  assert.deepEqual([through({valueBase64: 'wyj/'}, ['text']), through({value: 'a\rb'}, ['text'])], [undefined, undefined]);
});

test('a typed value keeps its text when its form is chosen afterwards', () => {
  const value = inForm({form: 'text', text: '00 ff'}, 'hex');

  assert.equal(recordOf({...draftOf(), value}).valueBase64, 'AP8=');
});

test('a text that lacks its form has a problem', () => {
  const flawed = [['json', '{"a": 1,}'], ['json', ''], ['hex', '0ff'], ['base64', 'a!'], ['text', '{'], ['hex', ''], ['json', '1']].map(([form, text]) => problemOf({form, text}) !== '');

  assert.deepEqual(flawed, [true, true, true, true, false, false, false]);
});

test('an edit in a text area keeps the line ends around it, and new lines end as the first does', () => {
  assert.equal(edited('a\r\nb\nc\r\n', 'a\nB😀\nc\n'), 'a\r\nB😀\nc\r\n');
  assert.equal(edited('a\r\nb', 'a\n\nb\nc'), 'a\r\n\r\nb\r\nc');
  assert.equal(edited('a\r\nb\r\n', 'ab\n'), 'ab\r\n');
  assert.equal(edited('a\nb\r\n', 'x\na\nb\n'), 'x\na\nb\r\n');
});

test('the fields of JSON are found by their paths, as they were written', () => {
  const fields = jsonFields(String.raw`{"id": 9007199254740993, "a\u0062": {"list": [1.10, {"s": "x,\"}"}, []], "none": {}}, "n": null}`);

  assert.deepEqual(['.id', '.ab.list.0', '.ab.list.1', '.ab.list.2', '.ab.list.3', '.ab.none', '.n'].map(path => fields.get(path)),
    ['9007199254740993', '1.10', String.raw`{"s": "x,\"}"}`, '[]', undefined, '{}', 'null']);
  assert.equal(unquoted(fields.get('.ab.list.1.s')), 'x,"}');
});

test('JSON that is cut has only its whole fields, and other text has none', () => {
  assert.deepEqual([...jsonFields('{"a": 1, "b": 12345')], [['.a', '1']]);
  assert.deepEqual(['[INFO] up', '5, {"a": 1}', '', '['.repeat(10_000)].map(text => jsonFields(text).size), [0, 0, 0, 0]);
});

const headers = (prefix, all) => Object.entries(all).map(([name, value]) => ({name: prefix + name, ...(typeof value === 'string' ? {value} : value)}));
const OWN = [{name: 'source', value: 'web'}];
const quorate = more => headers('quorate.dead.', {topic: 'orders', partition: '2', offset: '9007199254740993', group: 'billing', reason: 'failed', attempts: '3', cause: 'boom', ...more});
const connect = headers('__connect.errors.', {
  topic: 'clicks', partition: '1', offset: '7', 'connector.name': 'sink', 'task.id': '0', stage: 'VALUE_CONVERTER',
  'exception.class.name': 'org.apache.kafka.connect.errors.DataException', 'exception.message': 'bad', 'exception.stacktrace': 'at x',
});
/** The node sends bytes that happen to be UTF-8 as text. */
const spring = (topic, partition = {value: '\0\0\u0001\u0002'}) => headers('kafka_dlt-', {
  'original-topic': topic, 'original-partition': partition, 'original-offset': {valueBase64: 'ACAAAAAAAP8='}, 'original-timestamp': {valueBase64: 'AAAAAAAAA+g='},
  'key-exception-fqcn': 'Unreadable', 'key-exception-message': 'no key',
});
const summary = all => {
  const letter = deadLetter(all);
  return letter && `${letter.topic}/${letter.partition}@${letter.offset}: ${shortCause(letter.cause)}`;
};

test('the dead letters of Quorate, Kafka Connect and Spring name their origin and cause', () => {
  assert.deepEqual([quorate(), connect, spring('mail')].map(summary),
    ['orders/2@9007199254740993: boom', 'clicks/1@7: DataException: bad', 'mail/258@9007199254741247: Unreadable: no key']);
});

test('a dead letter goes back with the headers and time of its original, and that of Quorate names its group once', () => {
  assert.deepEqual(deadLetter([{name: 'quorate.resent-for', value: 'old'}, ...OWN, ...quorate()]).resent, [...OWN, {name: 'quorate.resent-for', value: 'billing'}]);
  assert.deepEqual([deadLetter([...OWN, ...connect]).resent, deadLetter([...OWN, ...spring('mail')]).resent], [OWN, OWN]);
  assert.equal(deadLetter(spring('mail')).timestampMs, '1000');
});

test('the letter of a queue goes back without the headers for Kafka, and only if it has its record', () => {
  const kafkas = topic => headers('__dlq.errors.', {topic, partition: '2', offset: '7', group: 'billing', 'delivery.count': '3', message: 'boom'});
  assert.deepEqual(deadLetter([...OWN, ...kafkas('orders'), ...quorate()]).resent, [...OWN, {name: 'quorate.resent-for', value: 'billing'}]);
  assert.deepEqual(deadLetter([...kafkas('earlier'), ...quorate()]).own, kafkas('earlier'));
  assert.deepEqual(['boom', 'the record was not copied; boom'].map(cause => deadLetter([...kafkas('orders'), ...quorate({cause})]).lacksRecord), [false, true]);
});

test('a record with only the header of a loss is lost, and its dead letter is not', () => {
  const lost = {name: 'quorate.lost', value: ''};
  assert.deepEqual([[lost], [lost, ...quorate()], OWN, []].map(all => isLost({value: '', headers: all})), [true, false, false, false]);
});

test('a record with the header of a loss is not lost if it has any content', () => {
  const lost = {value: '', headers: [{name: 'quorate.lost', value: ''}]};
  const contents = [{key: ''}, {keyBase64: '/w=='}, {value: 'x'}, {valueSizeBytes: 1}, {headers: [{name: 'quorate.lost', value: 'x'}]}];
  assert.deepEqual(contents.filter(content => isLost({...lost, ...content})), []);
});

test('of a record that was given up twice, the last origin counts', () => {
  assert.deepEqual([[...spring('first'), ...spring('second')], [...quorate(), ...connect], [...connect, ...quorate()]].map(all => deadLetter(all).topic), ['second', 'clicks', 'orders']);
});

test('headers that name no valid place in a user\'s topic make no dead letter', () => {
  const forged = [
    OWN, quorate().slice(1), [...quorate(), ...OWN], quorate({topic: '@groups'}), quorate({topic: 'a/../b'}), quorate({partition: '-1'}), quorate({offset: {value: null}}),
    spring('mail', {value: '3'}), spring('mail', {valueBase64: '/////w=='}),
  ];

  assert.deepEqual(forged.map(summary), forged.map(() => undefined));
});
