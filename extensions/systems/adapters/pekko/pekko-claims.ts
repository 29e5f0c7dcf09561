/** Pekko Cluster's guarantees, their time bounds, and the settings that both depend on. */

import { concurrentAbsences, SEEDS } from '../../../../domain/model/claims/conditions.ts';
import { refutationFrom } from '../../../../domain/model/claims/refutation-claim.ts';
import { akkaSettings, longestSilenceMs } from '../../../../impl/akka/settings.ts';
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import {
  type Absence,
  type Bounds,
  type Claim,
  type Conditions,
  type Exemption,
  type RunEvidence,
  type SettingsSpec,
  settingsOf,
} from '../../../../impl/protocol.ts';
import { stopsCleanly } from '../shared/deployments.ts';
import { disruptive, disturbedSince, mayDisconnect, tcpBackoffMs } from '../shared/disruptions.ts';
import { maxUnavailable } from '../shared/max-unavailable.ts';

export type PekkoSettings = {
  readonly downing: 'off' | 'split-brain-resolver';
  readonly stableAfterMs: number;
  readonly acceptablePauseMs: number;
  readonly writes: 'majority' | 'local';
  readonly actorSystem: string;
  readonly uniqueActorSystem?: boolean;
};

const reference = "Pekko's reference.conf, pekko.cluster";

export const pekkoSettings: SettingsSpec<PekkoSettings> = {
  downing: {
    default: 'off',
    unit: 'name',
    doc:
      'Who downs unreachable members. off: only an operator. split-brain-resolver: the majority side downs the ' +
      'minority, whose members shut down.',
    source: `${reference}.downing-provider-class`,
    values: ['off', 'split-brain-resolver'],
  },
  stableAfterMs: {
    default: 20_000,
    quick: 5000,
    unit: 'ms',
    doc: 'The split brain resolver decides once membership has been stable for this long.',
    source: `${reference}.split-brain-resolver.stable-after`,
    min: 1000,
    max: 3_600_000,
  },
  acceptablePauseMs: {
    default: 3000,
    quick: 1000,
    unit: 'ms',
    doc: 'Tolerated heartbeat pause, in addition to the normal heartbeat interval.',
    source: `${reference}.failure-detector.acceptable-heartbeat-pause`,
    min: 100,
    max: 3_600_000,
  },
  writes: {
    default: 'majority',
    unit: 'name',
    doc: 'Write consistency of the replicated set: a write is acknowledged once a majority has it, or only the member that received it.',
    source: "Pekko's documentation: distributed data, consistency",
    values: ['majority', 'local'],
  },
  uniqueActorSystem: {
    default: true,
    unit: 'flag',
    doc: "A foreign member's actor system has another name.",
    source: 'hearsay',
  },
  actorSystem: {
    default: 'hearsay',
    unit: 'name',
    doc: 'Name of the actor system, which is part of every address. Set it to match a custom service (--binary).',
    source: 'hearsay',
  },
};

/**
 * Returns the longest silence before a member is marked unreachable, using the bound of our model of the same failure
 * detector.
 */
function maxSilenceMs({ acceptablePauseMs }: PekkoSettings): number {
  return longestSilenceMs({ ...settingsOf(akkaSettings, 'default'), acceptablePauseMs });
}

/** A member whose join failed retries after this time (retry-unsuccessful-join-after). */
const JOIN_RETRY_MS = 10_000;
/** Allowance for leader actions and gossip, which both run once a second. */
const LEADER_MS = 10_000;

export function pekkoBounds(settings: PekkoSettings, conditions: Conditions): Bounds {
  const detectionMs = maxSilenceMs(settings) + 2000 + 2 * conditions.schedulingMs;
  // Members use TCP connections that survive a partition. Retransmissions back off exponentially, so after the heal
  // they may stay silent for as long as the partition lasted.
  const reconnectMs = tcpBackoffMs(conditions);
  const downingMs = settings.downing === 'off' ? 0 : 2 * settings.stableAfterMs;
  // A restarted member is admitted only after its previous incarnation has been removed.
  const convergenceMs = Math.ceil(reconnectMs + detectionMs + downingMs + JOIN_RETRY_MS + LEADER_MS);
  return { detectionMs: Math.ceil(detectionMs), convergenceMs, refutationMs: convergenceMs, serviceMs: convergenceMs };
}

const DOCUMENTATION = "Pekko's documentation";

const DOWNING = `${DOCUMENTATION}: cluster membership service (unreachable members, downing)`;

/** Returns why the cluster may be stuck until an operator intervenes, or undefined if it recovers by itself. */
function whyOperatorNeeded({ downing }: PekkoSettings, conditions: Conditions): string | undefined {
  const { absences = [] } = conditions;
  // On SIGTERM a member leaves (coordinated shutdown), unless an unreachable member keeps the leader from acting.
  const leaves = (absence: Absence): boolean => stopsCleanly(absence, LEADER_MS);
  const areAllLeaves = absences.length > 0 && absences.every(leaves) && !mayDisconnect(conditions.effects);
  const { livesLost } = conditions;
  return downing === 'off' && livesLost.length > 0 && !areAllLeaves
    ? 'documented: without downing, a permanently failed member stays in the cluster and blocks joins until an operator removes it'
    : undefined;
}

/**
 * Returns the conditions with `away` (the sets of members that are down together) extended by the time to rejoin. A
 * restarted member counts as unavailable until it is admitted: before that it has no data and cannot admit others.
 */
function withRejoinTime(settings: PekkoSettings, conditions: Conditions): Conditions {
  const { absences = [] } = conditions;
  return { ...conditions, away: concurrentAbsences(absences, pekkoBounds(settings, conditions).convergenceMs) };
}

/** Returns why a restarted member may be unable to join until another one is back, or undefined if it can join. */
const whyJoinMayBlock = ({ downing }: PekkoSettings, { away: downSets = [] }: Conditions): string | undefined =>
  downing === 'off' && downSets.some((down) => down.length > 1)
    ? 'documented: without downing, no member can join while another is down, and a joining member rejects clients'
    : undefined;

/** Returns why the members may permanently split into two clusters, or undefined if they cannot. */
const whyClusterMaySplit = ({ n, away: downSets = [] }: Conditions): string | undefined =>
  downSets.some((down) => down.filter((index) => index < SEEDS).length === Math.min(SEEDS, n))
    ? 'documented: if all seeds stop simultaneously, they form a new cluster on restart instead of joining the others'
    : undefined;

/** Returns why a number may be lost even though it had been replicated. */
function whyReplicasMayBeLost(settings: PekkoSettings, conditions: Conditions): string | undefined {
  const { effects, n, away = [] } = withRejoinTime(settings, conditions);
  const kills = effects.some(({ process }) => process === 'kill');
  if (!kills && settings.downing === 'off') return undefined;
  // A restarted member receives the set only once it is admitted.
  const operatorReason = kills ? whyOperatorNeeded(settings, conditions) : undefined;
  if (operatorReason !== undefined) return operatorReason;
  return away.some((down) => 2 * down.length >= n)
    ? 'documented: the set is only in memory, and half or more of the members may be unavailable simultaneously'
    : undefined;
}

/** With local writes, exempts each member that went down within the convergence bound of a write to it. */
function unreplicatedWrites(settings: PekkoSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  if (settings.writes !== 'local') return [];
  const { convergenceMs = Infinity } = pekkoBounds(settings, conditions);
  const why = 'by design: a number stored on only one member is lost with that member';
  const [faults, writes] = [disruptive(run.faults()), run.writes()];
  return run.processes().flatMap(({ member, untilMs }) => {
    if (untilMs === Infinity) return [];
    const fromMs = disturbedSince(faults, untilMs, convergenceMs) - convergenceMs;
    const hasWrite = writes.some((one) => one.member === member && fromMs <= one.untilMs && one.fromMs <= untilMs);
    return hasWrite ? { why, members: [member], fromMs, untilMs } : [];
  });
}

const convergence = guaranteed<PekkoSettings>('convergence', {
  statement: 'After the heal, all members mark exactly the running members up and reachable, and store the same set.',
  source: `${DOCUMENTATION}: cluster membership service (convergence, failure detector)`,
  beyond: (settings, conditions) =>
    whyOperatorNeeded(settings, conditions) ?? whyClusterMaySplit(withRejoinTime(settings, conditions)),
});

export const pekkoClaims: readonly Claim<PekkoSettings>[] = [
  convergence,
  refutationFrom(convergence, {
    statement:
      'An unreachable member is marked reachable again once it responds. A downed one never returns, and shuts down.',
    source: DOWNING,
    // The observations of a crashed member stand until it is downed or back.
    bound: 'convergenceMs',
  }),
  guaranteed('cluster-isolation', {
    statement: 'A member enters a cluster only by joining it, and only if its actor system has the same name.',
    source: `${DOCUMENTATION}: cluster usage (joining)`,
  }),
  guaranteed('detection', {
    statement: 'Every member marks a crashed member unreachable, or removes it, in bounded time.',
    source: `${reference}.failure-detector`,
  }),
  guaranteed('ghosts', {
    statement: 'A member that the split brain resolver or an operator has downed is removed from every view.',
    source: DOWNING,
    beyond: (settings, conditions) =>
      settings.downing === 'off' &&
      conditions.effects.some(({ operatorStep }) => operatorStep) &&
      conditions.livesLost.length > 1
        ? 'documented: without downing, the leader removes no member while another is unreachable'
        : whyClusterMaySplit(withRejoinTime(settings, conditions)),
  }),
  guaranteed('accuracy', {
    statement: 'No running, connected member is marked unreachable, even with 10% packet loss.',
    source: `hearsay; ${DOWNING} gives no loss rate`,
  }),
  guaranteed('survival', {
    statement:
      'No running member that is connected to a majority is downed: a crash removes only the crashed member, and ' +
      'a partition only the minority. Indirectly connected members may be downed.',
    source: `${DOCUMENTATION}: split brain resolver, keep majority`,
    except: {
      said: /^SBR detected instability/,
      why: 'documented: if membership is unstable for 1.75 times stable-after, the resolver downs all members (down-all-when-unstable)',
    },
  }),
  guaranteed('service', {
    statement: 'Every running member that has joined accepts additions while a majority of members is up.',
    source: `${DOCUMENTATION}: distributed data (consistency, WriteMajority)`,
    beyond: (settings, conditions) => {
      const extended = withRejoinTime(settings, conditions);
      if (2 * maxUnavailable(extended) >= conditions.n)
        return 'half or more of the members may be unavailable simultaneously';
      return whyOperatorNeeded(settings, conditions) ?? whyJoinMayBlock(settings, extended);
    },
  }),
  guaranteed('lost-writes', {
    statement: 'All members end with every number that a client added, even after a partition.',
    source: `${DOCUMENTATION}: distributed data (consistency, durable storage)`,
    beyond: whyReplicasMayBeLost,
    exemptions: unreplicatedWrites,
  }),
  guaranteed('phantom-values', {
    statement: 'The set contains only numbers that clients added.',
    source: 'hearsay',
  }),
];
