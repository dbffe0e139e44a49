// Prints how long each screen takes until it is usable, in a cluster with many partitions.
//
//   node tools/measure.js [PARTITIONS]     12,000 by default, which is the most that three nodes have
//
// "first" is a visit with an empty cache, and "next" comes from another screen. Each ends with the first frame after all parts
// of the screen have their data. The browser's own clock takes the times.
import {setTimeout as pause} from 'node:timers/promises';
import {launchBrowser} from './browser.js';
import {withCluster} from './cluster.js';

const PER_TOPIC = 1_000;
/** The topic `@groups` counts too. */
const INTERNAL_PARTITIONS = 8;
const ROUNDS = 3;
const START_LIMIT_MS = 240_000;

const SCREENS = [
  '', 'timeline', 'timeline?topic=wide-0&partition=0', 'topics', 'topics?view=partitions', 'topics/wide-0', 'topics/wide-0/0',
  'records?topic=wide-0', 'records?topic=wide-0&partition=0', 'groups', 'groups/billing', 'nodes', 'nodes/1', 'nodes/1?view=partitions',
  'access', 'faults',
];

const partitions = Number(process.argv[2] ?? 12_000);
if (!Number.isInteger(partitions) || partitions < 10 || partitions > 12_000) {
  console.error(`PARTITIONS must be 10 to 12000; was ${process.argv[2]}`);
  process.exit(2);
}

const own = partitions - INTERNAL_PARTITIONS;
const sizes = Array.from({length: Math.ceil(own / PER_TOPIC)}, (_, at) => Math.min(PER_TOPIC, own - at * PER_TOPIC));

async function fill(cluster) {
  const records = Array.from({length: 2_000}, (_, id) => ({key: `customer-${id}`, value: {id, total: 12.5}}));
  await cluster.call('POST /v1/topics/wide-0/records', {records});
  await cluster.call('POST /v1/groups/billing/offsets', {offsets: Array.from({length: sizes[0]}, (_, partition) => ({topic: 'wide-0', partition, offset: 0}))});
  // On a small machine, the elections of thousands of partitions at once can cost the registry its leader.
  let sentence = await untilHealthy(cluster, sizes[0]);
  for (let at = 1; at < sizes.length; at++) {
    await cluster.call('POST /v1/topics', {topic: `wide-${at}`, partitions: sizes[at]});
    sentence = await untilHealthy(cluster, at * PER_TOPIC + sizes[at]);
  }
  return sentence;
}

async function untilHealthy(cluster, total) {
  for (;;) {
    const {status} = await cluster.call('GET /v1/cluster/status');
    if (status.health === 'HEALTH_HEALTHY' && status.partitions.total >= total) {
      return status.sentence;
    }
    if (performance.now() > START_LIMIT_MS) {
      throw new Error(`after ${START_LIMIT_MS / 1_000} s the cluster says: ${status.sentence}`);
    }
    await pause(500);
  }
}

/** Runs in the page. `usable` resolves to the time at which the screen that is being opened is complete. */
function timeScreens() {
  const complete = () => document.querySelector('main h1') && !document.querySelector('[aria-label=Loading], [aria-busy=true]');
  window.timeScreen = () => (window.usable = new Promise((done, fail) => {
    const look = () => (complete() ? setTimeout(() => done(performance.now())) : requestAnimationFrame(look));
    requestAnimationFrame(look);
    setTimeout(() => fail(new Error(`${location.hash} is still loading after 20 s`)), 20_000);
  }));
  void window.timeScreen();
}

async function visit(browser, address, path) {
  const page = await browser.newPage({viewport: {width: 1280, height: 860}});
  const checked = async timing => {
    const ms = await timing;
    const trouble = await page.getByRole('main').getByText(/^(No answer|Refused|Not found|This screen has failed)$/).allTextContents();
    if (trouble.length > 0) {
      throw new Error(`#/${path} shows: ${trouble.join(', ')}`);
    }
    return ms;
  };
  await page.addInitScript(timeScreens);
  await page.goto(`${address}#/${path}`, {waitUntil: 'commit'});
  const first = await checked(page.evaluate(() => window.usable));
  const next = await checked(page.evaluate(async target => {
    const go = hash => new Promise(done => {
      addEventListener('hashchange', () => done(window.timeScreen()), {once: true});
      location.hash = hash;
    });
    // A screen without data makes the page drop the answers of the first visit.
    await go('#/no-such-screen');
    const began = performance.now();
    return (await go(target)) - began;
  }, `#/${path}`));
  await page.close();
  return {first, next};
}

function summary(times) {
  const sorted = times.map(Math.round).toSorted((a, b) => a - b);
  return `${sorted[sorted.length >> 1]} (${sorted[0]} to ${sorted.at(-1)})`.padEnd(24);
}

await withCluster(['--heap', '384m', '--topic', `wide-0:${sizes[0]}`], async (address, cluster) => {
  const sentence = await fill(cluster);
  console.log(`${sentence}; ready after ${Math.round(performance.now() / 1_000)} s`);
  const browser = await launchBrowser();
  try {
    const visits = new Map(SCREENS.map(path => [path, []]));
    // The first round does not count: the nodes are still busy with their new partitions, and with compiling.
    for (let round = 0; round <= ROUNDS; round++) {
      for (const path of SCREENS) {
        const times = await visit(browser, path === 'faults' ? address : cluster.addressOfNode(1), path);
        visits.get(path).push(...(round > 0 ? [times] : []));
      }
    }
    console.log(`ms until a screen is usable: median (range) of ${ROUNDS} rounds\n${''.padEnd(40)}${'first'.padEnd(24)}next`);
    visits.forEach((all, path) => console.log(`#/${path}`.padEnd(40) + summary(all.map(each => each.first)) + summary(all.map(each => each.next))));
  } finally {
    await browser.close();
  }
});
