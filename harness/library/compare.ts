/** The library's `compare`: `hearsay compare` for runs, without terminal output. */

import { HEARSAY_VERSION } from '../../domain/model/version.ts';
import type { ComparedRow } from '../../domain/slo/compare.ts';
import { UserError } from '../../util/errors.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { loadProtocols } from '../app/load-custom-protocols.ts';
import { loadSystem } from '../app/systems/load-system.ts';
import { COMPARE_OPTIONS } from '../gates/multi-run/compare-options.ts';
import { checkComparisonFlags, compareStored } from '../gates/multi-run/compare-stored.ts';
import { eventsJson } from '../gates/multi-run/event-findings.ts';
import { seriesMarkdown } from '../gates/multi-run/series-summary.ts';
import { readCall } from './read-options.ts';
import type { ComparedMetric, CompareOptions, CompareResult } from './types.ts';

export async function executeCompare(
  [before, after]: readonly unknown[],
  options: CompareOptions,
): Promise<CompareResult> {
  if (typeof before !== 'string' || typeof after !== 'string')
    throw new UserError(
      'compare needs two directories of runs',
      undefined,
      'call compare(before.folder, after.folder)',
    );
  const { system, out, ...flags } = readCall(COMPARE_OPTIONS, options);
  checkComparisonFlags(flags);
  // Only runs of an earlier hearsay need the adapter, so a wrong path would go unnoticed until an update.
  if (system !== undefined) await loadSystem(system);
  const { protocols } = await loadProtocols([], process.env);
  const series = await compareStored(before, after, { ...flags, system, out, protocols, log: () => undefined });
  const { exitCode } = series.model.result;
  const { rows = [], skipped = [], events } = series.compared?.comparison ?? {};
  return {
    hearsay: HEARSAY_VERSION,
    passed: exitCode === EXIT.ok,
    exitCode,
    report: seriesMarkdown(series),
    folder: out,
    metrics: rows.map(metricOf),
    skipped: skipped.map(({ figure, reason }) => ({ metric: figure.name, reason })),
    ...eventsJson(events),
  };
}

function metricOf({ figure, before, after, interval, p, change }: ComparedRow): ComparedMetric {
  return { metric: figure.name, before, after, interval, p, change };
}
