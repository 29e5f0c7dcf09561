/**
 * Summarizes the runs of a known failure: its reproduction rate, whether the control and workaround passed, and the
 * exit code.
 */

import { formatMetric } from '../../../domain/facts/metrics/format-metric.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { prepareSlos } from '../../../domain/slo/evaluate.ts';
import { parseSloFile } from '../../../domain/slo/slo-file.ts';
import { formatCommand } from '../../../harness/app/execution/artifacts.ts';
import type { BatchRunResult } from '../../../harness/app/execution/run-once.ts';
import { PLAIN_TERMINAL, wrapped } from '../../../harness/app/text/terminal-text.ts';
import { outOfModelOf } from '../../../reports/summary/out-of-scope.ts';
import { joinSections, table } from '../../../reports/terminal/layout.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { plural } from '../../../util/format.ts';
import type { KnownFailure } from '../../systems/known-failures/known-failures.ts';

type ReproductionOutcome = 'broken' | 'held' | 'unknown';
export type ReproductionRunKind = 'plan' | 'control' | 'remedy';
export const RUN_KIND_LABELS: Readonly<Record<ReproductionRunKind, string>> = {
  plan: 'failure',
  control: 'control',
  remedy: 'workaround',
};
const OUTCOME_LABELS: Readonly<Record<ReproductionOutcome, string>> = {
  broken: 'violated',
  held: 'not violated',
  unknown: 'unknown',
};

/**
 * `remedy` counts the runs with the workaround applied. There are none if the control demonstrates it or the system
 * documents it.
 */
type ReproductionTally = Readonly<Record<ReproductionRunKind, Record<ReproductionOutcome, number>>>;
export type ReproductionCounts = ReproductionTally & { readonly interrupted: boolean };

/** Adds a run to the counts and returns a line that describes its outcome. */
export function countRun(
  counts: ReproductionTally,
  kind: ReproductionRunKind,
  failure: KnownFailure,
  run: BatchRunResult,
): string {
  const result = resultOf(failure, run);
  const outcome = outcomeOf(kind, result);
  counts[kind][outcome]++;
  const reason = result === undefined ? 'it was not checked' : (outOfModelOf(result)?.found ?? result.reason);
  return `${RUN_KIND_LABELS[kind]}: ${failure.property} ${OUTCOME_LABELS[outcome]}; ${reason}`;
}

/**
 * Returns the run's result for the failure's property. A metric threshold is checked like a property, unless it is
 * unknown. Exported for tests.
 */
export function resultOf({ name, property, plan }: KnownFailure, run: BatchRunResult): PropertyResult | undefined {
  const [metric = '', ...threshold] = property.split(' ');
  if (threshold.length === 0) return run.properties.find((checked) => checked.name === property);
  const scopes = { workloads: [], channels: [] };
  const slos = parseSloFile(JSON.stringify({ [metric]: threshold.join(' ') }), name, scopes);
  const [slo] = prepareSlos(slos, plan)(run).slos;
  if (slo === undefined || slo.measured === null || slo.status === 'unknown') return undefined;
  const reason = `measured: ${formatMetric(metric, slo.measured)}`;
  const isMet = slo.status === 'met';
  return { name: property, verdict: isMet ? 'valid' : 'invalid', reason, judged: 1, violations: isMet ? 0 : 1 };
}

/**
 * A violation (`broken`) counts even outside the fault model, where documented failures lie. A control run passes
 * (`held`) only within the fault model.
 */
function outcomeOf(kind: ReproductionRunKind, result: PropertyResult | undefined): ReproductionOutcome {
  if (result === undefined) return 'unknown';
  const isOutOfModel = outOfModelOf(result) !== undefined;
  if (result.verdict === 'invalid' || (isOutOfModel && result.violations > 0)) return 'broken';
  return result.verdict === 'valid' || (isOutOfModel && kind === 'plan') ? 'held' : 'unknown';
}

const runsOf = ({ plan }: ReproductionCounts): number => plan.broken + plan.held + plan.unknown;

/** Formats as `detection violated in 2 of 5 runs, unknown in 1`. */
function violationRateText(property: PropertyName, counts: Record<ReproductionOutcome, number>): string {
  const { broken: violated, held: passed, unknown } = counts;
  const runs = plural(violated + passed + unknown, 'run');
  return `${property} violated in ${violated} of ${runs}${unknown === 0 ? '' : `, unknown in ${unknown}`}`;
}

/** Describes the workaround and the evidence that it helps. Exported for tests. */
export function workaroundText({ property, remedy: workaround }: KnownFailure, counts: ReproductionCounts): string {
  const evidence =
    workaround.source !== undefined
      ? `documented: ${workaround.source}`
      : `tested: ${violationRateText(property, workaround.plan === undefined ? counts.control : counts.remedy)}`;
  return `workaround: ${workaround.text} (${evidence})`;
}

export function summaryOf(failure: KnownFailure, counts: ReproductionCounts): string {
  const { name, property } = failure;
  const rows = (['plan', 'control', 'remedy'] as const).flatMap((kind) => {
    const cells = [counts[kind].broken, counts[kind].held, counts[kind].unknown];
    const hasRuns = kind !== 'remedy' || cells.some((count) => count > 0);
    return hasRuns ? [{ title: RUN_KIND_LABELS[kind], cells: cells.map(String) }] : [];
  });
  return joinSections([
    table(`Runs (${property})`, Object.values(OUTCOME_LABELS), rows, PLAIN_TERMINAL),
    [
      ...wrapped('', workaroundText(failure, counts), 2),
      ...(counts.interrupted ? [] : [`test another build: ${formatCommand(`reproduce ${name} --binary PATH`)}`]),
      `${conclusionOf(counts)}; exit code ${exitCodeOf(counts)}`,
    ],
  ]);
}

function conclusionOf(counts: ReproductionCounts): string {
  const runs = runsOf(counts);
  const { control, remedy: workaround } = counts;
  const conclusions = {
    [EXIT.ok]: 'reproduced: the failure occurred, and the control runs passed',
    [EXIT.invalid]:
      control.broken > 0
        ? 'failed: control runs failed too, so the cause is a different one'
        : workaround.broken > 0
          ? 'failed: the workaround did not help in every run'
          : `failed: not reproduced in ${plural(runs, 'run')}; try --runs ${Math.max(5, 2 * runs)}`,
    [EXIT.unknown]: 'unknown: some runs could not be checked',
    [EXIT.interrupted]: 'interrupted',
  };
  return conclusions[exitCodeOf(counts) as keyof typeof conclusions];
}

/**
 * Returns 0 if the failure reproduced and the control and workaround runs passed. `broken` counts runs with a
 * violation. Exported for tests.
 */
export function exitCodeOf({ plan, control, remedy: workaround, interrupted }: ReproductionCounts): number {
  const isMissing = plan.broken === 0;
  const unknown = control.unknown > 0 || workaround.unknown > 0 || (isMissing && plan.unknown > 0);
  const invalid = control.broken > 0 || workaround.broken > 0 || (isMissing && !unknown);
  return exitCodeFor({ interrupted, invalid, unknown });
}

export interface ReproductionResult {
  readonly failure: KnownFailure;
  readonly counts: ReproductionCounts;
}

/** Formats each failure's result and workaround. Exported for tests. */
export function overview(results: readonly ReproductionResult[]): string {
  const reproduced = results.filter(({ counts }) => exitCodeOf(counts) === EXIT.ok).length;
  const lines = results.map(({ failure, counts }) => {
    const { broken: violated } = counts.plan;
    const status = exitCodeOf(counts) === EXIT.ok ? 'reproduced' : conclusionOf(counts);
    const details = [
      `${status}; violated in ${violated} of ${plural(runsOf(counts), 'run')}`,
      workaroundText(failure, counts),
    ];
    return [...wrapped('', failure.title), ...details.flatMap((text) => wrapped('  ', text, 4))];
  });
  return joinSections([...lines, [`reproduced: ${reproduced} of ${plural(results.length, 'known failure')}`]]);
}
