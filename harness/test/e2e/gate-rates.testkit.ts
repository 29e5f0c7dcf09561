/** Test support: measures how often `compare --gate` fails identical builds, and how often it catches seeded regressions. */
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { protocols } from '../../../impl/registry.ts';
import { ANALYZER_DEPENDENCIES } from '../../app/registry.ts';
import { createOpenSim } from '../../clusters/sim/sim.ts';
import { compareRuns } from '../../experiments/multi-run/comparison.ts';
import { comparisonOutcome, resultLineOf } from '../../experiments/multi-run/result-line.ts';
import { combineVerdicts, EXIT } from '../../model/verdict.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';
import { runPlanSync } from '../../run/run-plan.ts';
import { withSwaps } from '../../search/trial.ts';
import { DEFINITIONS } from '../../slo/definitions.ts';
import { exitCodeOfRuns } from '../../slo/outcome.ts';
import { median } from '../../slo/rank-tests.ts';
import { completedOnly, sampleOf } from '../../slo/run-values.ts';
import { type SummarizedRun, summarize } from '../../slo/summary.ts';
import { planOf } from './scenario.testkit.ts';
import { withDoubledBandwidth, withDoubledTail, withLostDeliveries } from './seeded-regressions.testkit.ts';

const RUNS = 10;

export interface GateSubject {
  readonly membership: string;
  readonly data: string;
  /** The setting that doubles the detection time. */
  readonly slowDetection: readonly [key: string, text: string];
}

export const GATE_SUBJECTS: readonly GateSubject[] = [
  { membership: 'swim', data: 'rumor', slowDetection: ['suspicionMultiplier', '7'] },
  { membership: 'consul', data: 'rumor', slowDetection: ['suspicionMultiplier', '9'] },
  { membership: 'cassandra', data: 'rumor', slowDetection: ['phiThreshold', '16'] },
];

interface Build {
  readonly overrides?: readonly SettingOverride[];
  /** Makes the protocols that replace the subject's, for one run. */
  readonly swap?: () => Record<string, AnyProtocol>;
}

/** One side of a comparison: runs with their own seeds and stratified fault times, as `nemesis --runs 10` makes them. */
type Side = SummarizedRun[];

function runSide({ membership, data }: GateSubject, { overrides = [], swap }: Build, seed: string): Side {
  return Array.from({ length: RUNS }, (_, index) => {
    const stratum = { run: index + 1, runs: RUNS };
    const request = {
      protocols: [membership, data],
      nodes: 5,
      timeMs: 20_000,
      overrides,
      stratum,
    };
    const plan = planOf(`${seed}-${stratum.run}`, { kill: 'one', loss: '0.05' }, request);
    const open = createOpenSim(withSwaps(protocols, swap?.() ?? {}));
    const result = runPlanSync({ plan, cluster: 'sim', open, deps: ANALYZER_DEPENDENCIES });
    return summarize({ ...result, seed: plan.seed, verdict: combineVerdicts(result.properties) });
  });
}

/** Returns the median over all runs. For a percentile, only the completed samples count. */
const medianOf = (sides: readonly Side[], name: string): number =>
  median(
    sampleOf(
      sides.flat().map((run) => completedOnly(run, name)),
      name,
    ).values,
  );

interface Regression {
  readonly name: string;
  readonly build: Build;
  /** It counts as caught only if a metric with one of these prefixes regressed. */
  readonly caughtBy: readonly string[];
  /** The metrics that show its size. */
  readonly shownBy: readonly string[];
}

function regressionsOf({ membership, data, slowDetection }: GateSubject, baseline: readonly Side[]): Regression[] {
  const wrapped = (names: readonly string[], wrap: (protocol: AnyProtocol) => AnyProtocol): Build => ({
    swap: () => Object.fromEntries(names.map((name) => [name, wrap(protocols.get(name) as AnyProtocol)])),
  });
  const [key, text] = slowDetection;
  const tailFromMs = medianOf(baseline, 'delivery_ms.p90');
  const spread = ['delivery_ms', 'broadcast'];
  return [
    {
      name: 'doubled detection time',
      build: { overrides: [{ protocol: membership, key, text }] },
      caughtBy: ['detection_ms'],
      shownBy: ['detection_ms.p50'],
    },
    {
      name: 'doubled tail latency',
      build: wrapped([data], (protocol) => withDoubledTail(protocol, tailFromMs)),
      caughtBy: spread,
      shownBy: ['p50', 'p95', 'p99'].map((statistic) => `delivery_ms.${statistic}`),
    },
    {
      name: 'doubled bandwidth',
      build: wrapped([membership, data], withDoubledBandwidth),
      caughtBy: ['bytes_per_member_second'],
      shownBy: ['bytes_per_member_second', 'peak_bytes_per_second'],
    },
    {
      name: '5% lost deliveries',
      build: wrapped([data], (protocol) => withLostDeliveries(protocol, 0.05)),
      caughtBy: spread,
      shownBy: ['delivery_ms.never_share'],
    },
  ];
}

export interface GateExperiment {
  readonly seed: string;
  readonly comparisons: number;
  /** How many sides the unchanged build has. An even number; with twice `comparisons`, no two identical comparisons share a run. */
  readonly sides: number;
  /** How many sides each regression has. With `comparisons`, none is used twice. */
  readonly regressedSides: number;
}

export interface GateRate {
  readonly name: string;
  /** For identical builds: the comparisons that did not pass. Otherwise: those that caught the regression. */
  readonly count: number;
  /** The last lines of the comparisons with a wrong result. */
  readonly errors: readonly string[];
  /** The median of all runs without and with the regression, by metric. */
  readonly sizes: Readonly<Record<string, readonly [before: number, after: number]>>;
}

/** Yields the rate for identical builds, and then that for each regression. */
export function* gateRates(subject: GateSubject, experiment: GateExperiment): Generator<GateRate> {
  const { seed, comparisons, sides, regressedSides } = experiment;
  const runSides = (count: number, name: string, build: Build): Side[] =>
    Array.from({ length: count }, (_, index) => runSide(subject, build, `${seed} ${name} ${index}`));
  const gates = (sidesOf: (index: number) => (Side | undefined)[]) =>
    Array.from({ length: comparisons }, (_, index) => {
      const [before = [], after = []] = sidesOf(index);
      const comparison = compareRuns(
        { runs: before, definitions: DEFINITIONS },
        { runs: after, definitions: DEFINITIONS },
      );
      const runsCode = exitCodeOfRuns({ runs: after });
      const failed = { line: `the newer runs fail; exit code ${runsCode}`, code: runsCode };
      return {
        rows: comparison.rows,
        ...(runsCode === EXIT.ok ? resultLineOf(comparisonOutcome(comparison)) : failed),
      };
    });
  const baseline = runSides(sides, 'unchanged', {});
  // Even sides are compared with odd ones, at a greater distance each time that they are used up.
  const identical = gates((i) => [
    baseline[(2 * i) % sides],
    baseline[(2 * (i + Math.floor((2 * i) / sides)) + 1) % sides],
  ]);
  const failed = identical.filter(({ code }) => code !== EXIT.ok).map(({ line }) => line);
  yield { name: 'identical builds', count: failed.length, errors: failed, sizes: {} };
  for (const { name, build, caughtBy, shownBy } of regressionsOf(subject, baseline)) {
    const regressed = runSides(regressedSides, name, build);
    const isCaught = ({ change, figure }: { change: string; figure: { name: string } }): boolean =>
      change === 'worse' && caughtBy.some((prefix) => figure.name.startsWith(prefix));
    const missed = gates((i) => [baseline[i % sides], regressed[i % regressedSides]]).filter(
      ({ rows }) => !rows.some(isCaught),
    );
    const sizes = shownBy.map((metric) => [metric, [medianOf(baseline, metric), medianOf(regressed, metric)]]);
    yield {
      name,
      count: comparisons - missed.length,
      errors: missed.map(({ line }) => line),
      sizes: Object.fromEntries(sizes),
    };
  }
}
