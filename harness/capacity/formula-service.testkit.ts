/** Answers a question about a service whose costs are formulas, on a host of two cores and 16 GB. */

import { CROSS_REGION } from '../../domain/model/results/cross-region.ts';
import { split } from '../../util/rng.ts';
import { metric, run } from './capacity.testkit.ts';
import { Climb } from './climb.ts';
import { STEPS } from './design.ts';
import { CPU, Estimates, MEAN, MEMORY, payloadOf } from './estimates.ts';
import { coresOf, type TimedRun } from './forecast.ts';
import type { Load } from './load.ts';
import { COPIES, PEERS } from './rows.ts';
import type { RunSpec } from './run-spec.ts';
import { systemRows } from './system-rows.ts';

export type Formula = (members: number, rate: number, bytes: number, keys?: number) => number;

export interface Service {
  readonly sent: Formula;
  readonly peers?: (members: number) => number;
  readonly cores?: (members: number, rate: number) => number;
  readonly memoryBytes?: number;
  readonly startMs?: number;
  /** Returns undefined for a cluster that does not start. */
  readonly alter?: (spec: RunSpec) => Partial<TimedRun> | undefined;
}

interface Question {
  readonly members: readonly number[];
  readonly fit?: readonly number[];
  readonly exact?: true;
  readonly loads?: readonly Load[];
  readonly uplinkBytesPerSecond?: number;
  readonly runs?: number;
  readonly seed?: number;
  readonly budgetMs?: number;
}

export const ASKED = { ratePerSecond: 200, messageBytes: 4000 };
export const LATENCY = 'broadcast_all_ms.p50';
export const BUDGET_MS = 840_000;
const STOP_MS = 3000;

export const relay: Formula = (n, r, s) => 145 * (n - 1) + (r * (n - 1) * (s + 130)) / n;

export function mesh(degree: (members: number) => number): Service {
  const peers = (n: number): number => Math.min(n - 1, degree(n));
  return { peers, sent: (n, r, s) => peers(n) * r * (s + 28) };
}

function plannedMs({ members, kind, awaitsTimers, endsIdle }: RunSpec): number {
  if (members < 3) throw new RangeError('there are fewer members than regions');
  return (kind === 'crash' ? 60_000 : 32_000) + (awaitsTimers ? 50_000 : 0) + (endsIdle ? 25_000 : 0);
}

/** Each value is off by up to 2 %. Members are in three regions, and choose their peers among all. */
function runOf(service: Service, spec: RunSpec, seed = 0): TimedRun[] {
  const { members: n, ratePerSecond: rate = 0, messageBytes: bytes = 0 } = spec;
  const random = split(JSON.stringify(spec), seed);
  const [noise = 1, idleNoise = 1] = [0, 1].map(() => 1 + 0.04 * (random.next() - 0.5));
  const sent = noise * service.sent(n, rate, bytes, spec.preloadKeys);
  const measured = run(n, {
    [MEAN.sent]: sent,
    [payloadOf(MEAN.sent)]: sent,
    [CROSS_REGION.wireBytes]: (sent * (2 / 3) * n) / (n - 1),
    [COPIES]: sent / (rate * bytes),
    [PEERS]: service.peers?.(n) ?? n - 1,
    [CPU]: noise * (service.cores?.(n, rate) ?? 0.002),
    [MEMORY]: service.memoryBytes ?? 20e6,
    broadcast_all_ms: metric(noise * 50 * Math.log(n), noise * 80 * Math.log(n)),
  });
  const plan = { ...measured.plan, channels: measured.plan.channels.map((each) => ({ ...each, system: true })) };
  const elapsedMs = plannedMs(spec) + n * (service.startMs ?? 800);
  const idleSent = idleNoise * service.sent(n, 0, bytes, spec.preloadKeys);
  const idle = spec.endsIdle && {
    [MEAN.sent]: idleSent,
    [payloadOf(MEAN.sent)]: idleSent,
    [CPU]: idleNoise * (service.cores?.(n, 0) ?? 0.002),
  };
  const changes = service.alter ? service.alter(spec) : {};
  return changes ? [{ ...measured, plan, spec, idle, elapsedMs, isSteady: true, ...changes } as TimedRun] : [];
}

export async function measure(service: Service, question: Question) {
  const { members, fit, exact, loads = [ASKED], uplinkBytesPerSecond, seed } = question;
  const executor = {
    specs: [] as RunSpec[],
    /** The number of runs that was expected at the start of each. */
    announced: [] as number[],
    spentMs: 0,
    mostCores: 0,
    expect(runs: number) {
      this.announced[this.specs.length] = this.specs.length + runs;
    },
    async run(spec: RunSpec, _runs: number, _budgetMs: number, formByMs: number) {
      const runs = runOf(service, spec, seed);
      this.specs.push(spec);
      if (runs.some(({ elapsedMs }) => this.spentMs + elapsedMs - plannedMs(spec) > formByMs)) {
        this.spentMs = formByMs + STOP_MS;
        return [];
      }
      this.spentMs += runs[0]?.elapsedMs ?? 0;
      this.mostCores = Math.max(this.mostCores, ...runs.map(coresOf));
      return runs;
    },
  };
  const design = {
    sizes: fit ?? members,
    target: Math.max(...members),
    loads,
    mode: exact ? 'exact' : fit ? 'fit' : 'climb',
    steps: STEPS,
    firstSize: 6,
    maxMembers: 200,
    host: { cores: 2, memoryBytes: 16e9 },
    budgetMs: question.budgetMs ?? ((exact ?? fit) ? Infinity : BUDGET_MS),
    isLimited: question.budgetMs !== undefined,
    endsIdle: true,
    runs: { min: 1, max: question.runs ?? 1 },
    laterRuns: 0,
    plannedMs,
  } as const;
  const rows = { ...systemRows(await new Climb(design, executor).sample()), uplinkBytesPerSecond };
  const estimates = new Estimates(rows.capacity, () => undefined, loads.at(-1), rows);
  return { ...executor, ...rows, announced: executor.announced.slice(0, executor.specs.length), estimates };
}
