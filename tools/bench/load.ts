/** What hearsay costs as a load generator, beside a bare client that drives the same service and checks nothing. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { readMetric } from '../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { programPath } from '../../harness/host/program-path.ts';
import { UserError } from '../../util/errors.ts';
import { withTempDirectory } from './measurements.ts';

interface RunCost {
  /** Both are sums over hearsay's Node processes: the controller and the driver. */
  readonly cpuS: number;
  readonly memoryMB: number;
  readonly verdict: RunVerdict;
}

const loadFile = (name: string): string => join(dirname(programPath('bench.js')), '..', 'harness/test/load', name);

/** Members do not inherit NODE_OPTIONS, so they are not counted. */
export function costOfRun(flags: readonly string[], cli = programPath('cli.js')): Promise<RunCost> {
  return withTempDirectory(async (directory) => {
    const [log, preload] = [join(directory, 'usage.jsonl'), join(directory, 'usage.cjs')];
    const append = `require('node:fs').appendFileSync(${JSON.stringify(log)}, JSON.stringify(process.resourceUsage()) + '\\n')`;
    writeFileSync(preload, `process.on('exit', () => ${append});`);
    const args = [cli, 'nemesis', ...flags, '--seed', 'bench', '--json', '--out', join(directory, 'run')];
    const env = { NODE_OPTIONS: `--require ${JSON.stringify(preload)}` };
    const { stdout, stderr } = await execa(process.execPath, args, { env, reject: false });
    if (stdout === '') throw new UserError('the run did not start', stderr.split('\n').at(-1), 'see hearsay doctor');
    const lines = readFileSync(log, 'utf8').trim().split('\n');
    const processes = lines.map((line): NodeJS.ResourceUsage => JSON.parse(line));
    return {
      cpuS: processes.reduce((sum, { userCPUTime, systemCPUTime }) => sum + userCPUTime + systemCPUTime, 0) / 1e6,
      memoryMB: processes.reduce((sum, { maxRSS }) => sum + maxRSS * 1024, 0) / 1e6,
      verdict: JSON.parse(stdout),
    };
  });
}

/** Several benchmarks share each run. */
const relayRuns = new Map<number, Promise<RunCost>>();
let bareRun: Promise<{ readonly p99Ms: number; readonly cpuEachS: number }> | undefined;

const TINY_RATE = 20;

function relayAt(rate: number, isTiny: boolean): Promise<RunCost> {
  const used = isTiny ? Math.min(rate, TINY_RATE) : rate;
  const flags = ['--system', loadFile('adapter.mjs'), '--workload', 'broadcast', '--rate', `${used}/s`];
  return relayRuns.getOrInsertComputed(used, () => costOfRun(flags));
}

function bareClient(isTiny: boolean): NonNullable<typeof bareRun> {
  bareRun ??= execa(process.execPath, [loadFile('bare-client.mjs'), String(isTiny ? TINY_RATE : 2000)]).then(
    ({ stdout }) => {
      const [, p99Ms, cpuEachUs] = /p99 ([\d.]+) ms; (\d+) µs/.exec(stdout) ?? [];
      return { p99Ms: Number(p99Ms), cpuEachS: Number(cpuEachUs) / 1e6 };
    },
  );
  return bareRun;
}

const answered = ({ verdict }: RunCost): number => Number(verdict.metrics.operations_ok);

export async function latencyRatio(isTiny: boolean): Promise<number> {
  const { p99Ms } = await bareClient(isTiny);
  const { verdict } = await relayAt(2000, isTiny);
  return (readMetric(verdict, 'broadcast_all_ms.p99')?.high ?? Number.NaN) / p99Ms;
}

/** Leaves out the cost of a nearly idle run. */
export async function cpuRatio(isTiny: boolean): Promise<number> {
  const { cpuEachS } = await bareClient(isTiny);
  const [idle, loaded] = [await relayAt(5, isTiny), await relayAt(2000, isTiny)];
  return (loaded.cpuS - idle.cpuS) / (answered(loaded) - answered(idle)) / cpuEachS;
}

export async function sentPerAnswered(isTiny: boolean): Promise<number> {
  const { verdict } = await relayAt(5000, isTiny);
  return 1 / Number(verdict.metrics.operations_ok_share);
}

export async function growth(isTiny: boolean, cost: 'cpuS' | 'memoryMB'): Promise<number> {
  const [small, large] = [await relayAt(500, isTiny), await relayAt(5000, isTiny)];
  return large[cost] / small[cost];
}
