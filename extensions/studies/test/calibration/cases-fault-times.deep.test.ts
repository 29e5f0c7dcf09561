/** Fault times vary between runs, over the subject's longest timer, and alike on both sides of a comparison. */
// @module-tag slow
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { nominalTimes, type Plan } from '../../../../domain/model/plan.ts';
import { readMetric } from '../../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../../domain/model/verdict.ts';
import type { SummarizedRun } from '../../../../domain/slo/summary.ts';
import { planRuns } from '../../../../harness/app/options/plan-from-options.ts';
import { chooseSubject } from '../../../../harness/app/subjects/choose-subject.ts';
import { callCli } from '../../../../harness/cli/call-cli.testkit.ts';
import { shiftOf } from '../../../../harness/plan/fault-shift.ts';
import { flagsOf, protocolFile } from '../../../../harness/test/calibration/calibration.testkit.ts';
import { partition } from '../../../../nemesis/partition.ts';
import { planOf } from '../../benchmark/cell-plan.ts';
import type { BenchmarkScenario, Contender } from '../../benchmark/definitions.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-fault-times-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

let count = 0;
async function nemesis(...flags: string[]) {
  const out = join(root, String(count++));
  const result = await callCli('nemesis', ...flags, '--out', out);
  const read = <T>(file: string): T[] =>
    readdirSync(out, { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith(file))
      .sort()
      .map((path) => JSON.parse(readFileSync(join(out, path), 'utf8')));
  return { ...result, out, plans: () => read<Plan>('plan.json'), verdicts: () => read<RunVerdict>('verdict.json') };
}
const detector = (retryMs: number, ...flags: string[]): string[] =>
  flagsOf({ protocol: 'exact-detector', settings: { retryMs }, flags: ['--partition', '--rate', '1/min', ...flags] });
const timesOf = (plans: readonly Plan[]) => plans.map(({ faults }) => faults.map((f) => [f.atMs, f.untilMs]));
const partsOf = (plans: readonly Plan[], nominalMs: number, windowMs: number): number[] =>
  plans.map(({ faults }) => Math.floor((((faults[0]?.untilMs ?? 0) - nominalMs) * plans.length) / windowMs));

test('recovery times cover the period of the retry timer', async () => {
  const sides = [];
  for (const retryMs of [15_000, 13_900]) {
    const runs = await nemesis(...detector(retryMs, '--runs', '10'));
    const measured = runs.verdicts().map((verdict) => readMetric(verdict, 'merge_ms.max')?.value ?? Number.NaN);
    for (const [index, plan] of runs.plans().entries()) {
      // The next retry after the partition, and a message.
      const waitMs = retryMs - ((plan.faults[0]?.untilMs ?? 0) % retryMs);
      expect(Math.abs((measured[index] ?? 0) - waitMs)).toBeLessThan(20);
    }
    const fifths = new Set(measured.map((ms) => Math.floor((5 * ms) / retryMs)));
    expect([...fifths].sort()).toEqual([0, 1, 2, 3, 4]);
    expect(partsOf(runs.plans(), 14_000, 15_000)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    sides.push(timesOf(runs.plans()));
  }
  expect(sides[0]).toEqual(sides[1]);
});

test("a benchmark's partitions end all over Serf's reconnect interval, alike for default and tuned settings", async () => {
  const subject = await chooseSubject({ system: 'serf' });
  const contender = { name: 'serf', system: 'serf', tuned: { reconnectIntervalMs: 45_000 } } as unknown as Contender;
  const cuts = [{ from: ['n1'], to: ['n2'] }];
  const faults = [{ type: 'partition', id: 'partition-1', shape: 'halves', cuts, atMs: 10_000, untilMs: 70_000 }];
  const scenario = {
    name: 'halves',
    members: 2,
    seconds: 85,
    shows: ['agree'],
    faults,
  } as unknown as BenchmarkScenario;
  const plansOf = (of: Contender, column: 'default' | 'tuned') =>
    Promise.all([1, 2, 3, 4, 5].map((run) => planOf({ contender: of, column, scenario }, subject, { run, runs: 5 })));

  const plans = await plansOf({ ...contender, tuned: undefined } as unknown as Contender, 'default');
  expect(partsOf(plans, 70_000, 30_000)).toEqual([0, 1, 2, 3, 4]);
  for (const plan of plans) {
    expect(nominalTimes(plan)).toEqual({ faults, healAtMs: 85_000 });
    expect(plan.operations.at(-1)?.atMs).toBeGreaterThan(plan.closing.healAtMs - 3000);
  }
  const tuned = await plansOf(contender, 'tuned');
  expect(partsOf(tuned, 70_000, 60_000)).toEqual([0, 1, 2, 3, 4]);
  expect(timesOf(await plansOf(contender, 'default'))).toEqual(timesOf(tuned));
});

test('seeds and shortened timers do not change the times, and the default suite grows by less than a second', async () => {
  const subject = await chooseSubject({});
  const faults = [{ nemesis: partition, argument: partition.parse(true) }];
  const plansOf = async (options: object) => {
    const { at } = await planRuns(subject, { faults, ...options }, 4);
    return [1, 2, 3, 4].map(at);
  };
  expect(partsOf(await plansOf({ seed: 'a' }), 14_000, 1000)).toEqual([0, 1, 2, 3]);
  const slow = { profile: 'default', protocol: ['swim'] };
  const set = ['syncIntervalMs', 'deadContactIntervalMs'].map((key) => ({ protocol: 'swim', key, text: '2000' }));
  expect(timesOf(await plansOf({ ...slow, seed: 'a' }))).toEqual(timesOf(await plansOf({ ...slow, seed: 'b', set })));
  expect(timesOf(await plansOf({ faultShift: 0 }))).toEqual(Array(4).fill([[4000, 14_000]]));
});

test("a sweep over the longest timer gives all values the longest one's times", async () => {
  const flags = ['--partition', '--runs', '2', '--json', '--set', 'exact-detector.retryMs=4000,10000'];
  const { stdout } = await nemesis(...flagsOf({ protocol: 'exact-detector', flags }));
  const values: { value: string; runs: SummarizedRun[] }[] = JSON.parse(stdout).values;
  const errors = values.flatMap(({ value, runs }) =>
    runs.map(({ figures }, index) => {
      const untilMs = 14_000 + (shiftOf({ run: index + 1, runs: 2 }, 10_000)?.byMs ?? 0);
      return Math.abs((figures['merge_ms.max'] ?? 0) - (Number(value) - (untilMs % Number(value))));
    }),
  );
  expect(errors.filter((ms) => ms < 20)).toHaveLength(4);
});

test("--baseline takes the baseline's times, and warns if they miss part of a timer", async () => {
  const before = await nemesis(...detector(1000, '--runs', '2'));
  const after = await nemesis(...detector(15_000, '--baseline', before.out));
  expect(timesOf(after.plans())).toEqual(timesOf(before.plans()));
  expect(after.stderr).toContain('--fault-shift 15s');
});

test('a single run and a stored plan keep their times', async () => {
  expect(timesOf((await nemesis(...detector(15_000, '--runs', '1'))).plans())).toEqual([[[4000, 14_000]]]);
  const runs = await nemesis('--cluster', 'sim', '--protocol', 'swim', '--partition', '--runs', '2');
  const stored = ['--plan', join(runs.out, 'run-2', 'plan.json')];
  const again = await nemesis(...stored, '--cluster', 'sim', '--runs', '2');
  expect(again.plans()).toEqual([runs.plans()[1], runs.plans()[1]]);
  expect(again.verdicts()[0]?.metrics).toEqual(runs.verdicts()[1]?.metrics);
});

test('a protocol can declare its timers, and a wrong declaration is an error', async () => {
  const declaring = (timers: string) => {
    const file = join(root, `timers-${count}.mjs`);
    const source = `import base from ${JSON.stringify(protocolFile('exact-detector'))};`;
    writeFileSync(file, `${source}\nexport default { ...base, name: 'timed', timers: ${timers} };\n`);
    return nemesis('--protocol', file, '--partition', '--runs', '3', '--plan-only');
  };
  expect((await declaring("['beatMs']")).plans()[0]?.shift?.windowMs).toBe(1000);
  expect((await declaring("['beatMs', 90_000]")).plans()[0]?.shift?.windowMs).toBe(120_000);
  expect((await declaring("['beat']")).stderr).toContain('invalid timers of timed');
});
