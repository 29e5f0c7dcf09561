/** Estimates from the measured runs what each scenario costs in a gate. */
import { statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { CPU, MEMORY } from '../../../../domain/facts/metrics/declarations/resources.ts';
import { readMetric } from '../../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../../domain/model/verdict.ts';
import { sumOf } from '../../../../util/statistics.ts';
import { FILES } from '../../../run/store/store.ts';
import { hostMemory } from '../../runner/admission.ts';
import type { Scenario } from '../suite.ts';
import type { Cost } from './fit.ts';
import type { MeasuredScenario } from './propose.ts';

/** The least that the controller and the driver use for each cluster. */
const OVERHEAD = { cores: 0.045, bytes: 100e6 } as const;
/** Admission control stops at about this fraction of the host. */
const USABLE = 0.75;

const meanOf = (values: readonly number[]): number => sumOf(values) / Math.max(1, values.length);

/** A run's plan is written before its cluster starts. The files also time a run that an earlier command finished. */
export function wallMsOf({ runDir }: RunVerdict): number[] {
  if (runDir === null) return [];
  const [start, end] = [FILES.plan, FILES.history].map(
    (name) => statSync(join(runDir, name), { throwIfNoEntry: false })?.mtimeMs,
  );
  return start === undefined || end === undefined ? [] : [Math.max(0, end - start)];
}

const totalOf = ({ runs, plan }: MeasuredScenario, name: string): number =>
  plan.members.length * meanOf(runs.flatMap((run) => readMetric(run, name)?.value ?? []));

/**
 * Returns the cores that a cluster takes beside its members, if all runs took `cpuMs`. An adapter's client can use more
 * than the members do.
 */
export function overheadCores(cpuMs: number, all: readonly { own: MeasuredScenario; wallMs: number }[]): number {
  const membersMs = sumOf(all.map(({ own, wallMs }) => totalOf(own, CPU.name) * wallMs));
  return Math.max(OVERHEAD.cores, (cpuMs - membersMs) / Math.max(1, sumOf(all.map(({ wallMs }) => wallMs))));
}

/** `concurrency` is the most that the runner allows. */
export function clustersAtOnce(own: MeasuredScenario, concurrency: number, overhead: number): number {
  const byCpu = availableParallelism() / (totalOf(own, CPU.name) + overhead);
  const byMemory = hostMemory() / (totalOf(own, MEMORY.level.name) + OVERHEAD.bytes);
  return Math.max(1, Math.min(concurrency, USABLE * byCpu, USABLE * byMemory));
}

/** Divides the mean wall time of runs that were planned with `count` repetitions. */
export function timesOf(
  runs: readonly RunVerdict[],
  wallsMs: readonly number[],
  count: number,
): Pick<Cost, 'fixedMs' | 'repetitionMs'> {
  const spans = runs.flatMap(({ recoveries = [] }) =>
    recoveries.flatMap(({ atMs, checkedAtMs }) => (checkedAtMs === undefined ? [] : checkedAtMs - atMs)),
  );
  const wallMs = meanOf(wallsMs);
  // Simulated time is faster than the clock.
  const repetitionMs = Math.min(spans.length === 0 ? Infinity : meanOf(spans), wallMs / count);
  return { fixedMs: wallMs - count * repetitionMs, repetitionMs };
}

/** An upgrade needs two builds. Each of its checkpoints is taken to last as long as the slowest kind of repetition. */
export function upgradeCosts({ name, upgrade }: Scenario, measured: readonly Cost[]): Cost[] {
  const repeated = measured.filter(({ usual }) => usual > 1);
  const [slowest] = (repeated.length > 0 ? repeated : measured).toSorted((a, b) => b.repetitionMs - a.repetitionMs);
  if (upgrade === undefined || slowest === undefined) return [];
  return Object.entries(upgrade.paths).map(([path, steps]) => {
    const usual = Math.max(1, [steps].flat().filter((step) => step === 'checkpoint').length);
    return { ...slowest, name: `${name}/${path}`, kind: 'path', usual, counts: [usual] };
  });
}
