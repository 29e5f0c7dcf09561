import { appendFileSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execaNode } from 'execa';
import { afterAll, expect, test, vi } from 'vitest';
import { programPath } from '../../host/program-path.ts';
import { callCli } from '../call-cli.testkit.ts';
import { NO_BROWSER, seriousViolations, startBrowser, watchedPage } from '../chromium.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-test-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const SWIM = 'protocol: swim\ncluster: sim\nmembers: 4\nruns: 2\n';
const DETECTION = 'slo: { detection_ms.max: "< 4s" }\n';
const BOTH = 'scenarios:\n  steady: { time: 2s }\n  crash: { kill: one }\n';

function project(text: string) {
  const dir = mkdtempSync(join(root, 'project-'));
  const [file, out] = [join(dir, 'hearsay.yaml'), join(dir, 'out')];
  writeFileSync(file, SWIM + text);
  return { out, args: ['test', '--file', file, '--out', out] };
}

async function runTest(text: string, ...flags: string[]) {
  const { out, args } = project(text);
  return { out, ...(await callCli(...args, '--seed', '1', ...flags)) };
}

const historyHash = (run: string): string => JSON.parse(readFileSync(join(run, 'verdict.json'), 'utf8')).historyHash;

test("a scenario's first run has the history of nemesis with the same options", async () => {
  const { code, out, stderr } = await runTest(BOTH, 'crash', '--verbose');
  expect([code, existsSync(join(out, 'steady'))]).toEqual([0, false]);
  expect(stderr).toContain('[2] crash, run 2: valid');
  const flags = '--protocol swim --cluster sim --members 4 --runs 2 --kill one --seed 1'.split(' ');
  await callCli('nemesis', ...flags, '--out', join(out, 'nemesis'));
  expect(historyHash(join(out, 'crash/run-1'))).toBe(historyHash(join(out, 'nemesis/run-1')));
});

test('a shared SLO applies where it is due, and check agrees', async () => {
  expect((await runTest(DETECTION + BOTH)).code).toBe(0);
  const { code, out } = await runTest(`set: { swim.probeIntervalMs: 600 }\n${DETECTION}${BOTH}`);
  expect(code).toBe(3);
  expect((await callCli('check', join(out, 'steady'))).code).toBe(0);
  expect((await callCli('check', join(out, 'crash'))).code).toBe(3);
});

test('SLOs that are due nowhere do not pass, unless scenarios were left out', async () => {
  const steady = 'scenarios:\n  steady: { time: 2s }\n';
  expect((await runTest(`slo: { refutation_ms.max: "< 4s" }\n${steady}`)).code).toBe(2);
  expect((await runTest(DETECTION + steady)).code).toBe(64);
  expect((await runTest(DETECTION + BOTH, 'steady')).code).toBe(0);
});

test('a gate takes enough runs to show a regression', async () => {
  const slower = [`set: { swim.probeIntervalMs: 600 }\n${BOTH}`, 'crash', '--against', 'probeIntervalMs=200'] as const;
  const { code, out, stdout } = await runTest(...slower);
  expect(stdout.replace(/ \\\n +/g, ' ')).toMatch(/ test crash --file \S+ --against \S+ --seed 1\n/);
  expect(readFileSync(join(out, 'report.html'), 'utf8')).toMatch(
    /Regressions in .*?probeIntervalMs 200 → 600.*?detection_ms.*id="scenario-crash"/s,
  );
  const linkedRuns = () => {
    const page = readFileSync(join(out, 'crash/comparison/report.html'), 'utf8');
    return page.match(/(?<=href=")[^"]*run-0?1\/report.html/g) ?? [];
  };
  expect(linkedRuns().map((path) => [path.split('/')[1], existsSync(join(out, 'crash/comparison', path))])).toEqual([
    ['after', true],
    ['before', true],
  ]);
  // Other runs beside a comparison are not its own.
  for (const side of ['before', 'after']) appendFileSync(join(out, 'crash', side, 'summary.json'), ' ');
  await callCli('check', join(out, 'crash/comparison'), '--write');
  expect(linkedRuns()).toEqual([]);
  // Only one of the file's scenarios ran.
  expect(JSON.parse(readFileSync(join(out, 'crash/comparison/summary.json'), 'utf8')).pairing.comparisons).toBe(2);
  expect(readdirSync(join(out, 'crash/after')).filter((name) => name.startsWith('run-'))).toHaveLength(10);
  expect(code).toBe(3);
  expect((await runTest(...slower, '--allow-regression')).code).toBe(0);
});

test.each([
  [BOTH, ['crahs'], /unknown scenario.*did you mean crash/],
  [`${BOTH}  bad: { protocol: null }\n`, [], /nothing says what to test/],
  [BOTH, ['--max-runs', '20'], /--max-runs has no effect/],
  [`${BOTH}  bad: { kill: n9 }\n`, [], /hearsay\.yaml:8: scenario bad: /],
])('a mistake is one line, and nothing runs (%#)', async (text, flags, message) => {
  const { code, out, stderr } = await runTest(text, ...flags);
  expect(stderr.trimEnd().split('\n')).toEqual([expect.stringMatching(message)]);
  expect([code, existsSync(out)]).toEqual([64, false]);
});

test('an interrupted test resumes with its seed, and a finished one is not reused', { tags: ['slow'] }, async () => {
  const { out, args } = project(BOTH);
  args.push('--runs', '8');
  const child = execaNode(programPath('cli.js'), args, { reject: false, cwd: root });
  const hasRun = () => ['steady', 'crash'].some((name) => existsSync(join(out, name, 'run-1/finished.txt')));
  await vi.waitUntil(hasRun, { timeout: 60_000, interval: 5 });
  child.kill('SIGINT');
  expect((await child).exitCode).toBe(130);
  expect(await callCli(...args)).toMatchObject({ code: 0, stderr: expect.stringContaining('reusing') });
  expect((await callCli(...args)).code).toBe(64);
});

const MARKUP = '<img src=x onerror=alert(1)> | *';
const EXPECTING = `${DETECTION}${BOTH}  known: { time: 2s, expect: { convergence: "${MARKUP}" } }\n`;
const FAILING = `set: { swim.probeIntervalMs: 600 }\n${EXPECTING}`;

test('every file names the scenarios and agrees with the exit code', async () => {
  const { out, code, stdout } = await runTest(FAILING, '--json');
  const read = (file: string): string => readFileSync(join(out, file), 'utf8');
  const scenarios = [
    { name: 'steady', exitCode: 0 },
    { name: 'crash', exitCode: 3 },
    { name: 'known', exitCode: 0 },
  ];
  expect(JSON.parse(stdout)).toMatchObject({ exitCode: code, scenarios });
  expect(JSON.parse(read('suite.json'))).toEqual(JSON.parse(stdout));
  const suites = [...read('junit.xml').matchAll(/<testsuite name="hearsay (\w+) .*? failures="(\d)"/g)];
  expect(suites.map(([, name, failures]) => `${name} ${failures}`)).toEqual(['steady 0', 'crash 2', 'known 0']);
  expect(read('crash/run-1/junit.xml')).toMatch(/name="hearsay scenario crash, run 1 on sim".* failures="0"/);
  expect(read('metrics.prom')).toMatch(/^hearsay_exit_code\{.*scenario="crash"\} 3$/m);
  expect(read('summary.md')).toMatch(/failed: failure detection;.*expected failure convergence .* did not occur/is);
  expect(read('summary.md')).toMatch(/worst run: measured [\d.]+ s/);
  for (const file of ['report.html', 'summary.md', 'junit.xml']) expect(read(file)).not.toContain(MARKUP);
  for (const args of [
    ['check', out],
    ['compare', out, out],
  ])
    expect((await callCli(...args)).stderr).toContain('pass one of them');
});

test.skipIf(NO_BROWSER)(
  'the page fits two widths, is accessible, and its links lead to files',
  { tags: ['slow'] },
  async () => {
    const browser = await startBrowser();
    try {
      for (const text of [EXPECTING, FAILING]) {
        const { out } = await runTest(text);
        for (const [width, colorScheme] of [
          [390, 'dark'],
          [1280, 'light'],
        ] as const) {
          const { page, complaints } = await watchedPage(browser, { viewport: { width, height: 800 }, colorScheme });
          await page.goto(pathToFileURL(join(out, 'report.html')).href);
          expect(complaints).toEqual([]);
          expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width);
          const links = await page.evaluate<string[]>('[...document.links].map(({ href }) => href)');
          expect(links.filter((link) => !existsSync(new URL(link)))).toEqual([]);
          expect(await seriousViolations(page)).toEqual([]);
        }
      }
    } finally {
      await browser.close();
    }
  },
);
