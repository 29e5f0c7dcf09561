/** What `capacity` shows, independent of any format: the answer, its caveats, the details and a result line. */

import { exitCodeFor } from '../../domain/model/results/exit-code.ts';
import { expectedPhrase } from '../../domain/model/results/expectation.ts';
import { configPhrase } from '../../domain/model/systems/omitted-keys.ts';
import type { Result } from '../../reports/summary/model.ts';
import { type Detail, fitResult, withWarning, wordOf } from '../../reports/summary/result.ts';
import { formatNumber, listed, plural } from '../../util/format.ts';
import { answerTable, headlinesOf, mainHeadlines, omittedOf } from './answer.ts';
import { caveatsOf, coverageOf, failuresOf, nextStepOf, stateOf, uplinkExcessOf } from './caveats.ts';
import { type CapacityTable, type Caveat, cellOf, DECLINED } from './cells.ts';
import { costPartsText } from './cost-parts.ts';
import { type Estimates, MEAN } from './estimates.ts';
import type { SloAnswer } from './largest-cluster.ts';
import { pointText, rateText, roundTo, valuesOf } from './load.ts';
import { capacityNotes } from './notes.ts';
import type { RateAnswer } from './rate-search.ts';
import { describeCapacity } from './request.ts';
import type { Basis } from './rows.ts';
import { heaviest, type Study } from './study.ts';
import { holdOutTables, sizeTables, sloTable } from './tables.ts';
import { verdictOn } from './validation.ts';

export interface CapacitySummary {
  readonly setup: string;
  /** The size that the result is about. */
  readonly members: number;
  readonly basis: Basis;
  /** Real clusters ran. */
  readonly isMeasured: boolean;
  /** All sizes in the tables, ascending. */
  readonly sizes: readonly number[];
  readonly answer: CapacityTable;
  /** Failed runs, the largest cluster and the highest rate, without full stops. */
  readonly conclusions: readonly string[];
  readonly caveats: readonly Caveat[];
  /** The command that gives what was declined. */
  readonly nextCommand: string | undefined;
  /** The details, under the heaviest load. */
  readonly tables: readonly CapacityTable[];
  readonly notes: ReturnType<typeof capacityNotes>;
  /** `25 of 25 runs valid` */
  readonly validity: string;
  readonly result: Result;
}

function sloText({ smallest, largest, basis, limits }: SloAnswer, estimates: Estimates): string {
  const evaluated = limits.filter(({ isEvaluated }) => isEvaluated).length;
  if (evaluated === 0) return 'no SLO can be evaluated';
  const slos = evaluated < limits.length ? `${evaluated} of ${limits.length} SLOs` : plural(evaluated, 'SLO');
  if (largest === null) return `no size is shown to meet ${slos}`;
  const from = smallest === estimates.capacity.sizes[0]?.members ? 'up to' : `${formatNumber(smallest ?? 0)} to`;
  return `${from} ${formatNumber(largest)} members meet ${slos} (${basis})`;
}

const highestText = ({ members, highestRatePerSecond: highest, isLowerBound }: RateAnswer): string =>
  highest === null
    ? `no rate passed with ${members} members`
    : `${members} members carry ${isLowerBound ? 'at least' : 'up to'} ${rateText(highest)}`;

/** Says what `--find rate` found. */
function headroomTexts({ rate, request: { ratePerSecond = 0 } }: Study, members: number): string[] {
  if (rate === undefined) return [];
  const { highestRatePerSecond: highest, limit, notDue } = rate;
  const factor =
    highest && highest !== ratePerSecond ? `, which is ${roundTo(2, highest / ratePerSecond)} times this load` : '';
  return [
    `${highestText(rate)}${factor}. At ${rateText(limit.ratePerSecond)}, ${limit.reason}`,
    ...(rate.members < members
      ? [`that limit is not extrapolated; to search with ${members} members, leave out --fit`]
      : []),
    ...(notDue.length > 0 ? [`these SLOs were not due in the steady state: ${listed(notDue)}`] : []),
  ];
}

/** A rate passes if it is at most the highest, and fails only if the service is known not to carry it. */
function rateStatus({ rate, request: { ratePerSecond = 0 } }: Study): SloAnswer['status'] | undefined {
  if (rate === undefined) return undefined;
  if (ratePerSecond <= (rate.highestRatePerSecond ?? 0)) return rate.isUntested ? 'unknown' : 'met';
  return rate.isLowerBound || ratePerSecond < rate.limit.ratePerSecond ? 'unknown' : 'missed';
}

export function summarizeCapacity(study: Study, answer?: SloAnswer): CapacitySummary {
  const { request, runs, rate, failed = [] } = study;
  const estimates = heaviest(study);
  const { capacity } = estimates;
  const members = request.asked.at(-1) ?? answer?.largest ?? estimates.largestRun;
  const sizes = valuesOf(
    [...capacity.sizes.map((size) => size.members), ...request.asked, answer?.largest ?? members],
    (size) => size,
  );
  const count = (wanted: string): number => runs.filter(({ verdict }) => verdict === wanted).length;
  const counts = { invalid: count('invalid'), unknown: count('unknown'), 'without a result': failed.length };
  const others = [
    ...Object.entries(counts).flatMap(([word, runs]) => (runs > 0 ? `${runs} ${word}` : [])),
    ...expectedPhrase(capacity.expectations),
  ];
  const validity = [`${count('valid')} of ${runs.length + failed.length} runs valid`, ...others].join(', ');
  const all = headlinesOf(estimates, members);
  const table = answerTable(study, request.asked.length > 0 ? request.asked : [members]);
  const headlines = table.labels === undefined ? all : mainHeadlines(all);
  const declines = headlines.flatMap(({ figure, name }) => {
    const estimate = estimates.at(members, figure);
    return estimate !== undefined && 'declined' in estimate ? { ...estimate, name } : [];
  });
  const declined = declines.map(({ name }) => name);
  const nextStep = nextStepOf(study, declines, members);
  // Without a mean there is no answer.
  const status = answer?.status ?? rateStatus(study) ?? (estimates.valueAt(members, MEAN.sent) ? 'met' : 'unknown');
  const excess = uplinkExcessOf(study, members);
  const unknown = excess !== undefined || counts.unknown + failed.length > 0 || status === 'unknown';
  const exitCode = exitCodeFor({ invalid: counts.invalid > 0, failed: status === 'missed', unknown });
  const verdicts = headlines.map(({ figure }) => verdictOn(request, estimates, { members, figure }));
  const warnings = verdicts.map((verdict) => verdict?.warning);
  const warning =
    verdicts.find((verdict) => verdict?.status === 'failed validation')?.warning ?? warnings.find(Boolean);
  const isPartly = warnings.some((each) => each !== warning);
  const isTooLarge = request.asked.length > 0 && status !== 'met' && (answer?.largest ?? members) < members;
  const found = answer
    ? sloText(answer, estimates) + (isTooLarge ? `, not ${formatNumber(members)}` : '')
    : rate && highestText(rate);
  const values = mainHeadlines(all).flatMap(({ figure, name }) =>
    declined.includes(name) ? [] : `${name} ${cellOf(estimates.at(members, figure))?.text}`,
  );
  const shown = { values: values.length, names: 2, name: 1, counts: 0 };
  const reasonAt = (detail: Detail): string =>
    [
      detail === 'counts' || others.length === 0 ? others.join(', ') : validity,
      excess && 'the uplink may not suffice',
      found ?? [pointText({ ...estimates.load, members }), ...values.slice(0, shown[detail])].join(', '),
      declined.length > 0 &&
        `${detail === 'counts' && declined.length > 1 ? plural(declined.length, 'estimate') : listed(declined)} ${DECLINED}`,
      detail !== 'counts' && (isPartly ? warning?.replace(' ', ' partly ') : warning),
    ]
      .filter(Boolean)
      .join('; ') + configPhrase(request.system?.caveats);
  const limiting =
    answer?.limits.filter(({ largest, isEvaluated }) => !isEvaluated || largest === answer.largest) ?? [];
  const gaps = [
    ...limiting.map(({ metric, threshold, reason }) => `SLO ${metric} ${threshold}: ${reason}`),
    ...[...Map.groupBy(declines, (each) => each.declined)].map(
      ([reason, some]) =>
        `${some.length === headlines.length ? 'all' : listed(some.map(({ name }) => name))} ${DECLINED}: ${reason}`,
    ),
    ...(nextStep ? [nextStep.text] : []),
  ];
  const isFitted = request.system !== undefined || answer !== undefined || sizes.some((size) => !estimates.isRun(size));
  return {
    members,
    sizes,
    validity,
    setup: describeCapacity(request),
    basis: estimates.isRun(members) ? estimates.basisAt(members) : 'extrapolated',
    isMeasured: estimates.runBasis === 'measured',
    answer: table,
    conclusions: [
      ...failuresOf(study),
      ...(answer ? [sloText(answer, estimates)] : []),
      ...headroomTexts(study, members),
      ...(excess ? [excess] : []),
      ...costPartsText(estimates, members),
      ...coverageOf(estimates, members),
      ...stateOf(study),
      ...(table.labels === undefined ? [] : omittedOf(estimates, members)),
    ],
    caveats: [...gaps.map((text) => ({ text, isWarning: true })), ...caveatsOf(study, headlines, members)],
    nextCommand: nextStep?.command,
    tables: [
      ...(answer ? [sloTable(request, estimates, answer)] : []),
      ...sizeTables(request, estimates, sizes),
      ...(isFitted ? holdOutTables(estimates, all) : []),
    ],
    notes: capacityNotes(request, estimates, sizes),
    result: withWarning(fitResult(wordOf(exitCode), exitCode, reasonAt), declined.length > 0),
  };
}
