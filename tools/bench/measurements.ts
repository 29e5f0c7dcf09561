/** The work that the benchmarks time. */

import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import type { Cluster, ClusterEvents } from '../../domain/model/cluster.ts';
import { type Plan, planText } from '../../domain/model/plan.ts';
import { createOpenNodes } from '../../extensions/maelstrom/open-nodes.ts';
import { SearchPool } from '../../extensions/search/explore/pool.ts';
import { explore } from '../../extensions/search/explore.ts';
import { recheckStoredRun } from '../../harness/app/execution/stored-run.ts';
import { builtinProtocols } from '../../harness/app/protocol-registry.ts';
import { createRegistry } from '../../harness/app/registry.ts';
import { createOpenSim } from '../../harness/clusters/sim/sim.ts';
import { programPath } from '../../harness/host/program-path.ts';
import { Scratch } from '../../harness/host/scratch.ts';
import { runPlan, runPlanSync } from '../../harness/run/run-plan.ts';
import { createOpenLocal } from '../../harness/subjects/protocols/open-protocols.ts';
import { protocols } from '../../impl/registry.ts';
import { NEMESES } from '../../nemesis/registry.ts';
import { UserError } from '../../util/errors.ts';
import { median } from '../../util/statistics.ts';
import { defaultPlan, longPlan } from './plans.ts';

export const secondsSince = (started: number): number => (performance.now() - started) / 1000;

/** CPU time used by all threads of this process. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

export async function withTempDirectory<T>(use: (directory: string) => Promise<T>): Promise<T> {
  const scratch = new Scratch();
  const directory = scratch.path;
  try {
    return await use(directory);
  } finally {
    scratch.remove();
  }
}

/**
 * Returns the median CPU seconds of a simulated run with all checkers and metrics, but no output. `warmUp` runs are
 * discarded, since V8 keeps optimizing for the first hundred short runs.
 */
export function simulate(plan: Plan, runs: number, warmUp = 0): number {
  const seconds = Array.from({ length: warmUp + runs }, () => {
    const started = cpuSeconds();
    runPlanSync({ plan, cluster: 'sim', open: createOpenSim(protocols), deps: builtinProtocols().analyzerDeps });
    return cpuSeconds() - started;
  });
  return median(seconds.slice(warmUp));
}

/** The size of a measured search: members, trials per thread that are discarded, and trials that count. */
export const SEARCH = { members: 7, warmUp: 50, measured: 120 };
export const GO_SEARCH = { members: 5, warmUp: 25, measured: 40 };

/** Returns the CPU time and elapsed time per random search trial on warm threads, in ms. */
export async function trialMs(
  names: readonly string[],
  threads: number,
  isTiny: boolean,
  { members, warmUp, measured } = SEARCH,
): Promise<{ readonly cpu: number; readonly elapsed: number }> {
  await using pool = new SearchPool(threads);
  const [nodes, timeMs] = isTiny ? [3, 2000] : [members, 20_000];
  const run = (seed: string, seeds: number) =>
    explore({
      space: { protocols: names, nodes: [nodes, nodes], timeMs: [timeMs, timeMs], settings: 'quick' },
      seed,
      seeds,
      shard: { index: 1, of: 1 },
      all: true,
      threads,
      run: (task) => pool.run('batch', task),
      elapsedMs: () => performance.now(),
      onProgress: () => undefined,
      signal: new AbortController().signal,
    });
  const trials = isTiny ? 2 : measured;
  await run('warm-up', isTiny ? threads : warmUp * threads);
  const [started, cpuStarted] = [performance.now(), cpuSeconds()];
  await run('bench', trials);
  return {
    cpu: (1000 * (cpuSeconds() - cpuStarted)) / trials,
    elapsed: (1000 * secondsSince(started)) / trials,
  };
}

/**
 * Returns the CPU time per trial of a search with a fixed seed, in ms. Go's builds are child processes, and do not
 * count.
 */
export function searchCommandMs(protocol: string, trials: number, cli = programPath('cli.js')): Promise<number> {
  return withTempDirectory(async (directory) => {
    const [usage, preload] = [join(directory, 'usage.json'), join(directory, 'usage.cjs')];
    const write = `require('node:fs').writeFileSync(${JSON.stringify(usage)}, JSON.stringify(process.cpuUsage()))`;
    writeFileSync(preload, `process.on('exit', () => ${write});`);
    const flags = ['--protocol', protocol, '--members', '3', '--seed', 'bench', '--parallel', '1', '--keep-going'];
    const args = ['--require', preload, cli, 'explore', ...flags, '--runs', String(trials), '--json'];
    const { stdout, stderr } = await execa(process.execPath, args, { cwd: directory, reject: false });
    if (stdout === '')
      throw new UserError('the search did not run', stderr.split('\n').at(-1), 'check that Go is installed');
    const { user, system }: NodeJS.CpuUsage = JSON.parse(readFileSync(usage, 'utf8'));
    return (user + system) / 1000 / trials;
  });
}

/**
 * Starts members as processes and reads from each as soon as it is up. Returns the seconds until all have responded.
 */
export async function startMembers(count: number): Promise<number> {
  const plan = defaultPlan({ nodes: count });
  const started = performance.now();
  const responded = new Set<string>();
  let respondedS = Number.NaN;
  let failure: Error | undefined;
  let cluster: Cluster | undefined;
  const noop = (): void => undefined;
  const events: ClusterEvents = {
    observe: noop,
    view: noop,
    traffic: noop,
    paused: noop,
    up: (member) => cluster?.invoke(member, responded.size, 'anti-entropy', 'read', { key: 'k0' }),
    down: (member, _life, _time, expected, reason) => {
      if (!expected) failure = new Error(`${member} went down: ${reason}`);
    },
    reply: (member) => {
      responded.add(member);
      if (responded.size < count) return;
      respondedS = secondsSince(started);
      cluster?.finish();
    },
    failed: (error) => {
      failure = error;
    },
  };
  cluster = await createOpenLocal({})({ plan, events, directory: undefined });
  for (const { name } of plan.members) cluster.start(name, 1, 1, false);
  cluster.at(60e9, () => cluster?.finish());
  await cluster.run();
  if (failure !== undefined) throw failure;
  return respondedS;
}

/** Runs `hearsay nemesis` on the simulator, in a separate process. */
export async function runCommand(out: string, ...flags: readonly string[]): Promise<void> {
  const args = [programPath('cli.js'), 'nemesis', '--cluster', 'sim', ...flags, '--out', out];
  await execa(process.execPath, args, { stdio: 'ignore' });
}

/** Returns the CPU seconds needed to check a stored history of 100,000 operations. */
export function checkLongRun(isTiny: boolean): Promise<number> {
  return withTempDirectory(async (directory) => {
    const [plan, run] = [join(directory, 'plan.json'), join(directory, 'run')];
    writeFileSync(plan, planText(longPlan(isTiny ? 1000 : 100_000)));
    await runCommand(run, '--plan', plan);
    const started = cpuSeconds();
    const { verdict } = await recheckStoredRun(run, { partial: false, write: false, slo: undefined });
    if (verdict.verdict !== 'valid') throw new Error(`a valid history got the verdict ${verdict.verdict}`);
    return cpuSeconds() - started;
  });
}

const DELAY_MS = 100;

/** Runs the broadcast example and returns the median latency in ms that the router adds to the injected delay. */
export async function routerDelay(nodes: number, timeMs: number): Promise<number> {
  const parts = createRegistry();
  const faults = NEMESES.filter(({ type }) => type === 'delay').map((nemesis) => ({
    nemesis,
    argument: nemesis.parse(`${DELAY_MS}ms`),
  }));
  const load = { workloads: ['broadcast'], ratePerSecond: 100 };
  const plan = defaultPlan({ nodes, timeMs, faults, protocols: ['node'], ...load }, parts.catalog);
  const program = join(dirname(programPath('bench.js')), '..', 'examples', 'nodes', 'broadcast.mjs');
  const added: number[] = [];
  const open = createOpenNodes(`node '${program}'`, ({ messages }) => {
    const { atMs = 0, untilMs = 0 } = plan.faults[0] ?? {};
    for (const { sentAt, deliveredAt } of messages) {
      if (sentAt < atMs * 1e6 || sentAt > untilMs * 1e6) continue;
      for (const time of deliveredAt) added.push((time - sentAt) / 1e6 - DELAY_MS);
    }
  });
  await runPlan({ plan, cluster: 'local', open, deps: parts.analyzerDeps });
  return median(added);
}
