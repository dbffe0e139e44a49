// Appends orders by their customer, reads them in pages and finds one, with types from the OpenAPI description.
//
//   node orders.js http://127.0.0.1:7600 TOPIC
import createClient from 'openapi-fetch';
import type {paths} from './api.js';

declare const process: {argv: string[]};

const [baseUrl, topic] = process.argv.slice(2);
const quorate = createClient<paths>({baseUrl, headers: {Accept: 'application/json'}});
const path = {topic};

/** Returns the body of a success, and throws for a refusal. */
function ok<T>(answer: {data?: T; error?: {error: {reason: string; message: string}}}): T {
  if (answer.data === undefined) {
    throw new Error(`${answer.error?.error.reason}: ${answer.error?.error.message}`);
  }
  return answer.data;
}

const created = await quorate.POST('/v1/topics', {body: {topic, partitions: 3}});
if (created.error?.error.reason !== 'TOPIC_EXISTS') {
  ok(created);
}

// With the idempotency key, a second run stores nothing.
const records = ['ann', 'ben', 'ann'].map((customer, id) => ({key: customer, value: {id, customer}}));
const stored = ok(
  await quorate.POST('/v1/topics/{topic}/records', {
    params: {path, header: {'Idempotency-Key': 'first-orders'}},
    body: {records},
  }),
);
console.log(`stored ${stored.records.length}, duplicate: ${stored.partitions.every(each => each.duplicate)}`);

// The session's token lets any replica answer that has these records.
let cursor: string | undefined;
let remaining: bigint;
do {
  const query = {cursor, maxRecords: '2', consistency: 'CONSISTENCY_SESSION', sessionToken: stored.sessionToken} as const;
  const page = ok(await quorate.GET('/v1/topics/{topic}/records', {params: {path, query}}));
  // The description also has the forms of other Accept headers.
  if (typeof page === 'string' || !('records' in page)) {
    throw new Error('the answer is not one JSON document');
  }
  for (const record of page.records) {
    // An empty record with only this header stands for a lost one.
    const isEmpty = record.key == null && record.keyBase64 == null && record.value === '';
    if (isEmpty && record.headers.length === 1 && record.headers[0].name === 'quorate.lost' && record.headers[0].value === '') {
      throw new Error(`record ${record.offset} of partition ${record.partition} is lost`);
    }
    console.log(`read ${record.value}`);
  }
  cursor = page.cursor;
  remaining = BigInt(page.remainingRecords);
} while (remaining > 0n);

const found = ok(
  await quorate.GET('/v1/topics/{topic}/search', {params: {path, query: {key: 'ann', backwards: true, limit: 1}}}),
);
console.log(`newest of ann: ${found.records[0].value}`);
