import { DELIVERED_ONCE } from '../primitives/common-claims.ts';
import { MAX_VALUE_BYTES } from '../primitives/datagram-groups.ts';
import { combinedDelayMs, combinedLossRate } from '../primitives/effects.ts';
import { slowTimerMs } from '../primitives/timer-drift.ts';
import { allButOne, allButTwo, whereSigned } from '../primitives/tolerance.ts';
import type { Bounds, Claim, Conditions, Tolerance } from '../protocol.ts';
import { pushResidue } from '../theory/dissemination.ts';
import { diameterOf, disseminationRounds, maxDegree, overlayProblem, pathMissProbability } from '../theory/overlay.ts';
import { DATAGRAM_BYTES, entryBytes } from './messages.ts';
import type { RumorSettings } from './settings.ts';

const DEMERS = 'Demers et al. 1987, section 1.4';
const FAILURE_PROBABILITY = 1e-9;
const TOO_SPARSE =
  'paths between members are so long that a rumor may die out early; a larger k makes a guarantee possible';

export const rumorClaims: readonly Claim<RumorSettings>[] = [
  DELIVERED_ONCE,
  {
    property: 'coverage',
    strength: 'probable',
    rate: rumorResidue,
    statement:
      'Every member delivers every broadcast that propagates without faults, except for a residue: members that a rumor has not reached when it dies out never get it. The claim covers loads at which all concurrently hot rumors fit into the datagrams of one round.',
    source: `${DEMERS}, computed for n members (impl/theory)`,
    beyond: (settings, conditions) =>
      settings.mode === 'pull'
        ? 'the residue of pull is unknown for small clusters'
        : (overlayProblem(conditions) ??
          (rumorResidue(settings, conditions) < 1 ? overloadReason(settings, conditions) : TOO_SPARSE)),
  },
];

/**
 * Returns the expected residue: the fraction of members other than the origin that miss a broadcast. Exact for push
 * with fanout 1 and no counter reset; an upper bound with counter reset, push-pull or a larger fanout; invalid for pull
 * alone, which the claim excludes. On an overlay it is an upper bound along the shortest path to a member: each member
 * on the path must pick the next before it stops, and makes at least as many contacts as the stopping rule requires.
 */
export function rumorResidue(settings: RumorSettings, conditions: Pick<Conditions, 'n' | 'overlay'>): number {
  const { overlay } = conditions;
  if (overlay === undefined) return pushResidue(conditions.n, settings);
  return pathMissProbability(diameterOf(overlay), maxDegree(overlay), settings);
}

/**
 * Time until a rumor has reached every member that it ever will: the rounds needed if no member stopped, plus the
 * rounds that a member keeps spreading redundantly, plus one host stall. Later arrivals are much rarer than the
 * residue, and count as part of it.
 */
export function rumorBounds(settings: RumorSettings, conditions: Conditions): Bounds {
  const { linkLatencyMs, schedulingMs } = conditions;
  const roundsUntilAll = disseminationRounds(settings.mode, conditions, settings.fanout, FAILURE_PROBABILITY);
  if (roundsUntilAll === undefined) return {};
  const rounds = roundsUntilAll + redundantRounds(settings);
  const roundMs = settings.intervalMs + 2 * linkLatencyMs;
  return { deliveryMs: Math.ceil(slowTimerMs(settings.intervalMs, conditions) + rounds * roundMs + schedulingMs) };
}

/**
 * Returns why the planned broadcasts may not fit in one round's datagrams, or undefined if they do. Counts all rumors
 * that arrive while one is hot. Without faults a rumor is hot for at most the delivery bound. Lost messages and silent
 * members bring no feedback, which keeps it hot for longer, up to `maxRounds`.
 */
function overloadReason(settings: RumorSettings, conditions: Conditions): string | undefined {
  const planned = conditions.load.get('broadcast');
  if (planned === undefined) return undefined;
  const roundMs = slowTimerMs(settings.intervalMs, conditions);
  const maxHotMs = (settings.maxRounds + 1) * roundMs;
  const { effects, livesLost } = conditions;
  const delayed = { ...conditions, linkLatencyMs: conditions.linkLatencyMs + combinedDelayMs(effects) };
  const deliveryMs = rumorBounds(settings, delayed).deliveryMs ?? maxHotMs;
  const mayBeSilent =
    livesLost.length > 0 ||
    effects.some(
      ({ process, stallMs, isByzantine, disturbsSeeds }) =>
        (process ?? stallMs ?? isByzantine ?? disturbsSeeds) !== undefined,
    );
  const feedbackRate = mayBeSilent ? 0 : (1 - combinedLossRate(effects)) ** 2;
  const seconds = Math.ceil(Math.min(maxHotMs, deliveryMs / feedbackRate) / 1000);
  // Longer values are rejected.
  const valueBytes = Math.min(planned.valueBytes, MAX_VALUE_BYTES);
  const rumorBytes = entryBytes(conditions.nameBytes, valueBytes, settings.signed);
  const perDatagram = Math.max(1, Math.floor(DATAGRAM_BYTES / rumorBytes));
  const perRound = perDatagram * settings.maxDatagramsPerRound;
  if (planned.perSecond * seconds <= perRound) return undefined;
  return `the plan has ${planned.perSecond} broadcasts per second, and a rumor can be hot for ${seconds} s: at most ${Math.floor(perRound / seconds)} per second fit into the ${settings.maxDatagramsPerRound} datagrams of a round`;
}

/** Returns how many rounds a member keeps spreading a rumor that everyone already knows. */
function redundantRounds({ mode, stop, k, maxRounds }: RumorSettings): number {
  // In pull mode the counter advances only in rounds in which another member pulls.
  if (mode === 'pull') return maxRounds;
  // (1 - 1/k)^(21 k) is below e^-21, which is below 1e-9.
  return Math.min(maxRounds, stop === 'counter' ? k : 21 * k);
}

export const rumorTolerates: readonly Tolerance<RumorSettings>[] = [
  {
    behaviours: ['withhold', 'select', 'replay', 'flood', 'false-digest', 'equivocate'],
    byzantineMembers: allButOne,
    properties: ['delivery'],
    statement: 'any number may withhold or replay rumors, falsely report them as known, or equivocate',
  },
  {
    behaviours: ['forge', 'corrupt', 'bad-signature'],
    byzantineMembers: whereSigned<RumorSettings>(allButOne),
    properties: ['delivery'],
    statement:
      'signed: any number may impersonate others or tamper with what they forward, and none of it is delivered',
  },
  {
    behaviours: ['forge', 'bad-signature'],
    byzantineMembers: whereSigned<RumorSettings>(allButTwo),
    properties: ['coverage'],
    statement: 'signed: all but two may add forged rumors, which are dropped and so displace no genuine ones',
  },
];
