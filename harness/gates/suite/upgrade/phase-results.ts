/** Gives each phase of a path its result, with the evidence. */
import { groupBy } from '../../../../impl/primitives/entries.ts';
import { PHASES, type Phase } from '../../../model/plans/upgrade-phases.ts';
import { kindKey, LOG_LEVELS, type LogMessage } from '../../../model/recorded/run-logs.ts';
import { FILES } from '../../../run/store/store.ts';
import { listed, names, plural } from '../../../util/format.ts';
import { type Judged, judge, type PathRuns } from './blame.ts';
import type { Failure, PathRun } from './path-run.ts';
import type { PlannedPath } from './plan-paths.ts';
import { type UpgradePolicy, whySkipped } from './policy.ts';
import type { PhaseResult, UpgradeResult } from './result.ts';

const MAX_QUOTES = 3;
const MAX_QUOTE_LENGTH = 200;
const MAX_FURTHER_FAILURES = 2;
/** The likeliest cause comes first. */
const SOURCES: readonly Failure['source'][] = ['crash', 'checkpoint', 'step', 'property'];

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
    ({ status }) => status === 'rare' || status === 'undecided',
  );
  const factsOf = (phase: Phase, run: number) => {
    const { checkpoints = 0, expected = 0, found = 0 } = runs.upgrade[run]?.phases.get(phase) ?? {};
    const reportOf = (arm: keyof PathRuns): string => `${runDirectory(path, arm, run + 1)}/${FILES.report}`;
    const reports = { upgrade: reportOf('upgrade'), control: reportOf('control') };
    return { path, phase, counts: { checkpoints, expected, found }, reports };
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
    const open = judged.find(({ status, failure }) => status === 'uncontrolled' && failure.phase === phase);
    const passed = runs.upgrade.findIndex((run) => hasTested(run, phase));
    const rare = unconfirmed.find(({ failure }) => failure.phase === phase);
    if (passed >= 0 && open === undefined) {
      const count = `${rare?.runs.length} of ${plural(runs.upgrade.length, 'upgrade')}`;
      const doubt = rare && { isFlaky: true, reason: `not confirmed, in only ${count}: ${rare.failure.text}` };
      return { ...factsOf(phase, rare?.runs[0] ?? passed), status: 'passed', ...doubt };
    }
    const untested = { path, phase, status: 'not tested' } as const;
    const began = runs.upgrade.findIndex((run) => run.phases.has(phase));
    if (began < 0) return { ...untested, reason: 'no run got that far' };
    const { phases: counts, unknown } = runs.upgrade[began] as PathRun;
    const lacksEvidence = open === undefined && counts.get(phase)?.isComplete;
    const reason = lacksEvidence ? `no checkpoint, and no evidence for ${listed(unknown)}` : 'the control fails too';
    return { ...factsOf(phase, began), ...untested, reason };
  });
  return { phases: results, pairs: runs.upgrade.length, notes: notesOf(judged) };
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
  const quotes = newMessages(failed, runs)
    .filter(({ quote: [line = ''] }) => !failure.evidence.some((shown) => shown.includes(line)))
    // The end of a crashed member's log is quoted anyway.
    .slice(0, failure.source === 'crash' ? 1 : MAX_QUOTES);
  return [
    `Found in ${failure.step}, in ${failed.length} of ${plural(length, 'upgrade')} and 0 of ${plural(length, 'control')}.`,
    ...more
      .filter((other) => other.failure.source !== 'step')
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
  const withStatus = (wanted: Judged['status']) => withoutEffects(judged.filter(({ status }) => status === wanted));
  // Few systems replay broadcasts.
  const shared = withStatus('shared').filter(({ failure }) => failure.form !== 'lost-broadcasts');
  const worst = shared.find(({ failure }) => failure.source === 'step' || failure.source === 'crash') ?? shared[0];
  return [
    ...(worst ? [`as with the old build alone: ${told(worst.failure)}`] : []),
    ...withStatus('uncontrolled')
      .slice(0, 1)
      .map(({ failure }) => `no control got this far: ${told(failure)}`),
  ];
}
