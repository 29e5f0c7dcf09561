import { guaranteed, MONOTONIC_VERSIONS, NO_PHANTOM_VALUES } from '../primitives/common-claims.ts';
import { slowTimerMs } from '../primitives/timer-drift.ts';
import { allButOne, allButTwo, MAPS_IGNORE_REPEATS, whereSigned } from '../primitives/tolerance.ts';
import type { Bounds, Claim, Conditions, Exemption, RunEvidence, Tolerance } from '../protocol.ts';
import { disseminationRounds, overlayProblem } from '../theory/overlay.ts';
import type { AntiEntropySettings } from './settings.ts';

const DEMERS = 'Demers et al. 1987, section 1.3';

/** Probability that a run exceeds a bound. */
const FAILURE_PROBABILITY = 1e-9;
/**
 * Sequential messages in the longest exchange: four hash tree probes, a digest, a key request, the entries, and two to
 * open streams.
 */
const EXCHANGE_HOPS = 9;

/**
 * Exempts the time from which a tombstone could have expired: by its age, or by the errors of its writer's and its
 * holder's clocks.
 */
function expiredTombstones({ tombstoneTtlMs }: AntiEntropySettings, _: Conditions, run: RunEvidence): Exemption[] {
  const first =
    tombstoneTtlMs === 0 ? undefined : run.writes().find(({ isDelete, outcome }) => isDelete && outcome !== 'fail');
  if (first === undefined) return [];
  const expiryMs = first.fromMs + tombstoneTtlMs;
  let fromMs = expiryMs;
  let errorMs = 0;
  for (const { atMs, wallErrorMs = 0 } of run.faults()) {
    errorMs += 2 * wallErrorMs;
    fromMs = Math.min(fromMs, Math.max(atMs, first.fromMs, expiryMs - errorMs));
  }
  const why = 'tombstones were old enough to be dropped, so a stale member may resurrect a deleted value';
  return fromMs < run.endMs ? [{ why, fromMs }] : [];
}

const TAMPERING = ['forge', 'corrupt'];

/** Members whose entries are rejected relay nothing, so for dissemination they count as down. */
function withoutTamperers(conditions: Conditions): Conditions {
  const { behaviours, byzantine, livesLost, stayDown = livesLost } = conditions;
  if (behaviours?.get('anti-entropy')?.some((behaviour) => TAMPERING.includes(behaviour)) !== true) return conditions;
  const withByzantine = (members: readonly string[]): string[] => [...new Set([...members, ...byzantine])];
  return { ...conditions, livesLost: withByzantine(livesLost), stayDown: withByzantine(stayDown) };
}

export const antiEntropyClaims: readonly Claim<AntiEntropySettings>[] = [
  guaranteed('convergence', {
    statement:
      'After the heal, the maps of all running members converge, after any loss, partition, delay or duplication, under any clocks.',
    source: DEMERS,
    beyond: (_settings, conditions) => overlayProblem(withoutTamperers(conditions)),
  }),
  guaranteed('lost-writes', {
    statement:
      'The final map has every acknowledged write, or a later one of its key, ordered by hybrid time and writer. Only one member acknowledges a write, so it is exempt if its only replica loses its state before the next exchange.',
    source: DEMERS,
    beyond: (_settings, conditions) => overlayProblem(withoutTamperers(conditions)),
  }),
  NO_PHANTOM_VALUES,
  { ...MONOTONIC_VERSIONS, exemptions: expiredTombstones },
  guaranteed('stale-reads', {
    statement:
      "Within a life, a member's reads are monotonic and include its own writes. A read may miss writes from other members that have not propagated yet: this is measured, but not guaranteed.",
    source: DEMERS,
    exemptions: expiredTombstones,
  }),
];

/**
 * Time until every member has everything that any member had at the heal. One member's entries disseminate like one
 * rumor, so the failure probability is split over n rumors, not over the writes. A round is long enough for every
 * member to complete an exchange. Peer lists must be complete from the heal on (in a suite, once membership has
 * merged).
 */
export function antiEntropyBounds(settings: AntiEntropySettings, conditions: Conditions): Bounds {
  const { n, linkLatencyMs, schedulingMs } = conditions;
  const rounds = disseminationRounds(
    settings.mode,
    withoutTamperers(conditions),
    settings.fanout,
    FAILURE_PROBABILITY / n,
  );
  if (rounds === undefined) return {};
  const roundMs = settings.intervalMs + EXCHANGE_HOPS * (linkLatencyMs + schedulingMs);
  return { convergenceMs: Math.ceil(slowTimerMs(settings.intervalMs, conditions) + rounds * roundMs + schedulingMs) };
}

export const antiEntropyTolerates: readonly Tolerance<AntiEntropySettings>[] = [
  {
    behaviours: ['withhold', 'replay', 'flood', 'false-digest'],
    byzantineMembers: allButOne,
    properties: ['phantom-values', 'version-order', 'stale-reads'],
    statement: 'any number may withhold entries or replay old messages',
  },
  {
    behaviours: TAMPERING,
    byzantineMembers: whereSigned<AntiEntropySettings>(allButOne),
    properties: ['phantom-values', 'version-order', 'stale-reads'],
    statement: 'signed: any number may tamper with entries or forge versions, and none of it is stored',
  },
  {
    behaviours: TAMPERING,
    byzantineMembers: whereSigned<AntiEntropySettings>(allButTwo),
    properties: ['convergence', 'lost-writes'],
    statement: 'signed: all but two may tamper or forge, and the correct members still exchange their writes',
  },
  MAPS_IGNORE_REPEATS,
];
