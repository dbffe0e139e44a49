// Starts the machine's Chromium without a window. It resolves no name, so it reaches only 127.0.0.1.
import {chromium} from 'playwright-core';

export const launchBrowser = (...options) => chromium.launch({
  executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium-headless-shell',
  args: ['--disable-background-networking', '--disable-gpu', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1', ...options],
});
