import { peerLimit } from '../primitives/rate-limit.ts';
import type { SettingsSpec } from '../protocol.ts';
import type { GossipMode } from '../theory/dissemination.ts';

export interface RumorSettings {
  readonly mode: GossipMode;
  readonly stop: 'coin' | 'counter';
  readonly feedback: 'feedback' | 'blind';
  readonly k: number;
  readonly fanout: number;
  readonly maxRounds: number;
  readonly intervalMs: number;
  readonly maxDatagramsPerRound: number;
  readonly signed: boolean;
  readonly peerMessagesPerSecond: number;
}

const DEMERS = 'Demers et al. 1987, section 1.4';

export const rumorSettings: SettingsSpec<RumorSettings> = {
  mode: {
    default: 'push-pull',
    unit: '',
    doc: 'Which members initiate: those with hot rumors push, all others pull, or both.',
    source: DEMERS,
    values: ['push', 'pull', 'push-pull'],
  },
  stop: {
    default: 'counter',
    unit: '',
    doc: 'A member loses interest in a rumor with probability 1/k (coin) or after k contacts (counter).',
    source: DEMERS,
    values: ['coin', 'counter'],
  },
  feedback: {
    default: 'feedback',
    unit: '',
    doc: 'Only contacts that knew the rumor count (feedback), or all do (blind).',
    source: DEMERS,
    values: ['feedback', 'blind'],
  },
  k: { default: 6, unit: 'messages', doc: 'See `stop`.', source: DEMERS, min: 1, max: 1000, integer: true },
  fanout: {
    default: 1,
    unit: 'members',
    doc: 'Peers per round, chosen uniformly at random.',
    source: DEMERS,
    min: 1,
    max: 64,
    integer: true,
  },
  maxRounds: {
    default: 60,
    unit: 'rounds',
    doc: 'Maximum rounds for which a rumor stays hot on a member, whether or not it is sent, under any stopping rule.',
    source: 'hearsay: large, so that the stopping rule decides',
    min: 1,
    max: 100_000,
    integer: true,
  },
  intervalMs: {
    default: 500,
    quick: 200,
    unit: 'ms',
    doc: "Interval between a member's rounds.",
    source: 'hearsay',
    min: 1,
    max: 3_600_000,
  },
  maxDatagramsPerRound: {
    default: 32,
    unit: 'messages',
    doc: 'Maximum datagrams of hot rumors per peer and round, and per pull response; the least-sent go first.',
    source: 'hearsay; the paper assumes that all hot rumors fit',
    min: 1,
    max: 1024,
    integer: true,
  },
  signed: {
    default: false,
    unit: '',
    doc: "A rumor is accepted only with its origin's signature over origin, life, sequence and value.",
    source: 'hearsay; Ed25519 (RFC 8032), keys from the plan',
  },
  peerMessagesPerSecond: peerLimit,
};

/**
 * The residue theory ignores the round limit, so the limit must be well above the round in which the stopping rule
 * removes a rumor.
 */
const ROUNDS_PER_K = 4;

export function checkRumorSettings(settings: RumorSettings): string | undefined {
  const { maxRounds, fanout, k } = settings;
  if (maxRounds * fanout >= ROUNDS_PER_K * k) return undefined;
  return `maxRounds is ${maxRounds} with fanout ${fanout} and k ${k}: the limit would end rumors before the stopping rule does; use maxRounds of at least ${Math.ceil((ROUNDS_PER_K * k) / fanout)}`;
}
