/** Monte Carlo statistics over many runs of the lock-step model. */
import { meanOf } from '../../../util/statistics.ts';
import { FastRandom } from './fast-random.ts';
import { LockStep, type LockStepSpec } from './lock-step.ts';
import { type Moments, moments } from './statistics.ts';

export interface DisseminationRequest extends LockStepSpec {
  readonly n: number;
  readonly runs: number;
  readonly seed: string;
}

export interface DisseminationSummary {
  /** Fraction of members that never receive the rumour. */
  readonly residue: Moments;
  /** Updates sent per member. */
  readonly traffic: Moments;
  /** Mean infection cycle of members other than the origin, over the runs that infected any. */
  readonly meanArrival: Moments;
  /** The last cycle in which a member was infected. */
  readonly lastArrival: Moments;
  /** Cycles until all members were infected, over the runs that reached all. */
  readonly roundsToAll: Moments;
  /** Mean fraction of members infected after each cycle. Entry 0 is the initial state. */
  readonly coverage: readonly number[];
}

/** Simulates many runs. Deterministic for a given request. */
export function simulateDissemination(request: DisseminationRequest): DisseminationSummary {
  const { n, runs, seed } = request;
  const model = new LockStep(n, request);
  const results = Array.from({ length: runs }, (_, run) => model.run(new FastRandom(seed, 'spread', run)));
  const curves = results.map((result) => result.infectedByCycle);
  const reached = curves.map((curve) => curve.at(-1) ?? 1);
  const complete = curves.filter((curve) => curve.at(-1) === n);
  return {
    residue: moments(reached.map((infected) => (n - infected) / n)),
    traffic: moments(results.map((result) => result.messages / n)),
    meanArrival: moments(curves.filter((curve) => (curve.at(-1) ?? 1) > 1).map(meanArrival)),
    lastArrival: moments(curves.map(lastArrival)),
    roundsToAll: moments(complete.map(lastArrival)),
    coverage: coverage(n, curves),
  };
}

function lastArrival(curve: readonly number[]): number {
  return curve.indexOf(curve.at(-1) ?? 1);
}

function meanArrival(curve: readonly number[]): number {
  let sum = 0;
  for (let cycle = 1; cycle < curve.length; cycle++) sum += cycle * ((curve[cycle] ?? 0) - (curve[cycle - 1] ?? 0));
  return sum / ((curve.at(-1) ?? 1) - 1);
}

function coverage(n: number, curves: readonly (readonly number[])[]): number[] {
  const length = Math.max(...curves.map(lastArrival)) + 1;
  // A finished run keeps its final coverage.
  return Array.from({ length }, (_, cycle) => meanOf(curves.map((curve) => curve[cycle] ?? curve.at(-1) ?? 1)) / n);
}
