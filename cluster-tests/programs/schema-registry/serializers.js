// Confluent's serializers for JavaScript, with the arguments and the records of serializers.py. That has registered the schemas
// of Avro and JSON Schema. DIRECTORY has the descriptors that protoc has written.
import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {createRequire} from 'node:module';

// The package's index would also load the clients of all clouds.
const require = createRequire(import.meta.url);
const confluent = (/** @type {string} */ file) => require(`./node_modules/@confluentinc/schemaregistry/dist/${file}.js`);
const {SchemaRegistryClient} = confluent('schemaregistry-client');
const {AvroDeserializer, AvroSerializer} = confluent('serde/avro');
const {JsonDeserializer, JsonSerializer} = confluent('serde/json');
const {ProtobufDeserializer, ProtobufSerializer} = confluent('serde/protobuf');
const {SerdeType} = confluent('serde/serde');
const {create, createFileRegistry, fromBinary, toBinary} = require('@bufbuild/protobuf');
const {FileDescriptorSetSchema} = require('@bufbuild/protobuf/wkt');

const [url, generated, ...given] = process.argv.slice(2);
const written = Object.fromEntries(given.map(each => each.split('=')));
const client = new SchemaRegistryClient({baseURLs: [url]});
// Apicurio fails if it is asked for a descriptor that was registered as one. It gives the descriptor without being asked.
for (const method of ['getBySubjectAndId', 'getSchemaMetadata']) {
  const ask = client[method].bind(client);
  client[method] = (/** @type {unknown[]} */ ...all) => ask(...all.filter(each => each !== 'serialized'));
}
// Apicurio has no route for associations, which the default strategy asks for. It leaves some requests for such routes unanswered.
const BY_TOPIC = {subjectNameStrategyType: 'TOPIC'};
const types = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(`${generated}/descriptors`)));
const same = (/** @type {unknown} */ value) => JSON.stringify(value);

/** @param {number} version @param {object} record */
async function avro(version, record) {
  const {id} = await client.getSchemaMetadata('avro-value', version);
  const serializer = new AvroSerializer(client, SerdeType.VALUE, {...BY_TOPIC, useSchemaId: id});
  return [serializer, new AvroDeserializer(client, SerdeType.VALUE, BY_TOPIC), record, same];
}

/** It registers its own descriptor. @param {string} name @param {object} fields */
function protobuf(name, fields) {
  const type = types.getMessage(name);
  const serializer = new ProtobufSerializer(client, SerdeType.VALUE, {...BY_TOPIC, autoRegisterSchemas: true});
  serializer.registry.add(type);
  const shown = (/** @type {{$typeName: string}} */ message) => [message.$typeName, toBinary(type, message)];
  return [serializer, new ProtobufDeserializer(client, SerdeType.VALUE, BY_TOPIC), create(type, fields), shown];
}

// This serializer knows no logical types, so decimals are bytes and times are numbers.
const first = {id: 2 ** 53 - 2, total: {amount: Buffer.from('ff54ab567314e0f52e', 'hex')}};
const second = {...first, at: Date.parse('2026-03-01T12:00:00.5Z'), day: 20_513, note: 'é', codes: [7, '7', null], weight: Infinity};
const line = {item: 'tea', count: 0};
const cases = {
  'avro-1': await avro(1, first),
  'avro-2': await avro(2, second),
  'protobuf-order': protobuf('shop.Order', {
    id: 2n ** 64n - 1n,
    total: {amount: {value: new Uint8Array([0x04, 0xce]), precision: 4, scale: 2}},
    at: {seconds: 1_772_366_400n, nanos: 500_000_000},
    lines: [line],
    weights: {a: 0.1},
    payer: {case: 'firm', value: 0},
  }),
  'protobuf-line': protobuf('shop.Order.Line', line),
  'json-order': [
    new JsonSerializer(client, SerdeType.VALUE, {...BY_TOPIC, useLatestVersion: true, validate: true}),
    new JsonDeserializer(client, SerdeType.VALUE, {...BY_TOPIC, validate: true}),
    {id: 7, to: {zip: '0123'}},
    same,
  ],
};

for (const [name, [serializer, deserializer, record, shown]] of Object.entries(cases)) {
  const topic = name.split('-')[0].replace('protobuf', 'javascript');
  if (given.length > 0) {
    assert.deepEqual(shown(await deserializer.deserialize(topic, Buffer.from(written[name], 'hex'))), shown(record), name);
  } else {
    console.log(name, (await serializer.serialize(topic, record)).toString('hex'));
  }
}
