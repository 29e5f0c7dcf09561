/** The screens of simulated gates, and that every output agrees with the decision. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { showSuite } from '../../../cli/common/show-suite.ts';
import { fromMarkdown, fromMarkup } from '../../../test/e2e/surfaces.testkit.ts';
import { type MadeUpRun, planFile, simulateGate } from '../../budget/simulated-gate.testkit.ts';
import { summarizeSeries } from '../../multi-run/series-summary.ts';
import { writeSuiteFiles } from '../output/suite-files.ts';
import { summarizeSuite } from '../output/suite-summary.ts';
import type { SuiteResult } from '../suite.ts';
import { screenOf } from './screen.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-screen-'));
afterAll(() => rmSync(dir, { recursive: true }));

const NAMES = ['partition', 'bridge', 'crash', 'second-fault', 'join-leave'];
const STEPS = 'steps: [{ repeat: 5, steps: [{ partition: one, for: 1s }, check] }]';
const SLO = ', slo: { convergence_ms: "< 2s in 90% of recoveries" }';
const TEXT = `acceptOldFailures: true\nscenarios:\n${NAMES.map((name, at) => `  ${name}: { ${STEPS}${at === 0 ? SLO : ''} }\n`).join('')}`;
/** Without a time limit, a gate that has failed still decides its other scenarios. */
const [limited, unlimited] = [await planFile(`timeLimit: 10m\n${TEXT}`), await planFile(TEXT)];

const ERROR = { level: 'error', template: 'lost the lease', count: 1, members: ['n1'], quote: ['lost it'] } as const;

const MISSED = { channel: 'swim', observer: 'n1', subject: 'n3', forMs: 4000, views: 8, unaware: 4 };
const UNJUDGED = { details: { unjudgedRecoveries: ['partition that ended at 3.2 s', 'kill that ended at 9 s'] } };

type Change = (isNew: boolean, run: number) => Partial<MadeUpRun> & { readonly factor?: number };
const CHANGES = {
  none: () => ({}),
  slower: (isNew) => ({ factor: isNew ? 3 : 1 }),
  missesSlo: (isNew) => ({ factor: isNew ? 8 : 1 }),
  violates: (isNew) => ({ violated: isNew ? ['lost-writes'] : [] }),
  known: () => ({ violated: ['refutation'] }),
  flaky: (isNew, run) => ({ violated: isNew && run === 1 ? ['accuracy'] : [] }),
  logs: (isNew) => ({ messages: isNew ? [ERROR] : [] }),
  collapses: (isNew) => (isNew ? { violated: ['no-crash'], factor: 8 } : {}),
  unknown: (isNew) => ({ isUnknown: isNew }),
  blind: () => ({ members: { missedPartition: MISSED } }),
  evicts: () => ({ metrics: { false_deaths_per_member_hour: 36 } }),
  hurried: () => UNJUDGED,
  hurriedOnce: (_, run) => (run === 1 ? UNJUDGED : {}),
  long: () => ({ ms: 400_000 }),
} satisfies Record<string, Change>;
type Kind = keyof typeof CHANGES;

async function gateWith(kinds: readonly Kind[], file = limited): Promise<SuiteResult> {
  const counts = new Map<string, number>();
  const { results, exitCode } = await simulateGate(file, (scenario, side, plan) => {
    const run = (counts.get(scenario + side) ?? 0) + 1;
    counts.set(scenario + side, run);
    const change: Change = CHANGES[kinds[NAMES.indexOf(scenario)] ?? 'none'];
    const { factor = 1, ...rest } = change(side === 'after', run);
    const ms = factor * (500 + 7 * (plan % 5));
    const times = { convergence_ms: [ms, ms] as const, recovery_ms: [ms, ms] as const };
    return {
      ms: 20_000,
      recoveries: [0, 1, 2, 3, 4].map((atMs) => ({ atMs, shape: 'one', victims: [], times })),
      ...rest,
    };
  });
  const scenarios = results.map(({ name, summary, baseline, comparison: decision }) => ({
    name,
    series: summarizeSeries({ dir: undefined, name, summary, baseline, decision, mode: 'gate' }),
  }));
  return { dir, seed: '1', against: 'main (1a2b3c4)', changedFiles: ['README.md', 'gossip.go'], scenarios, exitCode };
}

const screenWith = async (kinds: readonly Kind[], file = unlimited) =>
  gateWith(kinds, file).then((suite) => screenOf(suite, summarizeSuite(suite)));

test('a slowdown of two metrics in two scenarios, with a missed SLO, is one finding', async () => {
  const { causes, changed } = await screenWith(['missesSlo', 'slower']);
  expect(causes.items).toMatchObject([
    {
      text: expect.stringMatching(
        /^bridge: regression: typical convergence from 5\d\d ms to 1\.5\d s \(\+200 %; 95 % CI/,
      ),
      details: expect.arrayContaining([
        expect.stringMatching(/^also in partition; recovery at a check in bridge$/),
        expect.stringMatching(/^missed SLO in partition: .*convergence_ms < 2 s/),
      ]),
    },
  ]);
  expect(changed).toBe('gossip.go, README.md');
});

test('different causes stay apart, and a violation says how often the old build had it', async () => {
  const { causes } = await screenWith(['slower', 'violates', 'logs', 'violates']);
  expect(causes.items.map(({ text }) => text)).toEqual([
    expect.stringMatching(/^bridge: acknowledged writes were lost in (\d+) of \1 runs; the old build had it in 0 of/),
    expect.stringMatching(/^partition: regression: typical convergence/),
    expect.stringMatching(/^crash: regression: new error "lost the lease"/),
  ]);
  expect(causes.items[0]?.details).toContain('also in second-fault');
});

test('a missed SLO that comes with a violation is part of its finding', async () => {
  const { causes } = await screenWith(['collapses']);
  expect(causes.items).toMatchObject([
    { status: 'invalid', details: expect.arrayContaining(['also worse: convergence in partition']) },
  ]);
});

test('the last line names what the screen leads with', async () => {
  const { causes, result } = await screenWith(['missesSlo', 'slower']);
  expect(causes.items[0]?.text).toContain('typical convergence');
  expect(result.line).toMatch(/^failed: typical convergence/);
});

test('a pass names its flaky failures and known defects, and the scenarios with few runs', async () => {
  const { causes, accepted, untested, changed, result } = await screenWith(
    ['none', 'known', 'flaky', 'known'],
    limited,
  );
  expect(result.line).toMatch(/1 flaky failure.*, 1 known defect;/);
  expect([causes.items, changed]).toEqual([[], undefined]);
  expect(accepted.items).toMatchObject([
    { text: expect.stringMatching(/^flaky in crash: .* in 1 of \d+ runs/), command: { label: 'go on' } },
    { text: expect.stringMatching(/^known defect in bridge: .*; also in second-fault$/) },
  ]);
  expect(untested.items.map(({ text }) => text)).toEqual([expect.stringMatching(/^small regressions.*: bridge/)]);
});

test('a pass names a partition that members missed, and that they evicted healthy ones', async () => {
  const { accepted, causes } = await screenWith(['none', 'blind', 'evicts', 'evicts']);
  expect(causes.items).toEqual([]);
  expect(accepted.items.map(({ text }) => text)).toEqual([
    expect.stringMatching(/^in bridge: members did not notice a partition of 4 s in (\d+) of \1 runs: n1 .* n3/),
    expect.stringMatching(/^in crash: running, reachable members were marked dead .*; also in second-fault$/),
  ]);
});

test('recoveries that most runs could not judge are one line', async () => {
  const { untested } = await screenWith(['hurriedOnce', 'hurried', 'hurried']);
  expect(untested.items.map(({ text }) => text)).toEqual([
    expect.stringMatching(/^bridge: the recovery from the partition that ended at 3.2 s and 1 more.*; also in crash$/),
  ]);
});

test('a gate without other gaps names the scenarios that it ran', async () => {
  const { untested } = await screenWith([]);
  expect(untested.items).toMatchObject([
    { text: expect.stringMatching(/^anything beyond these scenarios: partition, /) },
  ]);
});

const squeezed = (text: string): string => text.replace(/\s+/g, ' ');
const countIn = (line: string, noun: string): number => Number(new RegExp(`(\\d+) ${noun}`).exec(line)?.[1] ?? 0);

test('exit code, terminal, page, Markdown, JUnit and JSON agree, and the screen fits', async () => {
  const kind = fc.oneof(fc.constant<Kind>('none'), fc.constantFrom(...(Object.keys(CHANGES) as Kind[])));
  const exitCodes = new Set<number>();
  const property = fc.property(fc.array(kind, { minLength: 5, maxLength: 5 }), async (kinds) => {
    const suite = await gateWith(kinds);
    const { exitCode } = suite;
    exitCodes.add(exitCode);
    await writeSuiteFiles(suite);
    const read = (name: string): string => readFileSync(join(dir, name), 'utf8');
    let terminal = '';
    const stream = { isTTY: false, write: (text: string) => (terminal += text) };
    showSuite(suite, {}, { stdout: stream, stderr: stream, environment: {} }, 'runs/latest');
    const lines = terminal.trimEnd().split('\n');
    const last = lines.at(-1) ?? '';
    expect(lines.length).toBeLessThanOrEqual(30);
    expect(lines.filter((line) => line.length > 100 && !line.includes(' test '))).toEqual([]);
    expect(read('summary.md').trimEnd().split('\n').length).toBeLessThanOrEqual(40);

    const json = JSON.parse(read('suite.json'));
    const scenarios: { name: string; exitCode: number; failures?: { status: string; text: string }[] }[] =
      json.scenarios;
    const red = scenarios.filter((each) => each.exitCode !== 0).map(({ name }) => name);
    expect([json.exitCode, red.length > 0, lines[0]?.includes('passed')]).toEqual([
      exitCode,
      exitCode !== 0,
      exitCode === 0,
    ]);
    expect(last).toMatch(new RegExp(`exit code ${exitCode}$`));
    if (exitCode !== 2 || last.includes('did not pass'))
      expect(countIn(last, 'of 5 scenarios did not pass')).toBe(red.length);
    const failures = scenarios.flatMap((each) => each.failures ?? []);
    for (const [status, noun] of Object.entries(exitCode === 0 ? { flaky: 'flaky', known: 'known defect' } : {}))
      expect(countIn(last, noun)).toBe(
        new Set(failures.flatMap((each) => (each.status === status ? each.text : []))).size,
      );
    const suites = read('junit.xml').split('<testsuite ').slice(1);
    expect(NAMES.filter((_, at) => /<(failure|error)\b/.test(suites[at] ?? ''))).toEqual(red);

    const { causes, accepted, untested, metrics } = screenOf(suite, summarizeSuite(suite));
    const texts = [...causes.items, ...accepted.items, ...untested.items].flatMap(({ text, details }) => [
      text,
      ...details,
    ]);
    const header = /<header.*<\/header>/s.exec(read('report.html'))?.[0] ?? '';
    const shown = [
      ...texts,
      ...metrics.rows.flatMap(({ title, cells }) => [title, ...cells]),
      last.replace(/^\w+: /, ''),
    ];
    for (const output of [terminal, fromMarkup(header), fromMarkdown(read('summary.md'))].map(squeezed))
      expect(shown.filter((text) => !output.includes(squeezed(text.replace(/^\| /, ''))))).toEqual([]);
    expect(causes.items.length > 0).toBe(exitCode !== 0);
    if (causes.hidden + untested.hidden === 0)
      expect(red.filter((name) => !texts.some((text) => text.includes(name) || / and \d+ more/.test(text)))).toEqual(
        [],
      );
  });
  await fc.assert(property, { seed: 1, numRuns: 20, examples: [[['unknown', 'long', 'none', 'none', 'none']]] });
  expect([...exitCodes].sort()).toEqual([0, 1, 2, 3]);
});

test('an SLO that no run could measure does not read as missed in each', async () => {
  const file = await planFile(`scenarios:\n  partition: { ${STEPS}, runs: 4, slo: { cpu_cores: "< 1" } }\n`);
  expect(JSON.stringify(await screenWith(['none'], file))).toContain('unknown in 4 of 4 runs');
});
