/**
 * Tests the playground in a real browser with mouse, touch and keyboard. HEARSAY_SEEDS sets the number of random
 * playground URLs.
 */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callCli } from '../../harness/cli/call-cli.testkit.ts';
import { NO_BROWSER, startBrowser, watchedPage } from '../../harness/cli/chromium.testkit.ts';
import { seedCount } from '../../harness/test/e2e/scenario.testkit.ts';
import { generateLink } from './random-link.testkit.ts';

const LINKS = seedCount(3);
const WIDE = { viewport: { width: 1400, height: 900 } };
const NARROW = { viewport: { width: 400, height: 860 }, hasTouch: true, isMobile: true };

const directory = mkdtempSync(join(tmpdir(), 'hearsay-play-'));
const file = join(directory, 'play.html');
let browser: Browser;

beforeAll(async () => {
  if (NO_BROWSER) return;
  await callCli('play', '--out', file);
  browser = await startBrowser();
});
afterAll(async () => {
  await browser?.close();
  rmSync(directory, { recursive: true });
});

/** Opens the playground with a URL fragment and waits until its run is shown. */
async function open(page: Page, link: string): Promise<void> {
  await page.goto('about:blank');
  await page.goto(pathToFileURL(file).href + link);
  await waitUntilShown(page);
}
const waitUntilShown = (page: Page) =>
  page.waitForSelector('#busy[data-state=over]', { state: 'attached', timeout: 60_000 });
const textOf = (page: Page, selector: string) => page.locator(selector).innerText();

describe.skipIf(NO_BROWSER)('hearsay play in a browser', () => {
  it('produces the same history as --cluster sim for random links', async () => {
    const { page, complaints } = await watchedPage(browser, WIDE);
    for (let index = 0; index < LINKS; index++) {
      const link = generateLink(`link-${index}`);
      await open(page, link);
      const [download] = await Promise.all([page.waitForEvent('download'), page.click('#save')]);
      const [plan, out] = [join(directory, 'plan.json'), join(directory, `run-${index}`)];
      await download.saveAs(plan);
      await callCli('nemesis', '--plan', plan, '--cluster', 'sim', '--out', out);
      const { historyHash } = JSON.parse(readFileSync(join(out, 'verdict.json'), 'utf8'));
      expect(await textOf(page, '#verdict'), link).toContain(`history hash ${historyHash.slice(0, 16)}`);
      rmSync(out, { recursive: true });
    }
    expect(complaints).toEqual([]);
    await page.close();
  });

  it('never overflows the viewport', async () => {
    for (const size of [WIDE, NARROW]) {
      const { page, complaints } = await watchedPage(browser, size);
      for (const link of ['#scene=split&at=5000&see=1-6', '#scene=rumour&n=200&at=1000', '#scene=redis&at=20000']) {
        await open(page, link);
        expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(size.viewport.width);
      }
      expect(complaints).toEqual([]);
      await page.close();
    }
  });

  it('plays opened history files and reports invalid ones', async () => {
    const { page, complaints } = await watchedPage(browser, WIDE);
    await open(page, '#scene=death&at=2000');
    const dir = fileURLToPath(new URL('../../harness/test/compat/f8a873a/run-serf/', import.meta.url));
    await page.setInputFiles('#files', [`${dir}history.jsonl`, `${dir}plan.json`]);
    await page.waitForSelector('#caption:has-text("Stored run of serf")');
    await page.setInputFiles('#files', `${dir}plan.json`);
    await page.waitForSelector('#busy:has-text("No history found")');
    await page.click('#scenes button:has-text("Crash")');
    await page.waitForSelector('#deeds button:has-text("Remove")');
    expect(complaints).toEqual([]);
    await page.close();
  });

  it('partitions with the mouse and explains a false positive', async () => {
    const { page, complaints } = await watchedPage(browser, WIDE);
    await open(page, '#scene=death&do=&at=2000');
    const box = await page.locator('#cluster').boundingBox();
    if (box === null) throw new Error('the cluster is not on the page');
    const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
    await page.mouse.move(x - 10, y - 100);
    await page.mouse.down();
    await page.mouse.move(x - 10, y + 100, { steps: 4 });
    await page.mouse.up();
    await page.waitForSelector('#caption:has-text("Partition: n")');
    await page.click('#moments button:has-text("falsely marks")');
    await page.click('#grid', { position: { x: 200, y: 40 } });
    await page.waitForSelector('#who h2:has-text("Why?")');
    expect(complaints).toEqual([]);
    await page.close();
  });

  it('kills and partitions with the keyboard alone', async () => {
    const { page, complaints } = await watchedPage(browser, { ...WIDE, reducedMotion: 'reduce' });
    await open(page, '#scene=death&do=');
    // With reduced motion there is no autoplay.
    await page.waitForURL(/&at=1800$/);
    await page.focus('#cluster');
    await page.keyboard.press('ArrowRight');
    await page.keyboard.press('k');
    await page.waitForSelector('#deeds li:has-text("killed n1")');
    await page.keyboard.press('c');
    await page.keyboard.press('ArrowLeft');
    await page.keyboard.press('Enter');
    await page.waitForSelector('#deeds li:has-text("partition n")');
    await page.focus('#latencyMs');
    await page.keyboard.press('ArrowRight');
    await page.waitForURL(/delay=20&/);
    expect(complaints).toEqual([]);
    await page.close();
  });

  it('partitions and kills by touch', async () => {
    const { page, complaints } = await watchedPage(browser, NARROW);
    await open(page, '#scene=death&do=&at=2000');
    const box = await page.locator('#cluster').boundingBox();
    if (box === null) throw new Error('the cluster is not on the page');
    const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
    await page.tap('#cut');
    const finger = await page.context().newCDPSession(page);
    const touch = (type: 'touchStart' | 'touchMove' | 'touchEnd', ...points: { x: number; y: number }[]) =>
      finger.send('Input.dispatchTouchEvent', { type, touchPoints: points });
    await touch('touchStart', { x: x - 10, y: y - 80 });
    for (const down of [-40, 0, 40, 80]) await touch('touchMove', { x: x - 10, y: y + down });
    await touch('touchEnd');
    await page.waitForSelector('#deeds li:has-text("partition n")');
    // n1 is at the top, right of centre.
    await page.touchscreen.tap(
      x + 0.3 * box.height * Math.sin(Math.PI / 7) * 1.28,
      y - 0.385 * box.height * Math.cos(Math.PI / 7),
    );
    await page.tap('#who button:has-text("Kill")');
    await page.waitForSelector('#deeds li:has-text("killed n1")');
    expect(complaints).toEqual([]);
    await page.close();
  });
});
