// Makes the README's picture, docs/console.png: it kills the leader of a real cluster, and waits for the election.
// The picture shows real times, so use an idle machine. Arguments go to `quorate dev`.
import {fileURLToPath} from 'node:url';
import {launchBrowser} from './browser.js';
import {withCluster} from './cluster.js';

const PICTURE = fileURLToPath(new URL('../../docs/console.png', import.meta.url));
const EACH_LEADER_MS = 9_000;

await withCluster(['--jvm', '-XX:TieredStopAtLevel=1', ...process.argv.slice(2)], async address => {
  const browser = await launchBrowser();
  try {
    const page = await browser.newPage({viewport: {width: 1280, height: 880}, colorScheme: 'light', reducedMotion: 'reduce'});
    page.setDefaultTimeout(90_000);
    await page.goto(`${address}#/faults`);
    await page.getByRole('button', {name: 'Start the writer'}).click();
    await page.locator('.figures .ok').first().waitFor();
    await page.waitForTimeout(EACH_LEADER_MS);
    await page.getByRole('button', {name: 'Kill the leader'}).click();
    await page.locator('.victims').filter({hasText: 'Dead'}).filter({hasText: 'Leads'}).waitFor();
    await page.waitForTimeout(EACH_LEADER_MS);
    await page.mouse.move(0, 0);
    await page.screenshot({path: PICTURE});
  } finally {
    await browser.close();
  }
});
