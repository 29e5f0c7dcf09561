/**
 * `npm run tool -- fidelity --binary ALERTMANAGER --out DIR [--seed S] [--only sim|netns]`: runs Alertmanager under the
 * same 20 plans in the simulator and as real processes, and compares verdicts, detection time and bandwidth. The binary
 * must have the version of the adapter's `go`. Plans and runs that DIR already has are kept. Exits with 1 if a verdict
 * differs, or a pooled metric by more than 15%.
 */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { readMetric } from '../domain/model/results/measurements.ts';
import type { RunVerdict } from '../domain/model/verdict.ts';
import { runIntoDirectory } from '../harness/app/execution/run-once.ts';
import { readPlanOrRun } from '../harness/app/options/read-plan-argument.ts';
import { resolveSystem } from '../harness/app/systems/real-system.ts';
import { programPath } from '../harness/host/program-path.ts';

/** The members cycle through 3, 4 and 5. */
const FAULTS = [
  '--kill one',
  '--kill one',
  '--kill minority',
  '--kill one --restart-without-state',
  '--kill one --loss 0.1',
  '--kill 2 --delay 50ms,10ms',
  '--pause one',
  '--pause one --kill one',
  '--pause minority --loss 0.05',
  '--partition one',
  '--partition',
  '--partition bridge',
  '--partition one --kill one',
  '--loss 0.1',
  '--loss 0.2 --partition majority',
  '--rollout',
  '--rollout new-names',
  '--rollout same-address --loss 0.05',
  '--clock-skew +10s,one --kill one',
  '--replace one --scale +1',
];
const CLUSTERS = ['sim', 'netns'] as const;
const REAL_CLUSTERS = 5;
const METRICS = {
  detection: 'detection_ms.mean',
  payload: 'bytes_per_member_second',
  wire: 'wire_bytes_per_member_second',
  packets: 'messages_per_member_second',
};
const TOLERANCE = 0.15;

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { binary: text, out: text, seed: text, only: text } });
const { binary = 'prometheus-alertmanager', out = 'runs/fidelity', seed = 'fidelity', only } = values;
const cases = FAULTS.map((faults, index) => ({ faults, number: index + 1, members: 3 + (index % 3) }));
const pathOf = (number: number, ...parts: string[]): string => join(out, String(number), ...parts);

/** Runs `hearsay nemesis` unless its result `file` exists. A verdict is no failure. */
function nemesis(directory: string, file: string, args: readonly string[]): Promise<void> {
  if (existsSync(join(directory, file))) return Promise.resolve();
  rmSync(directory, { recursive: true, force: true });
  const command = [programPath('cli.js'), 'nemesis', '--system', 'alertmanager', ...args, '--out', directory];
  return new Promise((resolve, reject) => {
    execFile(process.execPath, command, (error) => (existsSync(join(directory, file)) ? resolve() : reject(error)));
  });
}

const planPathOf = (number: number): string => pathOf(number, 'plan', 'plan.json');

/** Each cluster has a controller process of its own, so that they do not delay each other's timers. */
async function runReal(): Promise<void> {
  const waiting = cases.map(({ number }) => number);
  const work = async (): Promise<void> => {
    for (let number = waiting.shift(); number !== undefined; number = waiting.shift()) {
      const args = ['--plan', planPathOf(number), '--cluster', 'netns', '--binary', binary];
      await nemesis(pathOf(number, 'netns'), 'verdict.json', args);
      process.stderr.write(`plan ${number} done on netns\n`);
    }
  };
  await Promise.all(Array.from({ length: REAL_CLUSTERS }, work));
}

/** Runs in this process, which loads the program only once. */
async function runSimulated(): Promise<void> {
  const subject = await resolveSystem('alertmanager', { cluster: 'sim' });
  for (const { number } of cases) {
    if (existsSync(pathOf(number, 'sim', 'verdict.json'))) continue;
    const { plan } = await readPlanOrRun(planPathOf(number), subject.registry.catalog);
    const run = { plan, subject, cluster: 'sim', signal: new AbortController().signal } as const;
    await runIntoDirectory(run, pathOf(number, 'sim'));
    process.stderr.write(`plan ${number} done on sim\n`);
  }
}

type Pair = readonly [sim: RunVerdict, real: RunVerdict];

/** Returns the means of both sides over the plans that have the metric on both, weighted by the number of samples. */
function pooled(pairs: readonly Pair[], metric: string): readonly [sim: number, real: number] {
  const readings = pairs
    .map((pair) => pair.map((run) => readMetric(run, metric)))
    .filter((both) => both.every(Boolean));
  const meanOf = (side: number): number => {
    const samples = readings.flatMap((both) => both[side] ?? []);
    const total = samples.reduce((sum, { value, count = 1 }) => sum + value * count, 0);
    return total / samples.reduce((sum, { count = 1 }) => sum + count, 0);
  };
  return [meanOf(0), meanOf(1)];
}

const deviationOf = ([sim, real]: readonly [number, number]): number => sim / real - 1;
const percent = (share: number): string =>
  Number.isNaN(share) ? '-' : `${share < 0 ? '' : '+'}${(100 * share).toFixed(1)}%`;

function differingVerdicts([sim, real]: Pair): string[] {
  const names = new Set([...sim.properties, ...real.properties].map(({ name }) => name));
  return [...names].flatMap((name) => {
    const [a, b] = [sim, real].map(({ properties }) => properties.find((each) => each.name === name)?.verdict);
    return a === b ? [] : `${name}: ${a} in sim, ${b} on netns`;
  });
}

function compare(): boolean {
  const read = (number: number, cluster: string): RunVerdict =>
    JSON.parse(readFileSync(pathOf(number, cluster, 'verdict.json'), 'utf8'));
  const pairs = cases.map(({ number }): Pair => [read(number, 'sim'), read(number, 'netns')]);
  const row = (label: string, verdict: string, cells: readonly string[]): void =>
    console.log(label.padEnd(45) + verdict.padEnd(9) + cells.map((cell) => cell.padStart(11)).join(''));
  const metrics = Object.values(METRICS);
  row('plan, members, faults; sim against netns', 'verdict', Object.keys(METRICS));
  for (const [index, { number, members, faults }] of cases.entries()) {
    const pair = pairs[index] as Pair;
    const cells = metrics.map((metric) => percent(deviationOf(pooled([pair], metric))));
    row(`${String(number).padStart(2)} ${members} ${faults}`, pair[0].verdict, cells);
    for (const difference of differingVerdicts(pair)) console.log(`     ${difference}`);
  }
  const totals = metrics.map((metric) => pooled(pairs, metric));
  for (const [side, cluster] of CLUSTERS.entries())
    row(
      `pooled on ${cluster} (ms, B/s, B/s, 1/s)`,
      '',
      totals.map((both) => both[side]?.toFixed(1) ?? ''),
    );
  row('difference', '', totals.map(deviationOf).map(percent));
  const differing = pairs.flatMap(differingVerdicts).length;
  console.log(`${differing} of ${pairs.flatMap(([sim]) => sim.properties).length} property verdicts differ`);
  return differing === 0 && totals.every((both) => Math.abs(deviationOf(both)) <= TOLERANCE);
}

for (const { number, members, faults } of cases) {
  const options = `--members ${members} --workload membership,register --seed ${seed}-${number} --plan-only`;
  await nemesis(pathOf(number, 'plan'), 'plan.json', `${faults} ${options}`.split(' '));
}
if (only !== 'netns') await runSimulated();
if (only !== 'sim') await runReal();
if (only === undefined && !compare()) process.exitCode = 1;
