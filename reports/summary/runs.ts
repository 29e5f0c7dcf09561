/**
 * Builds the summary of several runs. Latency samples are pooled; a mean bandwidth is the median of the runs, and a
 * peak their maximum.
 */

import { formatReading } from '../../domain/facts/metrics/format-metric.ts';
import { networkHeading } from '../../domain/model/plans/describe-network.ts';
import { worstExit } from '../../domain/model/results/exit-code.ts';
import { describeExpectation, expectedPhrase } from '../../domain/model/results/expectation.ts';
import { byHarm, harmOfViolation, titleOf } from '../../domain/model/results/harm.ts';
import type { Bounds, Measurements } from '../../domain/model/results/measurements.ts';
import { configPhrase } from '../../domain/model/systems/omitted-keys.ts';
import { discardedLines } from '../../domain/slo/discarded-runs.ts';
import { exitCodeOfRuns } from '../../domain/slo/outcome.ts';
import { type RunTotals, sloKey } from '../../domain/slo/run-totals.ts';
import { anomalyLines, type Summary, uncountedLines } from '../../domain/slo/summary.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { plural } from '../../util/format.ts';
import { bandwidthRows } from './bandwidth.ts';
import { describeBuild } from './build.ts';
import { downMembersText } from './clients.ts';
import { countsAs, findingsOfRuns, reasonsOf } from './findings.ts';
import { contentionText, discardedPhrase, discardFindings, injectorText } from './host.ts';
import { latencyRows } from './latency.ts';
import { backlogFindings } from './load.ts';
import { missedPartitionInRuns, unjudgedInRuns } from './members.ts';
import type { Finding, Note, Result, RunsSummary, SloRow } from './model.ts';
import { amountsText, notes, outagesText } from './notes.ts';
import { ownExpectations, recurrenceFindings, recurrencePhrases } from './recurrence.ts';
import { resourcesText } from './resources.ts';
import { type Detail, excusedPhrase, fitResult, inBrackets, sloPhrases, withWarning, wordOf } from './result.ts';
import { sloRowOverRuns, worstBounds } from './slos.ts';
import { stepsSummary } from './steps.ts';
import { readValue } from './values.ts';

export interface RunsContext {
  /** What limits the meaning of the metrics. */
  readonly caveat?: string | undefined;
  /** The path of each run's report, or undefined if it has none. */
  readonly reports?: readonly (string | undefined)[];
  /** The outcome of a comparison with a baseline. */
  readonly comparison?:
    | {
        readonly exitCode: number;
        readonly text: string;
        brief(detail: Detail): string;
        readonly isSkipped?: true;
        readonly isUndecided?: boolean;
        /** How many runs of the baseline were discarded. */
        readonly discardedBefore?: number | undefined;
        /** By the name of an SLO: says that the baseline missed it too. */
        readonly missedBefore?: Readonly<Record<string, string>>;
        /** Its regressions. */
        readonly findings?: readonly Finding[];
      }
    | undefined;
  /** How many runs were requested, if they were interrupted. */
  readonly interruptedOf?: number | undefined;
}

export function summarizeRuns(summary: Summary, context: RunsContext = {}): RunsSummary {
  const { totals, subject } = summary;
  const runs = summary.runs.map(({ seed, verdict }, index) => ({
    number: index + 1,
    seed,
    verdict,
    report: context.reports?.[index],
  }));
  const count = (wanted: string): number => summary.runs.filter((run) => countsAs(run, wanted)).length;
  const verdicts = { valid: count('valid'), invalid: count('invalid'), unknown: count('unknown') };
  const slos = (summary.slos ?? []).map((slo) => {
    const reason =
      [slo.reason, context.comparison?.missedBefore?.[sloKey(slo)]].filter(Boolean).join('; ') || undefined;
    return sloRowOverRuns({ ...slo, reason }, totals?.slos[sloKey(slo)] ?? []);
  });
  const latency = (totals === undefined ? [] : latencyRows(totals, totals.protocols)).map((row) => ({
    ...row,
    runMedians: rangeText(totals, `${row.key}.p50`),
  }));
  const backlogs = summary.runs.flatMap(({ backlog }) => backlog ?? []);
  const saturated = backlogFindings(backlogs[0], ` in ${backlogs.length} of ${plural(runs.length, 'run')}`);
  const findings = findingsOfRuns(summary.runs, runs, slos, [
    ...saturated,
    ...discardFindings(summary),
    ...recurrenceFindings(summary, runs),
    ...(context.comparison?.findings ?? []),
  ]);
  const peaks = totals && withHighestPeaks(totals);
  return {
    setup: {
      subject: subject.protocols ?? '',
      conditions: conditionsOf(summary),
      version: subject.version,
      build: summary.build && describeBuild(summary.build),
    },
    steps: stepsSummary(summary.runs),
    runs,
    verdicts,
    discardedRuns: countDiscarded(summary, context),
    pooledRuns: totals?.runs ?? 0,
    properties: totals?.properties,
    latency,
    bandwidth: peaks === undefined ? [] : bandwidthRows(peaks, totals?.protocols ?? []),
    resources: totals && resourcesText(totals),
    slos,
    notes: [...notesOfRuns(summary, slos, findings), ...notes('setup', context.caveat)],
    findings,
    expectations: summary.expectations,
    next: [],
    result: resultOfRuns(summary, verdicts, slos, context),
  };
}

const countDiscarded = ({ discarded = [] }: Summary, { comparison }: RunsContext): number =>
  discarded.length + (comparison?.discardedBefore ?? 0);

/** Splits `7 members, 20 s, sim; partition; loss 10 %` into its parts. Steps have a table of their own. */
function conditionsOf({ ran, conditions }: Summary): string[] {
  const [cluster = '', ...faults] = ran.split('; ');
  return [...cluster.split(', '), ...networkHeading(conditions), ...(conditions.steps === undefined ? faults : [])];
}

/** Formats the range of a value over the runs: `1.15-1.57 s`, or `1.15 s to > 12 s` if it is censored in a run. */
function rangeText(totals: RunTotals | undefined, name: string): string | undefined {
  const [lowest, highest] = totals?.ranges[name] ?? [];
  if (lowest === undefined || highest === undefined) return undefined;
  if (highest[1] !== null) return formatReading(name, { low: lowest[0], high: highest[1] });
  const format = ([low, high]: Bounds) => formatReading(name, { low, high: high ?? Number.POSITIVE_INFINITY });
  return lowest[1] === null ? format(lowest) : `${format(lowest)} to ${format(highest)}`;
}

/** Returns the pooled metrics, with the highest run's value in place of the median for the chosen numbers. */
function atWorst(totals: RunTotals, isChosen: (key: string) => boolean): Measurements {
  const [metrics, metricBounds] = [{ ...totals.metrics }, { ...totals.metricBounds }];
  for (const [key, [, highest]] of Object.entries(totals.ranges)) {
    if (!(key in metrics && isChosen(key))) continue;
    metrics[key] = highest[1] ?? highest[0];
    metricBounds[key] = highest;
  }
  return { metrics, metricBounds };
}

/** An SLO's worst run may be one that is not pooled, and a page gives a number one value. */
function withSloValues(worst: Measurements, totals: RunTotals, slos: readonly SloRow[]): Measurements {
  const [metrics, metricBounds] = [{ ...worst.metrics }, { ...worst.metricBounds }];
  for (const { id, name } of slos) {
    const bounds = name in metrics ? worstBounds(totals.slos[id] ?? [], '<') : undefined;
    if (bounds === undefined) continue;
    metrics[name] = bounds[1] ?? bounds[0];
    metricBounds[name] = bounds;
  }
  return { metrics, metricBounds };
}

export const withHighestPeaks = (totals: RunTotals): Measurements => atWorst(totals, (key) => /(^|\/)peak_/.test(key));

function notesOfRuns(
  { runs, discarded, totals, pairing, expectations = [], gate }: Summary,
  slos: readonly SloRow[],
  findings: readonly Finding[],
): Note[] {
  const outages =
    totals &&
    outagesText(
      withSloValues(
        atWorst(totals, () => true),
        totals,
        slos,
      ),
    );
  const isLossFound = findings.some(({ harm, status }) => harm === 'data' && status === 'allowed');
  const lossTitles = runs.flatMap(({ loss }) => (loss === undefined ? [] : titleOf(loss)));
  const anomalies = anomalyLines(runs).filter(
    (line) => !(isLossFound && lossTitles.some((title) => line.startsWith(title))),
  );
  const name = 'false_deaths_per_member_hour';
  const rate = totals && (totals.ranges[name]?.[1][0] ?? 0) > 0 ? readValue(totals, name) : undefined;
  const unguaranteed = runs.filter(({ isUnpromised }) => isUnpromised).length;
  const unjudged = unjudgedInRuns(runs);
  const open = runs.every((run) => run.open !== undefined) ? runs[0]?.open : undefined;
  return [
    ...notes('expected', ...ownExpectations({ expectations, gate }).map((each) => describeExpectation(each))),
    ...notes('data-loss', !isLossFound && amountsText(runs), ...anomalies),
    ...notes('outage', outages && `in the worst run: ${outages}`),
    ...notes('clients', totals && downMembersText(totals)),
    ...notes(
      'membership',
      missedPartitionInRuns(runs),
      rate && `false positives per member: ${rate.text} (median; runs: ${rangeText(totals, name)})`,
    ),
    ...notes(
      'evidence',
      unguaranteed > 0 &&
        `only the default properties were checked in ${unguaranteed} of ${plural(runs.length, 'run')}, because the subject declares no claims`,
      unjudged && `not judged: ${unjudged}`,
      open && `the ${open.name} property was not checked in any run: ${open.reason}`,
      totals === undefined && 'this summary has no pooled samples: hearsay check computes them from the runs',
    ),
    ...notes(
      'host',
      gate?.cutOff !== undefined && `the time limit ended ${plural(gate.cutOff, 'further run')}`,
      contentionText(runs),
      injectorText(runs),
      ...discardedLines({ runs, discarded }),
      ...uncountedLines(runs, pairing && ' from pooled latency and bandwidth, but not from the comparison'),
    ),
    ...notes('setup', ...new Set(runs.flatMap(({ caveats = [] }) => caveats))),
  ];
}

function resultOfRuns(
  summary: Summary,
  verdicts: RunsSummary['verdicts'],
  slos: readonly SloRow[],
  { comparison, interruptedOf }: RunsContext,
): Result {
  const { runs } = summary;
  if (interruptedOf !== undefined) {
    const reason = `interrupted after ${runs.length} of ${plural(interruptedOf, 'run')}`;
    return fitResult(verdicts.invalid > 0 ? 'invalid' : 'unknown', EXIT.interrupted, () => reason);
  }
  const runsCode = exitCodeOfRuns(summary);
  const exitCode = worstExit([runsCode, comparison?.exitCode]);
  const counted = (wanted: 'invalid' | 'unknown', detail: Detail): string[] => {
    const found = runs
      .filter((run) => countsAs(run, wanted))
      .flatMap(reasonsOf)
      .filter(({ cause }) => cause === undefined)
      .map((each) => ({
        name: each.name,
        harm: harmOfViolation({ ...each, details: { isData: each.isData ?? false } }),
      }))
      .sort(byHarm);
    const text = `${verdicts[wanted]} of ${plural(runs.length, 'run')} ${wanted}`;
    return found.length === 0
      ? []
      : [
          `${text}${inBrackets(
            found.map(({ name }) => name),
            detail,
          )}`,
        ];
  };
  // The summary of a single run has its exit code, but no SLOs.
  const unlisted = slos.length === 0 && runsCode === EXIT.slo ? ['an SLO was missed'] : [];
  const excused = runs.reduce((sum, run) => sum + (run.excused ?? 0), 0);
  const unchecked = Math.max(0, ...runs.map((run) => run.unchecked ?? 0));
  const expected = [...recurrencePhrases(summary), ...expectedPhrase(ownExpectations(summary))];
  const config = configPhrase(runs.flatMap(({ caveats = [] }) => caveats));
  const discarded = discardedPhrase(countDiscarded(summary, { comparison }));
  const result = fitResult(wordOf(exitCode), exitCode, (detail) => {
    const gaps = [
      ...expected,
      ...(unchecked === 0 ? [] : [`${plural(unchecked, 'property', 'properties')} not checked`]),
      ...excusedPhrase(excused, detail),
    ];
    const valid = runsCode === EXIT.ok ? [`${verdicts.valid} of ${plural(runs.length, 'run')} valid`] : [];
    const ofRuns = [
      ...valid,
      ...counted('invalid', detail),
      ...counted('unknown', detail),
      ...unlisted,
      ...(runsCode === EXIT.unknown ? discardFindings(summary).map(({ text }) => text) : []),
      ...(runsCode === EXIT.unknown && summary.gate?.shortfall ? [summary.gate.shortfall] : []),
      ...(runsCode === EXIT.ok ? gaps : []),
    ];
    const compared = comparison === undefined ? [] : [detail === 'values' ? comparison.text : comparison.brief(detail)];
    // What passed is left out beside a failure, and where a possible harm needs the room.
    const isCrowded = detail === 'counts' && exitCode === EXIT.ok && comparison?.isUndecided;
    const phrases = isCrowded ? gaps : [...ofRuns, ...sloPhrases(slos, detail)];
    const own = (runsCode === EXIT.ok && exitCode !== EXIT.ok) || phrases.length === 0 ? [] : [phrases.join(', ')];
    const isComparedShown = exitCode === EXIT.ok || comparison?.exitCode !== EXIT.ok || comparison.isSkipped;
    return [...own, ...(isComparedShown ? compared : []), ...discarded].join('; ') + config;
  });
  return withWarning(
    result,
    comparison?.isSkipped === true ||
      config !== '' ||
      expected.length > 0 ||
      excused > 0 ||
      runs.some(({ open, backlog }) => (open ?? backlog) !== undefined),
  );
}
