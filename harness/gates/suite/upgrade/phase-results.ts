/** Gives each phase of a path its result, with the evidence. */
import { groupBy } from '../../../../impl/primitives/entries.ts';
import { PHASES, type Phase } from '../../../model/plans/upgrade-phases.ts';
import { kindKey, LOG_LEVELS, type LogMessage } from '../../../model/recorded/run-logs.ts';
import { FILES } from '../../../run/store/store.ts';
import { listed, names, plural } from '../../../util/format.ts';
import { CONFIRMING_PAIRS, fractionsOf, isFatal, type Judged, judge, type PathRuns } from './blame.ts';
import type { Failure, PathRun } from './path-run.ts';
import type { PlannedPath } from './plan-paths.ts';
import { type UpgradePolicy, whySkipped } from './policy.ts';
import type { PhaseResult, UpgradeResult } from './result.ts';

const MAX_QUOTES = 3;
const MAX_QUOTE_LENGTH = 200;
const MAX_FURTHER_FAILURES = 2;
/** The likeliest cause comes first. */
const SOURCES: readonly Failure['source'][] = ['crash', 'checkpoint', 'step', 'property'];

export const CONTROL_FAILS = 'the control fails too';

export const runDirectory = (path: string, arm: keyof PathRuns, run: number): string => `${path}/${arm}/run-${run}`;

export const isIntended = (policy: UpgradePolicy, { phase }: Pick<Failure, 'phase'>): boolean =>
  phase !== undefined && policy.break?.phases.includes(phase) === true;

const truncated = (line: string): string =>
  line.length > MAX_QUOTE_LENGTH ? `${line.slice(0, MAX_QUOTE_LENGTH)}…` : line;

const told = ({ phase, text }: Failure): string => `${phase ? PHASES[phase].when : 'before the upgrade'}, ${text}`;

export function resultOfPath(
  { name: path, phases }: Omit<PlannedPath, 'arms'>,
  runs: PathRuns,
  policy: UpgradePolicy,
): UpgradeResult {
  const judged = judge(runs);
  const own = withoutEffects(
    judged.filter(({ status, failure }) => status === 'blamed' || (status !== 'shared' && isIntended(policy, failure))),
  );
  const unconfirmed = withoutEffects(judged.filter(({ status }) => status !== 'shared')).filter(
    ({ status }) => status === 'rare',
  );
  const factsOf = (phase: Phase, run: number) => {
    const countsOf = (arm: keyof PathRuns) => {
      const { checkpoints = 0, expected = 0, found = 0 } = runs[arm][run]?.phases.get(phase) ?? {};
      return { checkpoints, expected, found };
    };
    const reportOf = (arm: keyof PathRuns): string => `${runDirectory(path, arm, run + 1)}/${FILES.report}`;
    const reports = { upgrade: reportOf('upgrade'), control: reportOf('control') };
    return { path, phase, counts: countsOf('upgrade'), controlCounts: countsOf('control'), reports };
  };
  const results = phases.map((phase): PhaseResult => {
    const skipped = whySkipped(policy, phase);
    if (skipped !== undefined) return { path, phase, status: 'skipped', reason: `the policy is ${skipped}` };
    const [first, ...more] = own
      .filter(({ failure }) => failure.phase === phase)
      .sort((a, b) => SOURCES.indexOf(a.failure.source) - SOURCES.indexOf(b.failure.source));
    if (first !== undefined) {
      const isExcused = isIntended(policy, { phase });
      return {
        ...factsOf(phase, first.runs[0] ?? 0),
        status: isExcused ? 'excused' : 'failed',
        reason: told(first.failure),
        evidence: isExcused
          ? [`This is the intended break from ${policy.break?.from}: ${policy.break?.reason}`]
          : evidenceOf(first, more, runs),
      };
    }
    const passed = runs.upgrade.findIndex((run) => hasTested(run, phase));
    const earlier = phases.slice(0, phases.indexOf(phase));
    const isAfterBreak = own.some(
      ({ failure }) => isIntended(policy, failure) && earlier.some((one) => one === failure.phase),
    );
    // A break excuses only the phases that it names, and not those that it keeps from being tested.
    const unexcused = isAfterBreak && !isIntended(policy, { phase }) && { isOpen: true };
    const doubt = whyInDoubt(judged, phase, runs, isAfterBreak);
    if (passed >= 0 && doubt === undefined) {
      const rare = unconfirmed.find(({ failure }) => failure.phase === phase);
      const count = `${rare?.runs.length} of ${plural(runs.upgrade.length, 'upgrade')}`;
      const flaky = rare && { isFlaky: true, reason: `not confirmed, in only ${count}: ${rare.failure.text}` };
      return { ...factsOf(phase, rare?.runs[0] ?? passed), status: 'passed', ...flaky };
    }
    const began = runs.upgrade.findIndex((run) => run.phases.has(phase));
    if (began < 0) return { path, phase, status: 'not tested', reason: 'no run got that far', ...unexcused };
    const { phases: counts, unknown } = runs.upgrade[began] as PathRun;
    const reason = counts.get(phase)?.isComplete
      ? `no checkpoint, and no evidence for ${listed(unknown)}`
      : CONTROL_FAILS;
    return { ...factsOf(phase, began), status: 'not tested', reason, ...doubt, ...(doubt && unexcused) };
  });
  return { phases: results, pairs: runs.upgrade.length, notes: notesOf(judged) };
}

/** Says why a phase without a blamed failure does not pass. */
function whyInDoubt(judged: readonly Judged[], phase: Phase, { control }: PathRuns, isAfterBreak: boolean) {
  const open = withoutEffects(judged.filter(({ status }) => status !== 'shared')).filter(
    ({ status, failure }) => failure.phase === phase && (status === 'uncontrolled' || status === 'undecided'),
  );
  const first = open.find(({ failure }) => isFatal(failure)) ?? open[0];
  if (first?.status === 'undecided') return { reason: `undecided: ${first.failure.text}` };
  if (first !== undefined) {
    const cause = control.flatMap(({ failures }) => failures).find(isFatal);
    return {
      reason: `${first.failure.text}, but no control got that far${cause ? `: ${cause.text}` : ''}`,
      isOpen: isFatal(first.failure) && first.runs.length >= CONFIRMING_PAIRS,
    };
  }
  // A checker keeps one witness, so it cannot show that a violation ended with the excused phase.
  const lasting = judged.find(({ status, failure }) => status !== 'shared' && failure.source === 'property');
  return isAfterBreak && lasting ? { reason: `perhaps due to the intended break, ${lasting.failure.text}` } : undefined;
}

function hasTested({ phases, unknown }: PathRun, phase: Phase): boolean {
  const counts = phases.get(phase);
  return counts?.isComplete === true && (counts.checkpoints > 0 || unknown.length === 0);
}

/** The final reads miss a key that an earlier phase has lost. That is not a failure of the last phase. */
const withoutEffects = (all: readonly Judged[]): Judged[] =>
  all.filter(
    ({ failure: { source, position } }) =>
      source !== 'property' ||
      !all.some(({ failure }) => failure.source !== 'property' && failure.position <= position),
  );

function evidenceOf({ failure, runs: failed }: Judged, more: readonly Judged[], runs: PathRuns): string[] {
  const { length } = runs.upgrade;
  const fractions = fractionsOf(failure, runs.control);
  const controls = fractions.some(Boolean)
    ? '; no control lost as much'
    : ` and 0 of ${plural(fractions.length, 'control')}`;
  const quotes = newMessages(failed, runs)
    .filter(({ quote: [line = ''] }) => !failure.evidence.some((shown) => shown.includes(line)))
    // The end of a crashed member's log is quoted anyway.
    .slice(0, failure.source === 'crash' ? 1 : MAX_QUOTES);
  return [
    `Found in ${failure.step}, in ${failed.length} of ${plural(length, 'upgrade')}${controls}.`,
    ...more
      .filter((other) => other.failure.source !== 'step' && other.failure.text !== failure.text)
      .slice(0, MAX_FURTHER_FAILURES)
      .map((other) => `Also, ${other.failure.text}.`),
    ...failure.evidence,
    ...(quotes.length > 0 ? ['No control logged:'] : []),
    ...quotes.map(({ members, quote }) => `| ${names(members)}: ${truncated(quote[0] ?? '')}`),
  ];
}

/** Returns the kinds of message that no control has. Those of most failed runs come first, and then the most severe. */
function newMessages(failed: readonly number[], { upgrade, control }: PathRuns): LogMessage[] {
  const known = new Set(control.flatMap(({ logs }) => logs?.messages.map(kindKey) ?? []));
  const all = failed.flatMap((run) => upgrade[run]?.logs?.messages ?? []).filter((one) => !known.has(kindKey(one)));
  const bySeverity = all.sort((a, b) => LOG_LEVELS.indexOf(a.level) - LOG_LEVELS.indexOf(b.level));
  return [...groupBy(bySeverity, kindKey).values()].sort((a, b) => b.length - a.length).flatMap(([one]) => one ?? []);
}

function notesOf(judged: readonly Judged[]): string[] {
  const shared = withoutEffects(judged.filter(({ status }) => status === 'shared')).map(({ failure }) => failure);
  // Few systems replay broadcasts.
  const worst = shared.find(isFatal) ?? shared.find(({ form }) => form !== 'lost-broadcasts');
  return worst ? [`as with the old build alone: ${told(worst)}`] : [];
}
