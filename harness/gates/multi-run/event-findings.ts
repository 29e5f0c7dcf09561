/** What every format says about log messages, changes of leader and outliers. */

import { formatMetric } from '../../../domain/facts/metrics/format-metric.ts';
import { describeKind } from '../../../domain/model/recorded/run-logs.ts';
import { OUTLIER_FACTOR } from '../../../domain/slo/decision/metric-signals.ts';
import type { RateRise } from '../../../domain/slo/logs/compare-logs.ts';
import type { Change, Finding } from '../../../reports/summary/model.ts';
import { formatNumber, plural } from '../../../util/format.ts';
import type { ComparedLeader, ComparedMessage, ComparedOutlier, ComparedRate } from '../../library/types.ts';
import {
  type ComparedEvents,
  type LeaderRise,
  leaderTitle,
  MAX_LOG_CHANGES,
  type Outlier,
  outlierTitle,
} from './compare-events.ts';

interface Described {
  readonly title: string;
  readonly text: string;
  readonly evidence: readonly string[];
  readonly status: Change['status'];
  readonly isNotable: boolean;
}

const STATUSES = {
  regression: 'worse',
  undecided: 'unclear',
  listed: 'same',
  accepted: 'same',
  reworded: 'same',
} as const;

function runText({ runs }: ComparedEvents, [index = 0]: readonly number[]): string {
  return `run ${runs[index]?.number}, seed ${runs[index]?.seed}`;
}

type TitledChange = NonNullable<ComparedEvents['logs']>[number];

function frequencyText({ status, before, after, rise, flood }: TitledChange, { totals }: ComparedEvents): string {
  if (rise !== undefined) return `in ${rise.after.join(' of ')} recoveries (was ${rise.before.join(' of ')})`;
  if (flood !== undefined) return `${formatNumber(flood[1])} times a run (was ${formatNumber(flood[0])})`;
  const was = status === 'reworded' ? '' : ` (was ${before.length} of ${totals.before.runs})`;
  return `in ${after.length} of ${plural(totals.after.runs, 'run')}${was}`;
}

const shapeLines = (rise: RateRise | undefined): string[] =>
  rise?.shape === undefined ? [] : [`after: ${rise.shape}`];

function describeLeader(leader: LeaderRise): Described {
  const [title, { rise }] = [leaderTitle(leader), leader];
  return {
    title,
    text: `${title}: ${rise.after.join(' in ')} recoveries (was ${rise.before.join(' in ')})`,
    evidence: shapeLines(rise),
    status: leader.isRegression ? 'worse' : 'unclear',
    isNotable: true,
  };
}

function describeMessage(change: TitledChange, events: ComparedEvents): Described {
  const { title, status, after, example, oldTemplate, reason, isNotable, rise, flood, newCodes } = change;
  const hint = [
    `if it is harmless, add this to hearsay.yaml${events.isScenario ? '' : ', and compare with hearsay test --against'}:`,
    `| acceptLogs: { ${JSON.stringify(describeKind(change))}: "REASON" }`,
  ];
  return {
    title,
    text: newCodes && !flood ? title : `${title} ${frequencyText(change, events)}`,
    evidence: [
      ...shapeLines(rise),
      `${example.members[0]} logged in ${runText(events, after)}:`,
      ...example.quote.map((line) => `| ${line}`),
      ...(oldTemplate === undefined ? [] : ['in its place, the old build logged:', `| ${oldTemplate}`]),
      ...(reason === undefined ? [] : [`accepted in hearsay.yaml: ${reason}`]),
      ...(status === 'regression' ? hint : []),
    ],
    status: STATUSES[status],
    isNotable,
  };
}

function describeOutlier(outlier: Outlier, events: ComparedEvents): Described {
  const { figure, runs, isRegression } = outlier;
  const [before, after] = [outlier.before, outlier.after].map((value) => formatMetric(figure.name, value));
  return {
    title: outlierTitle(outlier),
    text: `${figure.doc} was over ${OUTLIER_FACTOR} times its median, in ${runs.length} of ${plural(events.runs.length, 'run')}`,
    evidence: [`${after} in ${runText(events, runs)}; the old build's worst was ${before}`],
    status: isRegression ? 'worse' : 'unclear',
    isNotable: true,
  };
}

/** Rare messages must not displace those that stand out. */
const shownLogs = ({ logs = [] }: ComparedEvents) =>
  logs.toSorted((a, b) => Number(b.isNotable) - Number(a.isNotable)).slice(0, MAX_LOG_CHANGES);

const describeAll = (events: ComparedEvents): Described[] => [
  ...shownLogs(events).map((change) => describeMessage(change, events)),
  ...events.leaders.map(describeLeader),
  ...events.outliers.map((outlier) => describeOutlier(outlier, events)),
];

function findingOf({ title, text, evidence, status }: Described, isAccepted = false): Finding {
  const common = { event: title, evidence, effects: [], runs: [] };
  if (status === 'unclear') return { ...common, harm: 'evidence', status: 'allowed', text: `undecided: ${text}` };
  if (status !== 'worse') return { ...common, harm: 'note', status: 'allowed', text };
  if (isAccepted) return { ...common, harm: 'slo', status: 'allowed', text: `accepted regression: ${text}` };
  return { ...common, harm: 'slo', status: 'missed', text: `regression: ${text}`, brief: [title, text] };
}

/** Returns those that belong on the first screen. */
export const eventFindings = (events: ComparedEvents, acceptsRegressions?: boolean): Finding[] =>
  describeAll(events).flatMap((each) => (each.isNotable ? findingOf(each, acceptsRegressions) : []));

/** Returns the others, which stand below the table of the comparison. */
export const minorFindings = (events: ComparedEvents): Finding[] =>
  describeAll(events).flatMap((each) => (each.isNotable ? [] : findingOf(each)));

export const eventChanges = (events: ComparedEvents, acceptsRegressions?: boolean): Change[] =>
  describeAll(events).map(({ title, text, evidence, status }) => ({
    name: title,
    status: status === 'worse' && acceptsRegressions ? 'accepted' : status,
    detail: text,
    evidence,
  }));

/** Names the first event that stands out, but is too rare for a regression. */
export const undecidedEvent = (events: ComparedEvents): string | undefined =>
  describeAll(events).find(({ status, isNotable }) => status === 'unclear' && isNotable)?.title;

/** Says what the comparison of the logs rests on. */
export function logNotes({ totals: { before, after }, logs }: ComparedEvents): string[] {
  if (logs === undefined) return [];
  const both = (key: 'lines' | 'omitted', noun: string): string =>
    `${plural(before[key], noun)} before and ${formatNumber(after[key])} after`;
  const shown = logs.length > MAX_LOG_CHANGES ? `, of which ${MAX_LOG_CHANGES} are shown` : '';
  const isPartial = before.omitted + after.omitted > 0;
  return [
    `logs: ${both('lines', 'line')}, with ${plural(logs.length, logs.some(({ before }) => before.length > 0) ? 'new or changed kind' : 'new kind')} of warning or error${shown}`,
    ...(isPartial ? [`logs: ${both('omitted', 'message')} were not compared, because they are of too many kinds`] : []),
  ];
}

const rateJson = ({ shape, before, after }: RateRise): ComparedRate => ({ ...(shape && { shape }), before, after });

/** For JSON and the library. */
export function eventsJson(events: ComparedEvents | undefined): {
  logs?: ComparedMessage[];
  leaders?: ComparedLeader[];
  outliers?: ComparedOutlier[];
} {
  if (events === undefined) return {};
  const numbersOf = (indexes: readonly number[]) => indexes.flatMap((index) => events.runs[index]?.number ?? []);
  const logs = events.logs?.map((change) => ({
    level: change.level,
    template: describeKind(change),
    status: change.status,
    runs: numbersOf(change.after),
    runsBefore: change.before.length,
    quote: change.example.quote,
    ...(change.rise && { rate: rateJson(change.rise) }),
    ...(change.flood && { messagesPerRun: change.flood }),
    ...(change.newCodes && { newCodes: change.newCodes }),
  }));
  const leaders = events.leaders.map(
    ({ role, event, rise, isRegression }): ComparedLeader => ({
      role,
      event,
      status: isRegression ? 'regression' : 'undecided',
      rate: rateJson(rise),
    }),
  );
  const outliers = events.outliers.map(({ figure, runs, before, after, isRegression }) => ({
    metric: figure.name,
    status: isRegression ? ('regression' as const) : ('undecided' as const),
    runs: numbersOf(runs),
    before,
    after,
  }));
  return { ...(logs && { logs }), ...(leaders.length > 0 && { leaders }), ...(outliers.length > 0 && { outliers }) };
}
