/** Uses the list of events in a browser, on a run with 100 MB of logs for each member. */
// @module-tag slow
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { NO_BROWSER, seriousViolations, startBrowser, watchedPage } from '../../harness/cli/chromium.testkit.ts';
import { failedRun, VIOLATION_MS } from './events.testkit.ts';

const HOSTILE = 'ERROR </script><img src=x onerror=alert(1)> no route to n3';

function* flood(last: string) {
  const lines = 'INFO gossiped 17 entries to 10.0.0.2:7946 in 0.4 ms, and all of them were known there\n'.repeat(600);
  for (let ms = 0; ms < 20_000; ms += 10) yield [ms, ms === VIOLATION_MS - 10 ? last : lines.trimEnd()] as const;
}

test.skipIf(NO_BROWSER)('filters, searches and selects a range, on a phone and on a wide screen', async () => {
  const run = failedRun({ n1: flood('WARN slow disk'), n2: flood(HOSTILE) });
  expect(run.logs.logs.map(({ bytes }) => bytes > 1e8)).toEqual([true, true]);
  const [path, text] = [join(run.path, 'report.html'), run.page()];
  expect(Buffer.byteLength(text)).toBeLessThan(1e7);
  writeFileSync(path, text);
  const browser = await startBrowser();
  onTestFinished(() => browser.close());
  for (const width of [420, 1300]) await expectUsable(browser, path, width);
});

async function expectUsable(browser: Browser, path: string, width: number): Promise<void> {
  const { page, complaints } = await watchedPage(browser, { viewport: { width, height: 900 } });
  await page.goto(`${pathToFileURL(path).href}#events`);
  const column = (index: number, rows = 'tr') =>
    page.locator(`#events tbody ${rows} > :nth-child(${index})`).allTextContents();
  const times = async () => (await column(1)).map(Number);

  const [list, row] = await Promise.all(
    ['.event-list', 'tr.violation'].map((each) => page.locator(each).boundingBox()),
  );
  expect((row?.y ?? 0) - (list?.y ?? 0)).toSatisfy((offset: number) => offset > 0 && offset < (list?.height ?? 0));
  expect(await page.locator('#omitted-events').textContent()).toMatch(/MB of n1\.log and [\d.]+ MB of n2\.log/);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width);

  await page.getByLabel('Search').focus();
  await page.keyboard.type('ROUTE error');
  expect(await column(4, 'tr.log:not(.gap)')).toEqual([HOSTILE]);
  await page.getByRole('button', { name: 'Reset' }).press('Enter');
  await expect.poll(async () => (await times()).length).toBeGreaterThan(100);

  await page.getByLabel('only new lines').press('Space');
  expect(await column(2, 'tr.log:not(.gap)')).toEqual(['n1', 'n2']);
  await page.getByLabel('Search').press('Tab');
  await page.keyboard.press('ArrowDown');
  expect(new Set(await column(2))).toEqual(new Set(['', 'n1']));
  await page.getByLabel('logs', { exact: true }).press('Space');
  expect(await column(3)).not.toContain('log');

  await page.getByRole('spinbutton', { name: 'From' }).focus();
  await page.keyboard.type('4');
  await page.keyboard.press('Tab');
  await page.keyboard.type('9.5');
  expect(await times()).toSatisfy((all: number[]) => all.length > 0 && all.every((each) => each >= 4 && each <= 9.5));

  await page.getByRole('button', { name: 'Reset' }).click();
  const lane = page.locator('.event-lanes svg').first();
  await lane.scrollIntoViewIfNeeded();
  const { x = 0, y = 0, width: laneWidth = 0 } = (await lane.boundingBox()) ?? {};
  await page.mouse.move(x + 0.4 * laneWidth, y + 5);
  await page.mouse.down();
  await page.mouse.move(x + 0.2 * laneWidth, y + 5);
  await page.mouse.up();
  const [from = 0, until = 0] = await Promise.all(
    ['from', 'until'].map(async (name) => Number(await page.inputValue(`[name=${name}]`))),
  );
  expect(until / from).toBeCloseTo(2, 1);
  expect(await times()).toSatisfy(
    (all: number[]) => all.length > 0 && all.every((each) => each >= from && each <= until),
  );

  expect(complaints).toEqual([]);
  expect(await seriousViolations(page)).toEqual([]);
  await page.close();
}
