/**
 * Test support: measures how often `compare --gate` fails identical builds, and how often it catches seeded
 * regressions.
 */

import { combineVerdicts } from '../../../domain/model/verdict.ts';
import { exitCodeOfRuns } from '../../../domain/slo/outcome.ts';
import { completedOnly, sampleOf } from '../../../domain/slo/run-values.ts';
import { type SummarizedRun, summarize } from '../../../domain/slo/summary.ts';
import { ANALYZER_DEPENDENCIES } from '../../../harness/app/registry.testkit.ts';
import { createOpenSim } from '../../../harness/clusters/sim/sim.ts';
import { compareRuns, exitCodeOf } from '../../../harness/gates/multi-run/comparison.ts';
import type { ComparedRuns } from '../../../harness/gates/multi-run/comparison-result.ts';
import { conclusion } from '../../../harness/gates/multi-run/comparison-text.ts';
import { pairedGate, sidesOf } from '../../../harness/gates/multi-run/paired-gate.testkit.ts';
import type { SettingOverride } from '../../../harness/plan/plan-request.ts';
import { runPlanSync } from '../../../harness/run/run-plan.ts';
import { planOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import {
  withDoubledBandwidth,
  withDoubledTail,
  withLostDeliveries,
} from '../../../harness/test/e2e/seeded-regressions.testkit.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { protocols } from '../../../impl/registry.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { median } from '../../../util/statistics.ts';
import { withSwaps } from '../swaps.testkit.ts';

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

/** Makes a run of one side, with its own seed and a stratified fault time. */
function runOf(
  { membership, data }: GateSubject,
  { overrides = [], swap }: Build,
  seed: string,
  index: number,
): SummarizedRun {
  const stratum = { run: (index % RUNS) + 1, runs: RUNS };
  const request = {
    protocols: [membership, data],
    nodes: 5,
    timeMs: 20_000,
    overrides,
    stratum,
  };
  const plan = planOf(`${seed}-${index + 1}`, { kill: 'one', loss: '0.05' }, request);
  const open = createOpenSim(withSwaps(protocols, swap?.() ?? {}));
  const result = runPlanSync({ plan, cluster: 'sim', open, deps: ANALYZER_DEPENDENCIES });
  return summarize({ ...result, seed: plan.seed, verdict: combineVerdicts(result.properties) });
}

/** Returns the median over all runs. For a percentile, only the completed samples count. */
const medianOf = (runs: readonly SummarizedRun[], name: string): number =>
  median(
    sampleOf(
      runs.map((run) => completedOnly(run, name)),
      name,
    ).values,
  );

interface Regression {
  readonly name: string;
  readonly build: Build;
  /** It counts as caught only if a metric with one of these prefixes regressed. Empty if nothing changed. */
  readonly caughtBy: readonly string[];
  /** The metrics that show its size. */
  readonly shownBy: readonly string[];
}

function regressionsOf(
  { membership, data, slowDetection }: GateSubject,
  baseline: readonly SummarizedRun[],
): Regression[] {
  const wrapped = (names: readonly string[], wrap: (protocol: AnyProtocol) => AnyProtocol): Build => ({
    swap: () => Object.fromEntries(names.map((name) => [name, wrap(protocols.get(name) as AnyProtocol)])),
  });
  const [key, text] = slowDetection;
  const tailFromMs = medianOf(baseline, 'delivery_ms.p90');
  const spread = ['delivery_ms', 'broadcast'];
  return [
    { name: 'identical builds', build: {}, caughtBy: [], shownBy: [] },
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

export interface GateRate {
  readonly name: string;
  /** The last lines of the wrong results: of paired gates, and of their first runs compared as stored directories. */
  readonly errors: { readonly paired: string[]; readonly stored: string[] };
  /** The paired gates that ended with the planned runs. */
  unprolonged: number;
  /** By metric: the medians of both sides in each comparison. */
  readonly medians: Record<string, (readonly [before: number, after: number])[]>;
}

/** Returns a metric's typical value without and with the regression. */
export function sizeOf(rate: GateRate | undefined, metric: string): [before: number, after: number] {
  const medians = rate?.medians[metric] ?? [];
  return [median(medians.map(([before]) => before)), median(medians.map(([, after]) => after))];
}

function errorsOf({ caughtBy }: Regression, comparison: ComparedRuns, after: readonly SummarizedRun[]): string[] {
  const [line, code] = [conclusion(comparison).replace('\n', '; '), exitCodeOf(comparison)];
  if (caughtBy.length > 0) {
    const regressed = comparison.rows.filter(({ change }) => change === 'worse');
    return regressed.some(({ figure }) => caughtBy.some((prefix) => figure.name.startsWith(prefix))) ? [] : [line];
  }
  const runsCode = exitCodeOfRuns({ runs: after });
  if (runsCode !== EXIT.ok) return [`the newer runs fail; exit code ${runsCode}`];
  return code === EXIT.ok ? [] : [line];
}

/**
 * Returns a function that makes one more comparison of identical builds and of each regression, from new runs, and
 * returns the rates so far. The runs of a pair have different seeds, since a real system does not take ours. With one
 * seed, identical builds would always pass.
 */
export function gateRates(subject: GateSubject, seed: string): () => readonly GateRate[] {
  const pilot = Array.from({ length: 2 * RUNS }, (_, index) => runOf(subject, {}, `${seed} pilot`, index));
  const rates = regressionsOf(subject, pilot).map((regression): GateRate & Regression => ({
    ...regression,
    errors: { paired: [], stored: [] },
    unprolonged: 0,
    medians: Object.fromEntries(regression.shownBy.map((metric) => [metric, []])),
  }));
  let count = 0;
  return () => {
    count++;
    for (const rate of rates) {
      const label = `${seed} ${rate.name} ${count}`;
      const { comparison, pairs } = pairedGate(
        (index) => [runOf(subject, {}, `${label} before`, index), runOf(subject, rate.build, `${label} after`, index)],
        RUNS,
      );
      const [before, after] = sidesOf(pairs.slice(0, RUNS));
      rate.errors.paired.push(...errorsOf(rate, comparison, sidesOf(pairs)[1].runs));
      rate.errors.stored.push(...errorsOf(rate, compareRuns(before, after), after.runs));
      if (pairs.length === RUNS) rate.unprolonged++;
      for (const [metric, medians] of Object.entries(rate.medians))
        medians.push([medianOf(before.runs, metric), medianOf(after.runs, metric)]);
    }
    return rates;
  };
}
