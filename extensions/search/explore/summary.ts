/** Formats the progress and results of a simulated search. */

import type { Plan } from '../../../domain/model/plan.ts';
import { noViolationText } from '../../../domain/model/results/expectation.ts';
import { sampledKindOf } from '../../../domain/slo/fault-kinds.ts';
import { buildFlagsFor, formatCommand } from '../../../harness/app/execution/artifacts.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { caveatLines, declaredCaveats } from '../../../harness/app/text/caveat-lines.ts';
import {
  expectationLines,
  PLAIN_TERMINAL,
  resultLine,
  timeLeft,
  wrapped,
} from '../../../harness/app/text/terminal-text.ts';
import { hostFailure } from '../../../nemesis/host-failure.ts';
import { joinSections, table } from '../../../reports/terminal/layout.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { formatNumber, plural } from '../../../util/format.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { coverable, coverableBy } from '../coverage.ts';
import { type ExploreFile, exploreExitCode } from '../explore-file.ts';
import { samplesHostFailures } from '../generate/host-failures.ts';
import type { TrialSpace } from '../generate/trial-space.ts';
import { PLANNED_TYPES } from '../generate/weighted-faults.ts';
import { type FailureGroup, type SearchTally, trialCount } from '../tally.ts';
import { missedClaims } from '../tested-claims.ts';
import { claimsTable, untestedNote } from './claims-table.ts';
import { codeCoverageTable } from './code-coverage.ts';
import { searchedBuildLines } from './searched-builds.ts';
import { isConfirmable, runCommand, type ShrunkFailure, systemFlagsFor } from './systems/shrunk-failures.ts';

/**
 * Formats the progress line: `1,240/10,000 trials 103/s 2 invalid faults 14/15 pairs 80/105 sometimes 9/12`. The last
 * three are coverage: of fault types, of overlapping pairs of them, and of conditions in protocol code that should
 * sometimes occur.
 */
export function formatTrialProgress(
  tally: SearchTally,
  { total, budgetMs }: { readonly total: number | undefined; readonly budgetMs: number | undefined },
  elapsedMs: number,
  space: TrialSpace,
  protocols: ProtocolSet,
) {
  const { kinds, overlaps, sometimes } = coverageOf(tally, space, protocols);
  const done = trialCount(tally);
  const perSecond = elapsedMs > 0 ? (done / elapsedMs) * 1000 : 0;
  return [
    total === undefined ? plural(done, 'trial') : `${formatNumber(done)}/${formatNumber(total)} trials`,
    perSecond < 10 ? `${Math.round(perSecond * 60)}/min` : `${Math.round(perSecond)}/s`,
    ...(budgetMs === undefined ? [] : [timeLeft(budgetMs - elapsedMs)]),
    `${formatNumber(tally.invalid)} invalid`,
    `faults ${kinds.covered}/${kinds.of}`,
    `pairs ${overlaps.covered}/${overlaps.of}`,
    ...(space.system === undefined ? [`sometimes ${sometimes.covered}/${sometimes.of}`] : []),
  ].join('  ');
}

interface CoverageCount {
  readonly covered: number;
  readonly of: number;
  readonly uncovered: readonly string[];
}

function coverageOf(tally: SearchTally, space: TrialSpace, protocols: ProtocolSet) {
  const searched = space.protocols.flatMap((name) => protocols.byName.get(name) ?? []);
  const mayDeploy = space.deploys === true || space.faults !== undefined;
  const hostFailures = samplesHostFailures(space, searched) ? [hostFailure.type] : [];
  const possible =
    space.system === undefined ? [...coverable(searched, mayDeploy).kinds, ...hostFailures] : PLANNED_TYPES;
  const allowed = possible.filter((kind) => space.excludedFaults?.includes(kind) !== true);
  const targets = coverableBy(allowed, space.system === undefined ? searched : []);
  const countCovered = (keys: readonly string[], hits: Readonly<Record<string, number>>): CoverageCount => {
    const uncovered = keys.filter((key) => hits[key] === undefined);
    return { covered: keys.length - uncovered.length, of: keys.length, uncovered };
  };
  return {
    kinds: countCovered(targets.kinds, tally.coverage.kinds),
    overlaps: countCovered(targets.overlaps, tally.coverage.overlaps),
    sometimes: countCovered(targets.sometimes, tally.coverage.sometimes),
  };
}

const MAX_LISTED = 12;

/**
 * Formats the final summary. `planPath` returns where a failure's plan was written, or undefined if it was not.
 * `tally.unclear` has the reasons for unknown verdicts, and `brokenBeyond` counts violations outside the fault model.
 */
export function searchSummary(
  file: ExploreFile,
  planPath: (group: FailureGroup) => string | undefined,
  protocols: ProtocolSet,
  exitCode = exploreExitCode(file.tally),
  shrunk: ReadonlyMap<FailureGroup, ShrunkFailure> = new Map(),
): string {
  const { tally } = file;
  const { system } = file.space;
  const { kinds, overlaps, sometimes } = coverageOf(tally, file.space, protocols);
  const failures = tally.groups.map((group) => {
    const { plan = group.plan, path = planPath(group), lines = [], isMinimal = false } = shrunk.get(group) ?? {};
    const description = [...describeGroup(group), ...lines];
    if (path === undefined) return description;
    if (system !== undefined && isMinimal) return [...description, `  ${runCommand(plan, path, system, 'sim')}`];
    const subject = system === undefined ? '' : `${systemFlagsFor(plan, system, 'sim')} `;
    const flags = `${subject}--property ${group.property}${witnessFlag(group, tally.groups)}${buildFlagsFor(plan, file.space)}`;
    return [...description, `  ${formatCommand(`shrink ${shellQuote(path)} ${flags}`, protocols)}`];
  });
  const confirmations = tally.groups.flatMap((group) => {
    const { plan = group.plan, path = planPath(group) } = shrunk.get(group) ?? {};
    return system === undefined || path === undefined || !isConfirmable(plan)
      ? []
      : [`  ${runCommand(plan, path, system)}`];
  });
  const coverage = [
    coverageRow('fault types', kinds),
    coverageRow('pairs of concurrent faults', overlaps),
    ...(system === undefined ? [coverageRow('"sometimes" assertions', sometimes)] : []),
  ];
  return joinSections([
    searchedBuildLines(file.builds),
    trialTable(file),
    claimsTable(tally.claims),
    table('Coverage', ['covered', 'total'], coverage, PLAIN_TERMINAL),
    codeCoverageTable(tally.code),
    expectationLines(tally.expectations),
    unknownLines(tally),
    ...failures,
    caveatLines(file.caveats ?? declaredCaveats(file.space.protocols, protocols)),
    [
      ...stopNotes(file),
      ...(tally.invalid === 0 ? untestedNote(tally.claims) : []),
      ...(confirmations.length === 0 ? [] : ['confirm on real processes:', ...confirmations]),
      resultLine(exitCode, `${resultText(tally, exitCode)}; seed ${file.seed},`),
    ],
  ]);
}

function trialTable({ tally, shards }: ExploreFile): string[] {
  const counts = {
    valid: tally.valid,
    invalid: tally.invalid,
    unknown: tally.unknown,
    ...(tally.counted !== null && { 'counted: an effective fault and a verdict': tally.counted }),
    'violations outside the fault model (not defects)': tally.brokenBeyond,
    'discarded: no fault had an effect': tally.idle,
    'discarded: no plan could be generated': tally.impossible,
    ...(tally.undecidable && { 'discarded: the plan left too few members to check': tally.undecidable }),
  };
  const rows = Object.entries(counts).map(([title, count]) => ({ title, cells: [formatNumber(count)] }));
  const isSharded = shards.length !== 1 || shards[0]?.of !== 1;
  const shardList = shards.map((shard) => `${shard.index}/${shard.of}`).join(', ');
  return [...table('Trials', ['n'], rows, PLAIN_TERMINAL), ...(isSharded ? wrapped('  shards ', shardList) : [])];
}

function coverageRow(title: string, { covered, of: total, uncovered }: CoverageCount) {
  const more = uncovered.length > MAX_LISTED ? ` and ${uncovered.length - MAX_LISTED} more` : '';
  const details = uncovered.length === 0 ? [] : [`not covered: ${uncovered.slice(0, MAX_LISTED).join(', ')}${more}`];
  return { title, cells: [String(covered), String(total)], details };
}

function stopNotes({ complete, all, tally, budgetMs }: ExploreFile): string[] {
  if (complete) return [];
  const isFound = tally.groups.length > 0 && !all;
  if (isFound) return ['stopped at the first failure; --keep-going continues'];
  return [`the search stopped before ${budgetMs === undefined ? 'all trials were done' : 'its time was over'}`];
}

export function resultText({ tried, invalid, unknown, claims, expectations }: SearchTally, exitCode: number): string {
  const trials = plural(tried, 'trial');
  if (invalid > 0) return `${formatNumber(invalid)} of ${trials} violated a property`;
  if (unknown > 0) return `${formatNumber(unknown)} of ${trials} had no verdict`;
  if (exitCode !== EXIT.unknown) return `${noViolationText(expectations)} in ${trials}`;
  return `no trial tested ${missedClaims(claims)[0] ?? 'a fault'}`;
}

/** Returns a `--witness` flag if the property was violated in several ways, so that shrinking targets the right one. */
function witnessFlag(group: FailureGroup, groups: readonly FailureGroup[]): string {
  const label = /^[A-Z][A-Za-z ]{2,30}:/.exec(group.summary)?.[0];
  const isOneOfSeveral = groups.filter(({ property }) => property === group.property).length > 1;
  return label !== undefined && isOneOfSeveral ? ` --witness ${shellQuote(label)}` : '';
}

function describeGroup(group: FailureGroup): string[] {
  const channel = group.channel === null ? '' : ` (${group.channel})`;
  const first = `first in trial ${group.trial} (seed ${group.seed})`;
  return [
    ...wrapped('✗ ', `${group.property}${channel}: violated in ${plural(group.count, 'trial')}, ${first}`),
    ...wrapped('  ', group.summary.split('\n')[0] ?? ''),
    ...(group.forms === undefined ? [] : wrapped('  ', `unexpected form: ${group.forms.join(', ')}`)),
    ...wrapped('  ', `faults in trial ${group.trial}: ${faultKindsText(group.plan)}`, 4),
  ];
}

/** Names the kinds of fault as `--faults` does, in the order in which they begin. */
function faultKindsText({ faults }: Plan): string {
  return [...new Set(faults.toSorted((a, b) => a.atMs - b.atMs).map(sampledKindOf))].join(', ') || 'none';
}

/** Returns one entry for each unknown trial whose reasons were kept, and the number of the others. */
function unknownLines({ unclear, unknown }: SearchTally): string[] {
  const reasons = new Map<number, string[]>();
  for (const { trial, text } of unclear) reasons.getOrInsertComputed(trial, () => []).push(text);
  const lines = [...reasons].flatMap(([trial, texts]) => wrapped('? ', `trial ${trial}: ${texts.join('; ')}`));
  const more = unknown - reasons.size;
  return more > 0 ? [...lines, `? and ${plural(more, 'more trial')}`] : lines;
}
