// Runs `quorate dev` of this source tree on free ports, for the other tools and the tests.
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import {mkdtemp, rm} from 'node:fs/promises';
import http from 'node:http';
import https from 'node:https';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {createInterface} from 'node:readline';
import {text} from 'node:stream/consumers';
import {fileURLToPath} from 'node:url';

export const QUORATE = fileURLToPath(new URL('../../bin/quorate', import.meta.url));

/** Starts a cluster. The caller must `stop` it. */
export async function startCluster(options) {
  const dir = await mkdtemp(join(tmpdir(), 'quorate-console-'));
  const dev = spawn(QUORATE, ['dev', '--dir', dir, '--ephemeral', '--port', '0', ...options], {stdio: ['ignore', 'pipe', 'inherit']});
  const ended = once(dev, 'exit');
  const stop = async () => {
    dev.kill();
    await ended;
    await rm(dir, {recursive: true, force: true});
  };
  const printed = {};
  for await (const line of createInterface({input: dev.stdout})) {
    const [, name, value] = /^(tls|kafka|http|console) +(.+)/.exec(line) ?? [];
    printed[name] = value;
    if (printed.console) {
      dev.stdout.resume();
      return {...describe(printed), stop};
    }
  }
  await stop();
  throw new Error('quorate dev has ended before it named its console');
}

/** Calls `use` with the address of the console and with the cluster, and stops the cluster afterwards. */
export async function withCluster(options, use) {
  const cluster = await startCluster(options);
  try {
    return await use(cluster.address, cluster);
  } finally {
    await cluster.stop();
  }
}

function describe(printed) {
  const address = printed.console;
  const tlsFile = name => readFileSync(join(/ are in (.+)/.exec(printed.tls)[1], name), 'utf8');
  const asAdmin = printed.tls && {ca: tlsFile('ca.crt'), cert: tlsFile('user-admin.crt'), key: tlsFile('user-admin.key')};
  return {
    /** The console that `quorate dev` serves itself. */
    address,
    addressOfNode: id => `${new URL(address).protocol}//${printed.http.split(', ')[id - 1]}/console/`,
    kafkaAddress: printed.kafka,
    tlsFile,
    /** Calls a route such as 'GET /v1/topics' with all rights. Returns the answer, and throws a refusal. */
    async call(route, body) {
      const [method, path] = route.split(' ');
      const request = (asAdmin ? https : http).request(new URL(path, address), {method, headers: {'Content-Type': 'application/json'}, agent: false, ...asAdmin});
      const [response] = await once(request.end(JSON.stringify(body)), 'response');
      const answer = await text(response);
      if (response.statusCode >= 300) {
        throw new Error(`${route} answers with status ${response.statusCode}: ${answer}`);
      }
      return JSON.parse(answer);
    },
  };
}
