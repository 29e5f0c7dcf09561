/** The guarantees of this Akka model, and their fault models. */
import { guaranteed } from '../primitives/common-claims.ts';
import { driftOutOfModelReason } from '../primitives/timer-drift.ts';
import { allButOne, allButTwo } from '../primitives/tolerance.ts';
import type { Claim, Conditions, Tolerance } from '../protocol.ts';
import { convergenceExemptions, detectionExemptions, mayLoseMajority, maySeparate } from './exemptions.ts';
import type { AkkaSettings } from './settings.ts';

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

export const akkaClaims: readonly Claim<AkkaSettings>[] = [
  guaranteed('convergence', {
    statement:
      'After the heal, all members have the same state: the same members with the same lifecycle status, and all ' +
      'running members reachable, including previously unreachable ones, on both sides of a partition. Without ' +
      'downing, an unreachable member holds up those that leave or restart. With keep-majority, a majority must never be downed. ' +
      'Only the first member forms a cluster.',
    source: 'Akka 2.6 Cluster Membership Service: gossip, convergence',
    beyond: timingOutOfModelReason,
    exemptions: convergenceExemptions,
  }),
  guaranteed('detection', {
    statement:
      'With keep-majority, a crashed member is downed, or replaced by a later incarnation, at every ' +
      'member. Without downing there is no guarantee: the member stays in the cluster as unreachable.',
    source: 'Akka 2.6 split brain resolver',
    beyond: (settings, conditions) =>
      settings.downing === 'off'
        ? 'downing is off, so a crashed member is never marked dead'
        : timingOutOfModelReason(settings, conditions),
    staysBeyond: true,
    exemptions: detectionExemptions,
  }),
  guaranteed('reinstatement', {
    statement:
      'A live member that was unreachable becomes reachable in bounded time after the links are healed. If it was ' +
      'downed meanwhile, it returns as its next incarnation; no earlier incarnation ever returns.',
    source: 'Akka 2.6 Cluster: reachability, failure detector',
    beyond: timingOutOfModelReason,
    exemptions: convergenceExemptions,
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
  // This also decides whether a run waits for removals, so it goes by the plan.
  beyond(settings, conditions) {
    if (settings.downing === 'off' && conditions.livesLost.length > 0)
      return 'downing is off, so a member that is lost may stay in the cluster';
    if (settings.downing !== 'off' && maySeparate(settings, conditions.effects))
      return 'running members may become unreachable, and sides that down each other remain two clusters';
    return mayLoseMajority(settings, conditions)
      ? 'keep-majority needs a majority of the members that are up; without one, all are downed'
      : timingOutOfModelReason(settings, conditions);
  },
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
