/** The guarantees of this SWIM implementation, and their fault model. */
import { guaranteed, PARTITIONS_MERGE, SUSPECTS_REFUTE } from '../primitives/common-claims.ts';
import { JOINING_FAULT_MODEL, probingOutOfModelReason } from '../primitives/probe-assumptions.ts';
import { allButTwo, VIEWS_IGNORE_REPLAYS, whereSigned } from '../primitives/tolerance.ts';
import type { Claim, Tolerance } from '../protocol.ts';
import type { SwimSettings } from './settings.ts';

export const swimClaims: readonly Claim<SwimSettings>[] = [
  {
    ...PARTITIONS_MERGE,
    source: 'Demers et al. 1987 (anti-entropy); memberlist push-pull and gossip to the dead',
    ...JOINING_FAULT_MODEL,
  },
  guaranteed('detection', {
    statement:
      'A crashed member is marked dead, or replaced by a later life, at every correct connected ' +
      'member in bounded time.',
    source: 'SWIM sections 3.1 and 4.3 (time-bounded completeness)',
    beyond: probingOutOfModelReason,
  }),
  { ...SUSPECTS_REFUTE, source: "SWIM section 4.2; Lifeguard's buddy system", ...JOINING_FAULT_MODEL },
];

export const swimTolerates: readonly Tolerance<SwimSettings>[] = [
  {
    behaviours: ['no-refute', 'replay', 'flood'],
    byzantineMembers: allButTwo,
    properties: ['detection', 'refutation'],
    statement:
      'all but two may refuse to refute, replay old messages or flood: every member probes every other one itself',
  },
  VIEWS_IGNORE_REPLAYS,
  {
    behaviours: ['accuse', 'forge', 'sybil', 'bad-signature'],
    byzantineMembers: whereSigned<SwimSettings>(allButTwo),
    properties: ['detection', 'refutation'],
    statement:
      'signed: all but two may falsely suspect or impersonate others: only a member itself can raise its incarnation, and nobody is marked dead on gossip alone',
  },
  {
    behaviours: ['forge', 'sybil', 'bad-signature'],
    byzantineMembers: whereSigned<SwimSettings>(allButTwo),
    properties: ['convergence'],
    statement:
      'signed: views converge although all but two forge updates; a member that keeps accusing others keeps the lists of suspects changing',
  },
];
