/** Gives each phase of a path its result, with the evidence. */
import { PHASES, type Phase } from '../../../../domain/model/plans/upgrade-phases.ts';
import { kindKey, LOG_LEVELS, type LogMessage } from '../../../../domain/model/recorded/run-logs.ts';
import { RUNS } from '../../../../domain/slo/decision/levels.ts';
import { listed, names, plural } from '../../../../util/format.ts';
import { FILES } from '../../../run/store/store.ts';
import { type Judged, judge } from './blame.ts';
import { type Failure, isAboutMetric, isFatal, type PathRun, type PathRuns } from './failure.ts';
import type { PlannedPath } from './plan-paths.ts';
import { type UpgradePolicy, whySkipped } from './policy.ts';
import type { PhaseResult, UpgradeResult } from './result.ts';
import { medianBandwidth, uncheckedNotes } from './while-mixed.ts';

const MAX_QUOTES = 3;
const MAX_QUOTE_LENGTH = 200;
const MAX_FURTHER_FAILURES = 2;
/** The likeliest cause comes first. */
const SOURCES: readonly Failure['source'][] = ['crash', 'checkpoint', 'step', 'property', 'slo', 'bandwidth'];

export const CONTROL_FAILS = 'the control fails too';

export const runDirectory = (path: string, arm: keyof PathRuns, run: number): string => `${path}/${arm}/run-${run}`;

export const isIntended = (policy: UpgradePolicy, { phase }: Pick<Failure, 'phase'>): boolean =>
  phase !== undefined && policy.break?.phases.includes(phase) === true;

/** `--allow-regression` accepts more bandwidth, but no missed SLO. */
export const isExcused = (policy: UpgradePolicy, failure: Failure, allowRegression = false): boolean =>
  isIntended(policy, failure) || (allowRegression && failure.source === 'bandwidth');

const truncated = (line: string): string =>
  line.length > MAX_QUOTE_LENGTH ? `${line.slice(0, MAX_QUOTE_LENGTH)}…` : line;

const told = ({ phase, text }: Failure): string => `${phase ? PHASES[phase].when : 'before the upgrade'}, ${text}`;

export function resultOfPath(
  { name: path, phases }: Omit<PlannedPath, 'arms'>,
  runs: PathRuns,
  policy: UpgradePolicy,
  { failsOnFlaky, allowRegression }: { readonly failsOnFlaky: boolean; readonly allowRegression?: boolean | undefined },
): UpgradeResult {
  const all = judge(runs, failsOnFlaky);
  const accepted = all.filter(({ status, failure }) => status !== 'known' && isExcused({}, failure, allowRegression));
  const judged = all.filter((one) => !accepted.includes(one));
  const unshared = judged.filter(({ status }) => status !== 'known');
  const own = withoutEffects(unshared.filter((one) => one.status === 'regression' || isIntended(policy, one.failure)));
  const unconfirmed = withoutEffects(unshared).filter(
    ({ status, failure }) => status === 'flaky' && !failure.mustRecur,
  );
  const mixedPhase = runs.upgrade.find(({ mixed }) => mixed)?.mixed?.place.phase;
  const bandwidth = { upgrade: medianBandwidth(runs.upgrade), control: medianBandwidth(runs.control) };
  const factsOf = (phase: Phase, run: number) => {
    const sideOf = (arm: keyof PathRuns) => {
      const index = Math.min(run, runs[arm].length - 1);
      const { checkpoints = 0, expected = 0, found = 0 } = runs[arm][index]?.phases.get(phase) ?? {};
      const report = `${runDirectory(path, arm, index + 1)}/${FILES.report}`;
      return { counts: { checkpoints, expected, found }, report };
    };
    const [{ counts, report }, control] = [sideOf('upgrade'), runs.control.length > 0 ? sideOf('control') : undefined];
    const reports = { upgrade: report, ...(control && { control: control.report }) };
    return { path, phase, counts, controlCounts: control?.counts, reports, ...(phase === mixedPhase && { bandwidth }) };
  };
  const results = phases.map((phase): PhaseResult => {
    const skipped = whySkipped(policy, phase);
    if (skipped !== undefined) return { path, phase, status: 'skipped', reason: `the policy is ${skipped}` };
    const [first, ...more] = own
      .filter(({ failure }) => failure.phase === phase)
      .sort((a, b) => SOURCES.indexOf(a.failure.source) - SOURCES.indexOf(b.failure.source));
    if (first !== undefined) {
      const isBreak = isIntended(policy, { phase });
      return {
        ...factsOf(phase, first.runs[0] ?? 0),
        status: isBreak ? 'excused' : 'failed',
        reason: told(first.failure),
        ...(isAboutMetric(first.failure) && { isAboutMetric: true }),
        evidence: isBreak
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
    const doubt = whyInDoubt(unshared, phase, runs, isAfterBreak);
    if (passed >= 0 && doubt === undefined) {
      const rare = unconfirmed.find(({ failure }) => failure.phase === phase);
      const count = `${rare?.runs.length} of ${plural(runs.upgrade.length, 'upgrade')}`;
      const flaky = rare && { isFlaky: true, reason: `not confirmed, in only ${count}: ${rare.failure.text}` };
      return { ...factsOf(phase, rare?.runs[0] ?? passed), status: 'passed', ...flaky };
    }
    const began = runs.upgrade.findIndex((run) => !run.isInterrupted && run.phases.has(phase));
    // Another path's pass says nothing about one that there was no time for.
    const open = runs.upgrade.every(({ isInterrupted }) => isInterrupted) ? { isOpen: true } : unexcused;
    if (began < 0) return { path, phase, status: 'not tested', reason: 'no run got that far', ...open };
    const { phases: counts, unknown } = runs.upgrade[began] as PathRun;
    const reason = counts.get(phase)?.isComplete
      ? `no checkpoint, and no evidence for ${listed(unknown)}`
      : CONTROL_FAILS;
    return { ...factsOf(phase, began), status: 'not tested', reason, ...doubt, ...(doubt && unexcused) };
  });
  const gaps = uncheckedNotes(runs);
  const notes = [
    ...accepted.map(({ failure }) => `accepted by --allow-regression: ${told(failure)}`),
    ...notesOf(judged, runs.upgrade.length),
    ...gaps,
  ];
  return { phases: results, pairs: runs.upgrade.length, notes, gaps };
}

/** Says why a phase without a regression does not pass. */
function whyInDoubt(unshared: readonly Judged[], phase: Phase, { control }: PathRuns, isAfterBreak: boolean) {
  const open = withoutEffects(unshared).filter(
    ({ status, failure }) => failure.phase === phase && status === 'undecided',
  );
  const undecided = open.find(({ priority }) => priority !== undefined);
  if (undecided !== undefined) return { reason: `too few runs to decide: ${undecided.failure.text}`, isOpen: true };
  const first = open.find(({ failure }) => isFatal(failure)) ?? open[0];
  if (first !== undefined) {
    const cause = control.flatMap(({ failures }) => failures).find(isFatal);
    return {
      reason: `${first.failure.text}, but no control got that far${cause ? `: ${cause.text}` : ''}`,
      isOpen: (isFatal(first.failure) || first.failure.source === 'slo') && first.runs.length >= RUNS.toDismiss,
    };
  }
  // A checker keeps one witness, so it cannot show that a violation ended with the excused phase.
  const lasting = unshared.find(({ failure }) => failure.source === 'property');
  return isAfterBreak && lasting ? { reason: `perhaps due to the intended break, ${lasting.failure.text}` } : undefined;
}

function hasTested({ phases, unknown, isInterrupted }: PathRun, phase: Phase): boolean {
  const counts = phases.get(phase);
  return !isInterrupted && counts?.isComplete === true && (counts.checkpoints > 0 || unknown.length === 0);
}

/** The final reads miss a key that an earlier phase has lost. That is not a failure of the last phase. */
const withoutEffects = (all: readonly Judged[]): Judged[] =>
  all.filter(
    ({ failure: { source, position } }) =>
      source !== 'property' ||
      !all.some(
        ({ failure }) => failure.source !== 'property' && !isAboutMetric(failure) && failure.position <= position,
      ),
  );

function evidenceOf(first: Judged, more: readonly Judged[], runs: PathRuns): string[] {
  const { failure, runs: failed, controls: fractions, isExcess } = first;
  const count = `${fractions.filter(Boolean).length} of ${plural(fractions.length, 'control')}`;
  const controls = isExcess ? '; no control lost as much' : ` and ${count}`;
  const quotes = newMessages(failed, runs)
    .filter(({ quote: [line = ''] }) => !failure.evidence.some((shown) => shown.includes(line)))
    // The end of a crashed member's log is quoted anyway.
    .slice(0, failure.source === 'crash' ? 1 : MAX_QUOTES);
  return [
    `Found ${isAboutMetric(failure) ? 'after' : 'in'} ${failure.step}, in ${failed.length} of ${plural(runs.upgrade.length, 'upgrade')}${controls}.`,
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
  return [...Map.groupBy(bySeverity, kindKey).values()]
    .sort((a, b) => b.length - a.length)
    .flatMap(([one]) => one ?? []);
}

function notesOf(judged: readonly Judged[], upgrades: number): string[] {
  const known = withoutEffects(judged.filter(({ status }) => status === 'known')).map(({ failure }) => failure);
  // Few systems replay broadcasts.
  const worst = known.find(isFatal) ?? known.find((one) => one.form !== 'lost-broadcasts' && !isAboutMetric(one));
  return [
    ...[worst ?? [], known.filter(isAboutMetric)].flat().map((one) => `as with the old build alone: ${told(one)}`),
    ...judged
      .filter(({ status, failure }) => status === 'flaky' && failure.mustRecur)
      .map(({ failure, runs }) => `in only ${runs.length} of ${plural(upgrades, 'upgrade')}: ${told(failure)}`),
  ];
}
