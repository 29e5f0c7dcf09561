/** Monte Carlo statistics over many runs of the lock-step model. */
import { meanFieldCoverage } from '../../../impl/theory/coverage.ts';
import { expectedCoverage } from '../../../impl/theory/rounds-distribution.ts';
import { quantile } from '../../util/statistics.ts';
import { FastRandom } from './fast-random.ts';
import { LockStep, type LockStepResult, type LockStepSpec } from './lock-step.ts';
import { CompletePartners } from './partners.ts';
import { type Moments, moments } from './statistics.ts';

export interface DisseminationRequest extends LockStepSpec {
  readonly n: number;
  readonly runs: number;
  readonly seed: string;
}

export interface CoveragePoint {
  /** Mean fraction of members infected after this cycle. Entry 0 is the initial state. */
  readonly mean: number;
  readonly p10: number;
  readonly p90: number;
  /** The fraction that theory predicts. */
  readonly theory: number;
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
  readonly coverage: readonly CoveragePoint[];
}

/** Simulates many runs. Deterministic for a given request. */
export function simulateDissemination(request: DisseminationRequest): DisseminationSummary {
  const { n, runs, seed } = request;
  const model = new LockStep(n, request);
  const partners = new CompletePartners(n);
  const results = Array.from({ length: runs }, (_, run) => model.run(partners, new FastRandom(seed, 'spread', run)));
  return summarize(request, results);
}

function summarize(request: DisseminationRequest, results: readonly LockStepResult[]): DisseminationSummary {
  const { n } = request;
  const curves = results.map((result) => result.infectedByCycle);
  const reached = curves.map((curve) => curve.at(-1) ?? 1);
  const complete = curves.filter((curve) => curve.at(-1) === n);
  return {
    residue: moments(reached.map((infected) => (n - infected) / n)),
    traffic: moments(results.map((result) => result.messages / n)),
    meanArrival: moments(curves.filter((curve) => (curve.at(-1) ?? 1) > 1).map(meanArrival)),
    lastArrival: moments(curves.map(lastArrival)),
    roundsToAll: moments(complete.map(lastArrival)),
    coverage: coverage(request, curves),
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

function coverage(request: DisseminationRequest, curves: readonly (readonly number[])[]): CoveragePoint[] {
  const cycles = Math.max(...curves.map(lastArrival));
  const theory = theoryOf(request, cycles);
  const fractions = new Float64Array(curves.length);
  const points: CoveragePoint[] = [];
  for (let cycle = 0; cycle <= cycles; cycle++) {
    curves.forEach((curve, run) => {
      // A finished run keeps its final coverage.
      fractions[run] = (curve[Math.min(cycle, curve.length - 1)] ?? 1) / request.n;
    });
    fractions.sort();
    points.push({
      mean: fractions.reduce((sum, fraction) => sum + fraction, 0) / fractions.length,
      p10: quantile(fractions, 0.1),
      p90: quantile(fractions, 0.9),
      theory: theory[cycle] ?? 1,
    });
  }
  return points;
}

function theoryOf(request: DisseminationRequest, cycles: number): readonly number[] {
  const withoutStopping = request.stop === 'never' ? expectedCoverage(request, cycles) : undefined;
  return withoutStopping ?? meanFieldCoverage(request, cycles);
}
