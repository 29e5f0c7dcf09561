/** Formats the results of a search on a real system. */

import { missingEvidence } from '../../../../domain/model/results/evidence.ts';
import { exitCodeFor } from '../../../../domain/model/results/exit-code.ts';
import { noViolationText } from '../../../../domain/model/results/expectation.ts';
import { formatCommand } from '../../../../harness/app/execution/artifacts.ts';
import type { SystemSubject } from '../../../../harness/app/subjects/subject.ts';
import {
  expectationLines,
  PLAIN_TERMINAL,
  resultLine,
  timeLeft,
  wrapped,
} from '../../../../harness/app/text/terminal-text.ts';
import type { Profile } from '../../../../harness/plan/plan-request.ts';
import { operator } from '../../../../nemesis/operator.ts';
import { describePlan } from '../../../../reports/space-time/diagram.ts';
import { joinSections, table } from '../../../../reports/terminal/layout.ts';
import { formatDuration, plural } from '../../../../util/format.ts';
import { shellQuote } from '../../../../util/shell-quote.ts';
import type { KnownFailure } from '../../../systems/known-failures/known-failures.ts';
import { similarFailureLines } from '../../../systems/known-failures/match-known-failure.ts';
import { SAMPLED_KINDS } from '../../generate/weighted-faults.ts';
import type { Rate } from '../../systems/rates.ts';
import type { SearchFinding, SearchRecord } from '../../systems/search-record.ts';
import { FINDING_FILES, findingDirectory } from './search-files.ts';

/**
 * Formats the progress line: `12 plans 1 invalid 2 min left detection: reproducing: 1 of 2
 * runs`. `broken` counts plans with a violation, and `void` those discarded because the host was overloaded.
 */
export function formatSearchProgress(record: SearchRecord, leftMs: number, step?: string): string {
  const parts = [
    plural(planCount(record), 'plan'),
    `${record.broken} invalid`,
    record.void === 0 ? '' : `${record.void} discarded (host overloaded)`,
    timeLeft(leftMs),
    step ?? '',
  ];
  return parts.filter((part) => part !== '').join('  ');
}

const planCount = ({ held: passed, broken: violated, unknown }: SearchRecord): number => passed + violated + unknown;

export interface SearchSummaryContext {
  readonly directory: string;
  readonly chosen: Pick<SystemSubject, 'flags' | 'only'>;
  readonly cluster: string;
  readonly knownFailures: readonly KnownFailure[];
  /** The fault types that the search could generate. Undefined means all. */
  readonly kinds: readonly string[] | undefined;
  /** The timeout profile of the generated plans. */
  readonly profile: Profile;
}

export function searchExitCode({ finds, held: passed }: SearchRecord): number {
  return exitCodeFor({ invalid: finds.length > 0, unknown: passed === 0 });
}

/** Formats the summary of a search: fault coverage, findings (`finds`; state `sure` means confirmed) and the result. */
export function systemSearchSummary(
  record: SearchRecord,
  context: SearchSummaryContext,
  exitCode = searchExitCode(record),
): string {
  const confirmed = record.finds.filter((finding) => finding.state === 'sure' || isReproducedWithoutControl(finding));
  const missing = missingEvidence('noViolation', record);
  const noneConfirmed =
    record.finds.length === 0 ? (missing ?? noViolationText(record.expectations)) : 'no confirmed failure';
  const found = confirmed.length === 0 ? noneConfirmed : plural(confirmed.length, 'distinct failure');
  const effort = `${plural(planCount(record), 'plan')} in ${timeText(record.elapsedMs)}`;
  return joinSections([
    coverageLines(record, context),
    expectationLines(record.expectations),
    ...record.finds.map((finding, index) => findingLines(finding, index, context)),
    confirmed.length === 0 && missing === undefined ? noFindingsContext(context) : [],
    [
      `resume: the same command with --out ${shellQuote(context.directory)}`,
      resultLine(exitCode, `${found}; ${effort},`),
    ],
  ]);
}

/** Puts a search without findings in context by reporting how many plans it took to find a known failure. */
function noFindingsContext({ knownFailures, chosen: system, profile }: SearchSummaryContext): string[] {
  const [measured] = knownFailures
    .flatMap(({ title, found }) => (found === undefined ? [] : [{ title, ...found }]))
    .sort((a, b) => a.plans - b.plans);
  const { name } = system.only;
  if (measured === undefined) {
    return wrapped(
      '',
      `This is weak evidence: the number of plans needed to find a known failure of ${name} is unknown.`,
    );
  }
  const { title, plans, seed } = measured;
  const profileNote =
    profile === 'default' ? ' This search used production timeouts, which make some failures rarer.' : '';
  const comparison = `For comparison, a search with short timeouts needed ${plural(plans, 'plan')} to find a known failure (${title}).`;
  return [
    ...wrapped('', comparison + profileNote),
    `To repeat that search: ${formatCommand(`explore --system ${name} --seed ${seed}`)}`,
  ];
}

/**
 * Describes whether the failure also occurs with the system's default timeouts. State `once` means that it did not
 * reproduce.
 */
export function defaultsText({ atDefaults, state }: SearchFinding, profile: Profile): string | undefined {
  if (profile === 'default' || state === 'once') return undefined;
  if (atDefaults === undefined) return 'Not tested with production timeouts.';
  const { rate } = atDefaults;
  return rate.broken > 0
    ? `With production timeouts: reproduced in ${formatRate(rate)}.`
    : `With production timeouts: not reproduced in ${plural(rate.runs, 'run')}.`;
}

const timeText = (ms: number): string =>
  ms < 120_000 ? formatDuration(ms) : plural(Math.round(ms / 60_000), 'minute');

const formatRate = ({ broken: violated, runs }: Rate): string => `${violated} of ${plural(runs, 'run')}`;

/**
 * Returns whether a failure was reproduced but the search ended before its control run, which omits a fault.
 * `rate.broken` counts failing runs.
 */
const isReproducedWithoutControl = ({ state, rate, hasRepeated }: SearchFinding): boolean =>
  state === 'new' && (hasRepeated === true || rate.broken > 1);

/** Describes the failure's reproduction rate, with and without the responsible fault. */
export function rateText(finding: SearchFinding): string {
  const { state, rate, control } = finding;
  if (state === 'once') return `Seen once, and not reproduced in ${plural(rate.runs, 'run')} of the same plan.`;
  if (isReproducedWithoutControl(finding))
    return `Reproduced${rate.broken > 1 ? ` in ${formatRate(rate)}` : ''}. The search ended before the fault-free control run.`;
  if (control === undefined) return 'The search ended before its failure rate was measured.';
  const without = control.without === undefined ? 'any fault' : `the fault ${control.without}`;
  return `Reproduced in ${formatRate(rate)}, and in ${formatRate(control.rate)} without ${without}.`;
}

/** Describes a plan's faults, one per line. */
export const faultLines = ({ plan }: Pick<SearchFinding, 'plan'>): string[] =>
  describePlan({ ...plan, operations: [] }).slice(1, -2);

export const rerunCommand = (path: string, { chosen: system, cluster }: SearchSummaryContext): string =>
  formatCommand(`nemesis --plan ${shellQuote(path)} --cluster ${cluster} ${system.flags.map(shellQuote).join(' ')}`);

function findingLines(finding: SearchFinding, index: number, context: SearchSummaryContext): string[] {
  const dir = findingDirectory(context.directory, finding, index);
  return [
    ...wrapped(`${index + 1}. `, `${finding.property}: ${finding.seen.summary}`),
    ...[
      `${rateText(finding)} First seen in plan ${finding.drawn}.`,
      defaultsText(finding, context.profile) ?? [],
      faultLines(finding),
      similarFailureLines(finding, context.knownFailures),
    ]
      .flat()
      .flatMap((text) => wrapped('   ', text)),
    ...(finding.seen.runDir === null ? [] : [`   report: ${finding.seen.runDir}/report.html`]),
    `   bug report: ${dir}/${FINDING_FILES.text}`,
    `   replay: ${rerunCommand(`${dir}/${FINDING_FILES.plan}`, context)}`,
  ];
}

/** Lists the fault types that were and were not tried, and the inconclusive plans. */
function coverageLines(record: SearchRecord, context: SearchSummaryContext): string[] {
  const { coverage, void: discarded, unknown, unclear: unknownReasons } = record;
  const hasOperators = context.chosen.only.operatorSteps !== undefined;
  const wanted = context.kinds ?? SAMPLED_KINDS.filter((kind) => hasOperators || kind !== operator.type);
  const tried = wanted.filter((kind) => coverage.kinds[kind] !== undefined);
  const untried = wanted.filter((kind) => coverage.kinds[kind] === undefined);
  const pairs = Object.keys(coverage.overlaps).length;
  const rows = tried.map((kind) => ({ title: kind, cells: [String(coverage.kinds[kind])] }));
  const notes = [
    tried.length === 0 ? 'Only fault-free plans were tested.' : `${plural(pairs, 'pair')} of concurrent faults.`,
    ...(untried.length === 0 ? [] : [`Not tested: ${untried.join(', ')}.`]),
    ...(unknown === 0 ? [] : [`Verdict unknown in ${plural(unknown, 'plan')}: ${unknownReasons[0] ?? ''}`]),
    ...(discarded === 0 ? [] : [`Discarded: ${plural(discarded, 'plan')} (host overloaded).`]),
  ];
  return [
    ...(rows.length === 0 ? ['Faults'] : table('Faults', ['plans'], rows, PLAIN_TERMINAL)),
    ...notes.flatMap((note) => wrapped('  ', note)),
  ];
}
