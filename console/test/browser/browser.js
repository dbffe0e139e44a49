// Gives each test a page, and holds every page to the rules that apply to all screens.
import assert from 'node:assert/strict';
import {createHash, X509Certificate} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {after, it} from 'node:test';
import {launchBrowser} from '../../tools/browser.js';
import {PATIENCE} from './fixtures.js';

/** Only a page that hangs reaches this deadline, even on a busy machine. */
const PATIENCE_MS = 90_000 * PATIENCE;
const WIDE = {width: 1280, height: 860};
const PHONE = {width: 360, height: 740};
const RULES = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'];
/** The themes differ only in their colours. */
const RULES_BY_THEME = {dark: ['color-contrast', 'link-in-text-block'], light: RULES};
const AXE = readFileSync(new URL(import.meta.resolve('axe-core/axe.min.js')), 'utf8');

let browser;
let profile;
/** A new window costs more than most tests, so they share one. */
let tab;
const breaches = [];
let ownOrigin;

after(() => browser?.close());

/** Each file of tests calls this once. The browser trusts the key of the certificate, which is in PEM. */
export async function openBrowser(certificate) {
  // Without these options, each load of the console starts a process, which compiles all scripts anew.
  browser = await launchBrowser('--disable-site-isolation-trials', '--renderer-process-limit=1', ...(certificate ? [trusting(certificate)] : []));
  profile = await browser.newContext({reducedMotion: 'reduce'});
  profile.setDefaultTimeout(PATIENCE_MS);
  tab = await profile.newPage();
  await noteBreaches();
  // Playwright checks a click's target only when the mouse goes down. Arriving data may move the target before it goes up again.
  await profile.addInitScript(() => document.addEventListener('pointerdown', ({target, pointerId}) => target.closest('a, button')?.setPointerCapture(pointerId)));
}

/** Chromium takes authorities only from the user's own database. If it ignored all errors of certificates, it would cache no file. */
function trusting(certificate) {
  const key = new X509Certificate(certificate).publicKey.export({type: 'spki', format: 'der'});
  return `--ignore-certificate-errors-spki-list=${createHash('sha256').update(key).digest('base64')}`;
}

async function noteBreaches() {
  tab.on('request', request => {
    const {origin} = new URL(request.url());
    ownOrigin ??= origin;
    if (origin !== ownOrigin) {
      breaches.push(`request to ${origin}`);
    }
  });
  tab.on('dialog', dialog => {
    breaches.push(`${dialog.type()} with ${dialog.message()}`);
    void dialog.dismiss();
  });
  tab.on('pageerror', error => breaches.push(error.stack));
  // The shell catches the error of a screen, and logs it. Chromium's own messages, as of a refused call, have no arguments.
  tab.on('console', message => message.type() === 'error' && message.args().length > 0 && breaches.push(message.text()));
  await tab.addInitScript(() => addEventListener('securitypolicyviolation', event => console.error(`violation of ${event.effectiveDirective}`)));
}

let previousPassed = false;

const define = (name, prepare, story) => it(name, async test => {
  try {
    await tab.setViewportSize(WIDE);
    await prepare();
    await story(tab, breaches);
    assert.deepEqual(breaches, []);
    previousPassed = true;
  } catch (failure) {
    previousPassed = false;
    test.diagnostic(`${tab.url()} shows:\n${(await tab.locator('body').ariaSnapshot().catch(String)).slice(0, 10_000)}`);
    throw failure;
  } finally {
    await Promise.all([tab.unrouteAll(), ...profile.pages().filter(page => page !== tab).map(page => page.close())]);
  }
});

async function emptyPage() {
  await tab.goto('about:blank');
  await profile.clearCookies();
  breaches.length = 0;
  ownOrigin = undefined;
}

/** The console closes its dialog and drops its answers when it leaves a screen. */
async function leaveScreen() {
  await tab.evaluate(() => (location.hash = '#/no-such-screen'));
  await see(tab, 'The console has no such screen');
}

/**
 * A test that gets an empty page, without a login. It also fails if the page breaks the content security policy, asks an origin
 * other than that of its first address, opens an alert, or throws. The second argument of `story` lists these breaches.
 */
export const inBrowser = (name, story) => define(name, emptyPage, story);

/**
 * Like `inBrowser`, but goes on with the console and the login of the test before it, since loading costs more than most tests.
 * Both must use the same address. Give each screen one test with `inBrowser`, which draws it before any data has arrived.
 */
export const inSameConsole = (name, story) => define(name, () => (previousPassed ? leaveScreen() : emptyPage()), story);

/** Waits until a visible element within `place` has the text. A string must appear character for character. */
export function see(place, text) {
  const exactly = typeof text === 'string' ? new RegExp(text.replace(/[^\w\s]/g, char => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)) : text;
  return place.getByText(exactly).filter({visible: true}).first().waitFor();
}

/** Waits until no part of the screen is loading any more. */
export const loaded = page => page.getByLabel('Loading', {exact: true}).first().waitFor({state: 'detached'});

export const press = (place, name) => place.getByRole('button', {name, exact: true}).click();

export const follow = (place, name) => place.getByRole('link', {name, exact: true}).first().click();

export const heading = (page, name) => page.getByRole('heading', {name, exact: true});

export const table = (page, name) => page.getByRole('table', {name, exact: true});

/** The value that stands behind a name in a list of figures or facts. */
export const valueOf = (place, name) => place.getByRole('term').filter({hasText: new RegExp(`^${name}$`)}).locator('+ dd');

/** What axe finds on the present screen, in both themes, wide and on a phone. Scrolling sideways counts too. */
export async function barriers(page) {
  await loaded(page);
  if (!await page.evaluate(() => 'axe' in window)) {
    await page.evaluate(AXE);
  }
  const found = [];
  for (const viewport of [PHONE, WIDE]) {
    await page.setViewportSize(viewport);
    for (const [colorScheme, rules] of Object.entries(RULES_BY_THEME)) {
      await page.emulateMedia({colorScheme});
      const here = await page.evaluate(async runOnly => {
        const {violations} = await window.axe.run({runOnly, resultTypes: ['violations'], preload: false});
        const sideways = document.documentElement.scrollWidth > document.documentElement.clientWidth ? ['the page scrolls sideways'] : [];
        return [...sideways, ...violations.map(({id, nodes: [first]}) => `${id}: ${first.html} ${first.failureSummary}`)];
      }, rules);
      found.push(...here.map(barrier => `${viewport.width} px, ${colorScheme}, ${barrier}`));
    }
  }
  return found;
}

export const assertAccessible = async page => assert.deepEqual(await barriers(page), []);
