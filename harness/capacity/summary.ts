/** What `capacity` shows, independent of any format: headlines, tables, notes and a result line. */

import { addTo } from '../../impl/primitives/entries.ts';
import type { Result } from '../../reports/summary/model.ts';
import { type Detail, fitResult, withWarning, wordOf } from '../../reports/summary/result.ts';
import { exitCodeFor, worstExit } from '../model/results/exit-code.ts';
import { expectedPhrase } from '../model/results/expectation.ts';
import { splitStatistic } from '../model/results/measurements.ts';
import { configPhrase } from '../model/systems/omitted-keys.ts';
import { formatNumber, listed, plural } from '../util/format.ts';
import { type CapacityTable, type Cell, cellOf, DECLINED, headingOf, titleOf, totalCell } from './cells.ts';
import { type Estimates, HEADLINE_LATENCIES, HEADLINE_METRICS, MEAN, PEAK } from './estimates.ts';
import type { SloAnswer } from './largest-cluster.ts';
import { capacityNotes, type Note } from './notes.ts';
import { type CapacityRequest, describeCapacity } from './request.ts';
import { type Basis, exitCodeOf } from './rows.ts';
import { holdOutTable, sizeTables, sloTable } from './tables.ts';
import { verdictOn } from './validation.ts';

/** A main value at the size in question. */
export interface CapacityHeadline extends Cell {
  readonly title: string;
  readonly detail: string;
  /** Undefined if the value is validated, or needs no model. */
  readonly warning: string | undefined;
}

export interface CapacitySummary {
  readonly setup: string;
  /** The size that the headlines and the result are about. */
  readonly members: number;
  readonly basis: Basis;
  /** All sizes in the tables, ascending. */
  readonly sizes: readonly number[];
  readonly headlines: readonly CapacityHeadline[];
  /** Which headlines have no value, and why: one text for each reason. */
  readonly declined: readonly string[];
  /** Undefined without `--slo`. */
  readonly slo: { readonly text: string; readonly table: CapacityTable } | undefined;
  readonly tables: readonly CapacityTable[];
  readonly notes: readonly Note[];
  /** `25 of 25 runs valid` */
  readonly validity: string;
  readonly result: Result;
}

const EVENT_TEXTS = { steady: 'in the steady state', crash: 'after a crash', restart: 'at a restart' } as const;

function headlinesOf(request: CapacityRequest, estimates: Estimates, members: number): CapacityHeadline[] {
  const headline = (
    title: string,
    figure: string,
    detail: string,
    cell = cellOf(estimates.at(members, figure)),
  ): CapacityHeadline[] => {
    const warning = verdictOn(request, estimates, { members, figure })?.warning;
    return cell === undefined ? [] : [{ ...cell, title, detail, warning }];
  };
  const event = estimates.peakEvent(members, PEAK.sent);
  return [
    ...headline('Mean per member', MEAN.sent, 'sent on the wire'),
    ...headline('Peak of one member', PEAK.sent, `sent on the wire${event ? `, ${EVENT_TEXTS[event]}` : ''}`),
    ...headline('Whole cluster', MEAN.sent, 'sent on the wire', totalCell(estimates.at(members, MEAN.sent), members)),
    ...HEADLINE_LATENCIES.flatMap((figure) =>
      headline(headingOf(figure), figure, `${splitStatistic(figure).statistic}, to all members`),
    ),
  ];
}

function sloText({ smallest, largest, basis, limits }: SloAnswer, estimates: Estimates): string {
  const evaluated = limits.filter(({ isEvaluated }) => isEvaluated).length;
  if (evaluated === 0) return 'no SLO can be evaluated';
  const slos = evaluated < limits.length ? `${evaluated} of ${limits.length} SLOs` : plural(evaluated, 'SLO');
  if (largest === null) return `no size is shown to meet ${slos}`;
  const from = smallest === estimates.capacity.sizes[0]?.members ? 'up to' : `${formatNumber(smallest ?? 0)} to`;
  return `${from} ${formatNumber(largest)} members meet ${slos} (${basis})`;
}

export function summarizeCapacity(request: CapacityRequest, estimates: Estimates, answer?: SloAnswer): CapacitySummary {
  const { capacity } = estimates;
  const members = request.asked.at(-1) ?? answer?.largest ?? estimates.largestRun;
  const named = [...capacity.sizes.map((size) => size.members), ...request.asked, answer?.largest ?? members];
  const sizes = [...new Set(named)].sort((a, b) => a - b);
  const count = (field: 'valid' | 'invalid' | 'unknown'): number =>
    capacity.sizes.reduce((total, size) => total + size[field], 0);
  const planned = request.members.length * request.seeds.length;
  const counts = {
    invalid: count('invalid'),
    unknown: count('unknown'),
    discarded: planned - count('valid') - count('invalid') - count('unknown'),
  };
  const others = [
    ...Object.entries(counts).flatMap(([word, runs]) => (runs > 0 ? `${runs} ${word}` : [])),
    ...expectedPhrase(capacity.expectations),
  ];
  const validity = [`${count('valid')} of ${planned} runs valid`, ...others].join(', ');
  const headlines = headlinesOf(request, estimates, members);
  const values: string[] = [];
  const namesByReason = new Map<string, string[]>();
  for (const figure of HEADLINE_METRICS) {
    const name = figure === MEAN.sent ? 'mean' : figure === PEAK.sent ? 'peak' : titleOf(figure);
    const estimate = estimates.at(members, figure);
    if (estimate === undefined) continue;
    if ('declined' in estimate) addTo(namesByReason, estimate.declined, name);
    else values.push(`${name} ${cellOf(estimate)?.text}`);
  }
  const declined = [...namesByReason.values()].flat();
  const declinedAt = (detail: Detail): string =>
    detail === 'counts' && declined.length > 1 ? plural(declined.length, 'estimate') : listed(declined);
  // Without a mean there is no answer.
  const isUnanswered = (cellOf(estimates.at(members, MEAN.sent))?.text ?? DECLINED) === DECLINED;
  const unknown = counts.discarded > 0 || (answer === undefined ? isUnanswered : answer.status === 'unknown');
  const exitCode = worstExit([exitCodeOf(capacity), exitCodeFor({ failed: answer?.status === 'missed', unknown })]);
  const warnings = headlines.flatMap(({ warning }) => warning ?? []);
  const warning = warnings.find((text) => text.includes('failed')) ?? warnings[0];
  const isPartly = warning !== undefined && headlines.some((each) => each.warning !== warning);
  const slo = answer && { text: sloText(answer, estimates), table: sloTable(request, estimates, answer) };
  const required = request.asked.length > 0 && answer?.status !== 'met' ? `, not ${formatNumber(members)}` : '';
  const shown = { values: values.length, names: 2, name: 1, counts: 0 };
  const result = fitResult(
    wordOf(exitCode),
    exitCode,
    (detail) =>
      [
        ...(others.length === 0 ? [] : [detail === 'counts' ? others.join(', ') : validity]),
        slo === undefined
          ? [`${formatNumber(members)} members`, ...values.slice(0, shown[detail])].join(', ')
          : slo.text + ((answer?.largest ?? members) < members ? required : ''),
        ...(declined.length === 0 ? [] : [`${declinedAt(detail)} ${DECLINED}`]),
        ...(warning === undefined || detail === 'counts'
          ? []
          : [isPartly ? warning.replace(' ', ' partly ') : warning]),
      ].join('; ') + configPhrase(request.system?.caveats),
  );
  const isFitted = request.system !== undefined || answer !== undefined || sizes.some((size) => !estimates.isRun(size));
  return {
    setup: describeCapacity(request),
    members,
    basis: estimates.isRun(members) ? estimates.basisAt(members) : 'extrapolated',
    sizes,
    headlines,
    declined: [...namesByReason].map(([reason, names]) => `${listed(names)} ${DECLINED}: ${reason}`),
    slo,
    tables: [...sizeTables(request, estimates, sizes), ...(isFitted ? holdOutTable(estimates) : [])],
    notes: capacityNotes(request, estimates, sizes),
    validity,
    result: withWarning(result, declined.length > 0),
  };
}
