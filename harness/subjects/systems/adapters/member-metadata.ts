/** The `register` workload on the metadata that each member gossips about itself, such as Serf's tags. A member's key is empty while it is dead. */
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import type { Claim } from '../../../../impl/protocol.ts';

/** Outage probes would write more keys than fit. */
export const MEMBER_METADATA = { hasKeyPerMember: true, hasLocalReads: true, probing: false } as const;

/** `exemptions` are those of convergence. */
export function metadataClaims<Settings>(
  noun: string,
  source: string,
  exemptions: NonNullable<Claim<Settings>['exemptions']>,
): Claim<Settings>[] {
  return [
    guaranteed('lost-writes', {
      statement: `After the heal, every member has the last ${noun} of every other one.`,
      source,
      beyond: (_, { effects }) =>
        effects.some(({ process }) => process === 'kill' || process === 'leave')
          ? `a ${noun} ends with its member's process`
          : undefined,
      staysBeyond: true,
      exemptions,
    }),
    guaranteed('phantom-values', {
      statement: `Every ${noun} that clients read was written by a client.`,
      source: 'hearsay',
    }),
  ];
}
