/** The guarantees of this Akka model, and their fault models. */
import { guaranteed } from '../primitives/common-claims.ts';
import { driftOutOfModelReason } from '../primitives/timer-drift.ts';
import { allButOne, allButTwo } from '../primitives/tolerance.ts';
import type { Claim, Conditions, Tolerance } from '../protocol.ts';
import { formationMs } from './bounds.ts';
import type { AkkaSettings } from './settings.ts';

/** Faults that can make a live member unreachable. */
const SEPARATING_FAULTS = [
  'partition',
  'loss',
  'delay',
  'reorder',
  'corrupt',
  'bandwidth',
  'pause',
  'slow',
  'cpu',
  'disk-full',
  'timer-drift',
  'discovery',
];

function timingOutOfModelReason(settings: AkkaSettings, conditions: Conditions): string | undefined {
  const drift = driftOutOfModelReason(conditions);
  if (drift !== undefined) return drift;
  const roundTripMs = 2 * (conditions.linkLatencyMs + conditions.schedulingMs);
  if (roundTripMs < settings.acceptablePauseMs) return undefined;
  return (
    `a healthy round trip may take ${roundTripMs} ms, and only ${settings.acceptablePauseMs} ms of silence are tolerated: ` +
    'live members would stay unreachable'
  );
}

/** Returns why the plan is outside the fault model, if it is. Which lost lives are tolerated depends on the downing strategy. */
function outOfModelReason(settings: AkkaSettings, conditions: Conditions): string | undefined {
  const timingReason = timingOutOfModelReason(settings, conditions);
  if (timingReason !== undefined) return timingReason;
  const lost = conditions.livesLost.length;
  if (settings.downing === 'off') {
    if (lost === 0) return undefined;
    return (
      'members are lost and downing is off: an unreachable member stays in the cluster and prevents convergence, and with it the ' +
      'removal of former incarnations'
    );
  }
  const separating = conditions.kinds.filter((kind) => SEPARATING_FAULTS.includes(kind));
  if (separating.length > 0) {
    return (
      `keep-majority downs live members when ${separating.join(', ')} makes them unreachable, and unless all ` +
      'see the same split, sides that downed each other remain two clusters'
    );
  }
  if (2 * lost >= conditions.n) return 'keep-majority needs a majority; without one, all members are downed';
  return losesMemberInBootstrap(settings, conditions)
    ? 'a member is lost permanently during bootstrap: keep-majority counts only members that are up, and only the first member ' +
        'of the plan forms a cluster'
    : undefined;
}

/** Whether a member is lost permanently before bootstrap is sure to be complete. Each temporary outage extends the bootstrap. */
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

export const akkaClaims: readonly Claim<AkkaSettings>[] = [
  guaranteed('convergence', {
    statement:
      'After the heal, all members have the same state: the same members with the same lifecycle status, and all ' +
      'running members reachable, including previously unreachable ones, on both sides of a partition. If ' +
      'members are lost, this holds only with keep-majority, which guarantees nothing once faults separate live members, or if a member ' +
      'is lost during bootstrap.',
    source: 'Akka 2.6 Cluster Membership Service: gossip, convergence',
    beyond: outOfModelReason,
    staysBeyond: true,
  }),
  guaranteed('detection', {
    statement:
      'With keep-majority, a crashed member is downed, or replaced by a later incarnation, at every ' +
      'member. Without downing there is no guarantee: the member stays in the cluster as unreachable.',
    source: 'Akka 2.6 split brain resolver',
    beyond: (settings, conditions) =>
      settings.downing === 'off'
        ? 'downing is off, so a crashed member is never marked dead'
        : outOfModelReason(settings, conditions),
    staysBeyond: true,
  }),
  guaranteed('reinstatement', {
    statement:
      'A live member that was unreachable becomes reachable in bounded time after the links are healed. If it was ' +
      'downed meanwhile, it returns as its next incarnation; no earlier incarnation ever returns.',
    source: 'Akka 2.6 Cluster: reachability, failure detector',
    beyond: outOfModelReason,
    staysBeyond: true,
  }),
  guaranteed('membership-legality', {
    statement:
      'Every member makes only legal lifecycle transitions, and learns only of changes composed of legal transitions; ' +
      'removed members never return; members come up, exit and are removed only upon convergence.',
    source: 'Akka 2.6 Member.allowedTransitions; Cluster Membership Service, membership life cycle',
  }),
];

export const akkaGhosts: Claim<AkkaSettings> = guaranteed('ghosts', {
  statement: 'With keep-majority, members that crashed or left, and old incarnations, are removed from every view.',
  source: 'Akka 2.6 Cluster Membership Service, membership life cycle',
  beyond: outOfModelReason,
  staysBeyond: true,
});

export const akkaTolerates: readonly Tolerance<AkkaSettings>[] = [
  {
    behaviours: ['withhold', 'replay', 'flood', 'flap'],
    byzantineMembers: allButOne,
    properties: ['membership-legality'],
    statement: 'any number may be silent, replay old messages or flood, as the network can',
  },
  {
    behaviours: ['replay'],
    byzantineMembers: allButTwo,
    properties: ['convergence', 'detection', 'reinstatement'],
    statement:
      'all but two may replay old messages: those of other senders are ignored, and old gossip changes nothing',
  },
];
