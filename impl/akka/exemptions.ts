/** When downing, or the lack of it, took a run outside the fault model of this Akka model. */
import { maySilenceFor } from '../primitives/effects.ts';
import type { Conditions, Exemption, RunEvidence } from '../protocol.ts';
import { formationMs } from './bounds.ts';
import type { AkkaSettings } from './settings.ts';

/**
 * Exempts the members that are held up by one that stayed unreachable. The leader then removes nobody, so no new
 * incarnation can join. Only an observer retracts its own records, so those that it had marked unreachable stay so.
 */
function blockedMembers(run: RunEvidence): Exemption[] {
  const processes = run.processes();
  const suspicions = run.suspicions();
  const [joined = [], ...others] = run.groups();
  const running = [...joined, ...others.flat()];
  const unreachable = new Set(
    suspicions.flatMap(({ subject, status, untilMs }) => (status === 'suspect' && untilMs >= run.endMs ? subject : [])),
  );
  // A member that stopped while it was leaving is reported as left, although it is unreachable too.
  const gone = [...new Set([...unreachable, ...run.ghosts()])].filter((name) => !running.includes(name));
  if (gone.length === 0) return [];
  const why = `downing is off and ${gone.join(', ')} stayed unreachable, so no member, former incarnation or reachability record is removed`;
  const heldUp = processes
    .filter(({ member, renewedAtMs }) => joined.length < 2 || !joined.includes(member) || renewedAtMs.length > 0)
    .map(({ member, untilMs, leftAtMs = untilMs, renewedAtMs }) => ({
      why,
      members: [member],
      fromMs: Math.min(leftAtMs, ...renewedAtMs),
    }));
  const marked = suspicions
    .filter(({ observer, subject }) => gone.includes(observer) && unreachable.has(subject))
    .map(({ subject, fromMs }) => ({ why, members: [subject], fromMs }));
  return [...heldUp, ...marked].filter(({ fromMs }) => fromMs < Infinity);
}

/** Whether these faults can make a running member unreachable. */
export const maySeparate = (settings: AkkaSettings, effects: Conditions['effects']): boolean =>
  effects.some(({ disturbsSeeds }) => disturbsSeeds) ||
  maySilenceFor({ effects }, settings.acceptablePauseMs, settings.heartbeatIntervalMs);

/**
 * Whether a member is lost permanently before bootstrap is sure to be complete. Each temporary outage extends the
 * bootstrap.
 */
function losesMemberInBootstrap(settings: AkkaSettings, conditions: Conditions): boolean {
  const { absences = [], stayDown = [], longestLinkFaultMs = 0 } = conditions;
  if (stayDown.length === 0) return false;
  // The absence of a member that never restarts lasts until the end of the run.
  const endMs = Math.max(...absences.map(({ untilMs }) => untilMs));
  const formingMs = formationMs(settings, conditions);
  let formedMs = formingMs + longestLinkFaultMs;
  for (const { atMs, untilMs } of [...absences].sort((a, b) => a.atMs - b.atMs)) {
    if (atMs >= formedMs) return false;
    if (untilMs === endMs) return true;
    formedMs = Math.max(formedMs, untilMs + formingMs);
  }
  return false;
}

/** Whether the plan's losses may leave no majority. During bootstrap, few members count towards it. */
export const mayLoseMajority = (settings: AkkaSettings, conditions: Conditions): boolean =>
  2 * conditions.livesLost.length >= conditions.n || losesMemberInBootstrap(settings, conditions);

/** Returns when keep-majority downed running members, after faults that can make them unreachable or a minority. */
function downings(
  settings: AkkaSettings,
  conditions: Conditions,
  run: RunEvidence,
): { member: string; atMs: number }[] {
  const faults = run.faults();
  const mayBeMinority = mayLoseMajority(settings, conditions);
  const hasCause = (timeMs: number): boolean => {
    const begun = faults.filter(({ atMs }) => atMs <= timeMs);
    return (mayBeMinority && begun.length > 0) || maySeparate(settings, begun);
  };
  const byOthers = run
    .suspicions()
    .flatMap(({ subject, deadAtMs, wasUp }) =>
      wasUp && deadAtMs !== undefined ? { member: subject, atMs: deadAtMs } : [],
    );
  const bySelf = run.processes().flatMap(({ member, renewedAtMs }) => renewedAtMs.map((atMs) => ({ member, atMs })));
  return [...byOthers, ...bySelf].filter(({ atMs }) => hasCause(atMs)).sort((a, b) => a.atMs - b.atMs);
}

/** Exempts all members if no majority outlived the downings. Sides that downed each other remain two clusters. */
function lostMajority(settings: AkkaSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  const { n } = conditions;
  const downed = downings(settings, conditions, run);
  const ended = run.processes().filter(({ untilMs }) => untilMs < Infinity);
  const lost = new Set([...downed, ...ended].map(({ member }) => member));
  if (downed[0] === undefined || 2 * lost.size < n) return [];
  const why = `keep-majority downed running members, and ${lost.size} of ${n} members were downed or stopped, so no majority remained`;
  return [{ why, fromMs: downed[0].atMs }];
}

/** Exempts all members if the first one, which alone forms a cluster, is gone and has left none behind. */
function lostFounder({ roster = [] }: Conditions, run: RunEvidence): Exemption[] {
  const fromMs = run.processes().findLast(({ member }) => member === roster[0])?.untilMs ?? Infinity;
  if (fromMs === Infinity || run.groups().some(({ length }) => length > 1)) return [];
  return [{ why: `only ${roster[0]} forms a cluster, and it was lost with none left to join`, fromMs }];
}

export function convergenceExemptions(settings: AkkaSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  const byDowning = settings.downing === 'off' ? blockedMembers(run) : lostMajority(settings, conditions, run);
  return [...lostFounder(conditions, run), ...byDowning];
}

/** A downed member starts over with an empty view, so it never marks dead those that it knew before. */
export function detectionExemptions(settings: AkkaSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  const why = 'keep-majority downed running members, which then forget their views';
  const downed = downings(settings, conditions, run).map(({ member, atMs }) => ({
    why,
    members: [member],
    fromMs: atMs,
  }));
  return [...lostMajority(settings, conditions, run), ...downed];
}
