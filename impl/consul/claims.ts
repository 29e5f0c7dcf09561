/** The guarantees of this Consul model, and their fault model. */
import { guaranteed, PARTITIONS_MERGE, SUSPECTS_REFUTE } from '../primitives/common-claims.ts';
import { JOINING_FAULT_MODEL, probingOutOfModelReason } from '../primitives/probe-assumptions.ts';
import { allButTwo, VIEWS_IGNORE_REPLAYS } from '../primitives/tolerance.ts';
import type { Claim, Tolerance } from '../protocol.ts';
import type { ConsulGossipSettings } from './settings.ts';

export const consulClaims: readonly Claim<ConsulGossipSettings>[] = [
  { ...PARTITIONS_MERGE, source: 'memberlist push-pull; Serf reconnect', ...JOINING_FAULT_MODEL },
  guaranteed('detection', {
    statement:
      'A crashed member is marked dead, or replaced by a later life, at every correct connected ' +
      'member in bounded time; poor local health and unconfirmed suspicions delay it.',
    source: 'SWIM sections 3.1 and 4.3; Lifeguard sections IV-A and IV-B',
    beyond: probingOutOfModelReason,
  }),
  {
    ...SUSPECTS_REFUTE,
    source: "SWIM section 4.2; memberlist refute; Lifeguard's buddy system",
    ...JOINING_FAULT_MODEL,
  },
];

export const consulTolerates: readonly Tolerance<ConsulGossipSettings>[] = [
  {
    behaviours: ['no-refute', 'replay'],
    byzantineMembers: allButTwo,
    properties: ['detection', 'refutation'],
    statement: 'all but two may refuse to refute or replay old messages; there is no defence against false suspicions',
  },
  VIEWS_IGNORE_REPLAYS,
];
