/** Takes the screenshots in docs/ of simulated runs' reports, in Chromium: `npm run -s tool -- screenshots`. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { chromium } from 'playwright-core';

const root = join(import.meta.dirname, '..');
const runs = join(root, 'runs', `screenshots-${Date.now()}`);
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium',
  args: ['--no-sandbox', '--disable-background-networking'],
});

/** Writes docs/NAME.png: the element that matches `selector`, or else the first screen. */
async function screenshot(name: string, flags: readonly string[], selector?: string): Promise<void> {
  const run = join(runs, name);
  // One of the runs is invalid on purpose.
  await execa('node', ['dist/cli.js', 'nemesis', '--cluster', 'sim', ...flags, '--out', run], {
    cwd: root,
    reject: false,
  });
  const page = await browser.newPage({ viewport: { width: 1280, height: 674 }, deviceScaleFactor: 1 });
  await page.goto(pathToFileURL(join(run, 'report.html')).href);
  await (selector ? page.locator(selector).first() : page).screenshot({ path: join(root, 'docs', `${name}.png`) });
}

try {
  const firstRun = ['--partition', '--loss', '0.1', '--seed', '1'];
  await screenshot('report', firstRun);
  await screenshot('space-time', ['--program', './examples/nodes/broadcast-once.mjs', ...firstRun], '#space-time');
  const crashInPartition = ['--partition', '--kill', 'n1', '--members', '5', '--seed', 'picture'];
  await screenshot('membership', crashInPartition, '#membership figure');
} finally {
  await browser.close();
}
