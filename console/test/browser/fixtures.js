// What the tests put around a cluster: markup, members of groups, outages, and another site.
import {once} from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';

/** How many times slower than an idle machine this one may be. */
export const PATIENCE = Number(process.env.LIVE_PATIENCE ?? 1);

/**
 * The nodes leave the processors to the browser: they live too briefly to gain from Java's second compiler, and have long ticks.
 * The other options spare them full collections and page faults.
 * Two browsers can hold up heartbeats for longer than the default election timeout.
 */
export const QUICK_START = ['--jvm=-XX:TieredStopAtLevel=1', '--jvm=-XX:MetaspaceSize=128m', '--jvm=-XX:+UseTransparentHugePages', ...[
  `raft.tick_ms=${Math.round(100 * PATIENCE)}`, 'raft.election_timeout_ticks=15', 'raft.quiesce_after_ticks=10',
].flatMap(setting => ['--set', setting])];

/** Taken for HTML, this would leave an attribute, run a script, and lose its brackets. */
export const markup = word => `"'><img src=x onerror=alert(1)><b>${word}</b>&amp;`;

/** Creates a topic with one partition and these records. */
export async function createTopic(cluster, topic, records) {
  await cluster.call('POST /v1/topics', {topic, partitions: 1});
  await cluster.call(`POST /v1/topics/${topic}/partitions/0/records`, {records});
}

/** Joins a group over gRPC, since HTTP has no members. The session outlasts the tests without a heartbeat. */
export async function join(cluster, {group, memberId, instanceId = '', client = '', topic}) {
  const {address} = await cluster.call(`GET /v1/groups/${encodeURIComponent(group)}/coordinator`);
  const hello = field(1, Buffer.concat([field(1, group), field(2, memberId), field(3, topic), field(5, instanceId), field(6, 1_800_000), field(8, client)]));
  const frame = Buffer.concat([Buffer.alloc(5), hello]);
  frame.writeUInt32BE(hello.length, 1);
  const connection = http2.connect(`http://${address}`);
  try {
    const stream = connection.request({':method': 'POST', ':path': '/quorate.v1.GroupService/Join', 'content-type': 'application/grpc', te: 'trailers'});
    stream.write(frame);
    const [headers] = await once(stream, 'response');
    if (headers['grpc-status']) {
      throw new Error(`${memberId} cannot join: ${headers['grpc-message']}`);
    }
  } finally {
    connection.destroy();
  }
}

const varint = value => (value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >>> 7)]);

/** A number, text or message in the encoding of protobuf. */
const field = (number, value) => (typeof value === 'number'
  ? Buffer.from([number << 3, ...varint(value)])
  : Buffer.from([(number << 3) | 2, ...varint(Buffer.byteLength(value)), ...Buffer.from(value)]));

/** Kills running nodes until only `left` of them run, and returns the ids of these. */
export async function killAllBut(cluster, left) {
  const running = (await cluster.call('GET /v1/dev')).nodes.filter(node => node.state === 'running').map(node => node.nodeId);
  await Promise.all(running.slice(left).map(nodeId => cluster.call('POST /v1/dev/kill', {nodeId})));
  return running.slice(0, left);
}

/** Serves a page without a policy on another port of 127.0.0.1. With `tls`, the browser sends the console's cookie with its requests. */
export async function serveSite(tls) {
  const answer = (_, response) => response.writeHead(200, {'Content-Type': 'text/html', Connection: 'close'}).end('<!doctype html><title>Another site</title>');
  const server = tls ? https.createServer(tls, answer) : http.createServer(answer);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {address: `${tls ? 'https' : 'http'}://127.0.0.1:${server.address().port}/`, stop: () => server.close()};
}

/**
 * Lets a page post JSON in each way that a browser offers: with the console's headers, as a request without a preflight, and
 * as a form. Returns the node's answer to the form, which the browser shows.
 */
export async function postFrom(page, url, request) {
  await page.evaluate(async ([action, body]) => {
    const post = options => fetch(action, {method: 'POST', body, credentials: 'include', ...options}).catch(() => {});
    await post({headers: {'Quorate-Console': '1', 'Content-Type': 'application/json'}});
    await post({mode: 'no-cors'});
  }, [String(url), JSON.stringify(request)]);
  await page.setContent(`<form method="post" enctype="text/plain" action="${url}"><button name='${JSON.stringify(request)}'>Send</button></form>`);
  const [answer] = await Promise.all([page.waitForResponse(String(url)), page.getByRole('button').click()]);
  return {status: answer.status(), reason: await answer.headerValue('Quorate-Reason')};
}
