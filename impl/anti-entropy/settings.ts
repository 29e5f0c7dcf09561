import type { SettingsSpec } from '../protocol.ts';
import type { GossipMode } from '../theory/dissemination.ts';

export interface AntiEntropySettings {
  readonly mode: GossipMode;
  readonly fanout: number;
  readonly intervalMs: number;
  readonly tombstoneTtlMs: number;
  readonly signed: boolean;
}

/** Tombstones must live long enough that a member that missed the delete rarely outlasts them. */
const MIN_TTL_MS = 3_600_000;

export const antiEntropySettings: SettingsSpec<AntiEntropySettings> = {
  mode: {
    default: 'push-pull',
    unit: '',
    doc: 'Direction of the entries in an exchange: from its initiator, to it, or both.',
    source: 'Demers et al. 1987, section 1.3',
    values: ['push', 'pull', 'push-pull'],
  },
  fanout: {
    default: 1,
    unit: 'members',
    doc: 'Peers per round, chosen uniformly at random.',
    source: 'Demers et al. 1987, section 1.3',
    min: 1,
    max: 64,
    integer: true,
  },
  intervalMs: {
    default: 1000,
    quick: 400,
    unit: 'ms',
    doc: "Interval between a member's rounds.",
    source: 'hearsay',
    min: 1,
    max: 3_600_000,
  },
  tombstoneTtlMs: {
    default: 0,
    unit: 'ms',
    doc: 'Tombstones older than this by the wall clock are dropped and rejected; 0: never. Safe only if no member is unreachable for longer.',
    source: 'Demers et al. 1987, section 2.1; hearsay keeps them forever by default',
    min: 0,
    max: 10 * 365 * 86_400_000,
  },
  signed: {
    default: false,
    unit: '',
    doc: "An entry is accepted only with its writer's signature over key, version and value.",
    source: 'hearsay; Ed25519 (RFC 8032), keys from the plan',
  },
};

export function checkAntiEntropySettings(settings: AntiEntropySettings): string | undefined {
  const ttl = settings.tombstoneTtlMs;
  if (ttl === 0 || ttl >= MIN_TTL_MS) return undefined;
  return `tombstoneTtlMs is ${ttl}: returning members would resurrect deleted keys; use 0 (never) or at least ${MIN_TTL_MS}`;
}
