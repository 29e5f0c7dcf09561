/**
 * Tests the report in a real browser: nothing is blocked, no other file is loaded, nothing overflows, and axe-core
 * finds nothing serious.
 */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { callCli, callCliWithCharts } from '../harness/cli/call-cli.testkit.ts';
import { NO_BROWSER, seriousViolations, startBrowser, watchedPage } from '../harness/cli/chromium.testkit.ts';
import { renderReport, syntheticRun } from './synthetic-run.testkit.ts';
import { busyRun, spaceTimePage } from './synthetic-space-time.testkit.ts';

function write(directory: string, name: string, hostile: string): string {
  const run = syntheticRun({ hostile });
  const path = join(directory, name);
  writeFileSync(path, renderReport(run, run.lines).html);
  return pathToFileURL(path).href;
}

test('opens at 400 and 1400 px without errors, requests or overflow', async (context) => {
  if (NO_BROWSER) {
    console.warn(`SKIPPED: the report was not opened in a browser: ${NO_BROWSER}`);
    context.skip(NO_BROWSER);
    return;
  }
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-report-'));
  const browser = await startBrowser();
  try {
    const pages = [
      write(directory, 'plain.html', ''),
      write(directory, 'hostile.html', '</script><img src=http://localhost:9/x onerror=alert(1)>"\''),
    ];
    for (const url of pages) {
      for (const width of [400, 1400]) {
        const { page, complaints } = await watchedPage(browser, { viewport: { width, height: 900 } });
        await page.goto(url);
        const seen = (await page.evaluate(`({
          scroll: document.documentElement.scrollWidth,
          charts: [...document.querySelectorAll('.chart svg')].map((svg) => svg.getBoundingClientRect().height).filter((height) => height > 0),
          text: getComputedStyle(document.querySelector('.word')).fontSize,
        })`)) as { scroll: number; charts: number[]; text: string };
        expect(complaints).toEqual([]);
        expect(seen.scroll).toBeLessThanOrEqual(width);
        // Each chart has a wide and a narrow version, and only one is visible.
        expect(seen.charts.length).toBe(11);
        expect(Math.min(...seen.charts)).toBeGreaterThan(60);
        // The style sheet applies, so the Content Security Policy accepted its hash.
        expect(seen.text).toBe('20px');
        await page.close();
      }
    }
    // Control: a page that violates its Content Security Policy is detected.
    const bad = join(directory, 'bad.html');
    writeFileSync(
      bad,
      `<!doctype html><meta http-equiv="Content-Security-Policy" content="default-src 'none'"><p style="color:red">x</p>`,
    );
    const page = await browser.newPage();
    const complaints: string[] = [];
    page.on('console', (message) => complaints.push(message.text()));
    await page.goto(pathToFileURL(bad).href);
    expect(complaints.join()).toMatch(/Content Security Policy/);
  } finally {
    await browser.close();
    rmSync(directory, { recursive: true, force: true });
  }
});

test('the pages of a run, of several runs and of a comparison are accessible', async (context) => {
  if (NO_BROWSER) {
    context.skip(NO_BROWSER);
    return;
  }
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-accessible-'));
  const at = (name: string): string => join(directory, name);
  const browser = await startBrowser();
  try {
    writeFileSync(at('slo.yaml'), 'detection_ms.max: "< 1ms"\n');
    const plan = '--cluster sim --protocol swim --members 4 --time 8s --kill one --seed a'.split(' ');
    await callCliWithCharts('nemesis', ...plan, '--slo', at('slo.yaml'), '--out', at('one'));
    plan.push('--runs', '6');
    await callCli('nemesis', ...plan, '--out', at('before'));
    await callCli(
      'nemesis',
      ...plan,
      '--set',
      'swim.probeIntervalMs=400',
      '--slo',
      at('slo.yaml'),
      '--out',
      at('after'),
    );
    await callCliWithCharts('compare', at('before'), at('after'), '--out', at('compared'));
    const read = (name: string): string => readFileSync(join(at(name), 'report.html'), 'utf8');
    expect(read('one')).toMatch(/id="bandwidth-overview".*id="percentiles"/s);
    expect(read('compared')).toMatch(/class="by-run".*id="regression-0".*id="pooled-/s);
    const urls = ['one', 'after', 'compared'].map((name) => pathToFileURL(join(at(name), 'report.html')).href);
    const page = await browser.newPage();
    for (const url of urls) {
      for (const [width, colorScheme] of [
        [1280, 'light'],
        [390, 'dark'],
      ] as const) {
        await page.setViewportSize({ width, height: 800 });
        await page.emulateMedia({ colorScheme });
        await page.goto(url);
        expect([url, width, await seriousViolations(page)]).toEqual([url, width, []]);
        expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width);
        const tilesEnd = await page.evaluate(
          "document.querySelector('.tiles, .by-run').getBoundingClientRect().bottom",
        );
        expect(tilesEnd).toBeLessThan(800);
      }
    }
    // Control: an image without a text alternative is found.
    await page.goto('about:blank');
    await page.setContent('<img src="data:,">');
    expect(await seriousViolations(page)).toContainEqual(expect.stringContaining('image-alt'));
  } finally {
    await browser.close();
    rmSync(directory, { recursive: true, force: true });
  }
});

test('labels never overlap in a space-time diagram of seven members', async (context) => {
  if (NO_BROWSER) {
    context.skip(NO_BROWSER);
    return;
  }
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-space-time-'));
  const browser = await startBrowser();
  try {
    const path = join(directory, 'space-time.html');
    writeFileSync(path, spaceTimePage(busyRun(7, 400)));
    for (const width of [420, 1280]) {
      const page = await browser.newPage({ viewport: { width, height: 900 } });
      await page.goto(pathToFileURL(path).href);
      const seen = (await page.evaluate(`(() => {
        const svg = [...document.querySelectorAll('.true-size')].find((one) => one.getBoundingClientRect().width > 0);
        const boxes = [...svg.querySelectorAll('text')].map((text) => ({ box: text.getBBox(), text: text.textContent }));
        const meet = (a, b) => a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;
        const met = [];
        boxes.forEach((a, i) => boxes.slice(i + 1).forEach((b) => { if (meet(a.box, b.box)) met.push(a.text + ' and ' + b.text); }));
        return {
          met,
          labels: boxes.length,
          outside: boxes.filter(({ box }) => box.x + box.width > svg.viewBox.baseVal.width).map(({ text }) => text),
          scroll: document.documentElement.scrollWidth,
          fontPx: svg.getBoundingClientRect().width / svg.viewBox.baseVal.width * 12,
        };
      })()`)) as { met: string[]; labels: number; outside: string[]; scroll: number; fontPx: number };
      expect(seen).toMatchObject({ met: [], outside: [], fontPx: 12 });
      expect(seen.labels).toBeGreaterThan(100);
      expect(seen.scroll).toBeLessThanOrEqual(width);
      await page.close();
    }
  } finally {
    await browser.close();
    rmSync(directory, { recursive: true, force: true });
  }
});
