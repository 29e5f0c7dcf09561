/**
 * The `register` workload on the metadata that each member gossips about itself, such as Serf's tags. A member's key is
 * empty while it is dead.
 */
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import type { Claim, Exemption, RunEvidence } from '../../../../impl/protocol.ts';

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
      exemptions: (settings, conditions, run) => [
        ...exemptions(settings, conditions, run),
        ...endedProcesses(noun, run),
      ],
    }),
    guaranteed('phantom-values', {
      statement: `Every ${noun} that clients read was written by a client.`,
      source: 'hearsay',
    }),
  ];
}

/** Exempts a member's own key, for the writes before its next process began. */
function endedProcesses(noun: string, run: RunEvidence): Exemption[] {
  const processes = run.processes();
  return processes.flatMap(({ member, untilMs, leftAtMs = untilMs }, index) => {
    const fromMs = Math.min(leftAtMs, untilMs);
    if (fromMs > run.finalAtMs) return [];
    const next = processes.slice(index + 1).find((later) => later.member === member);
    const why = `a ${noun} ends with its member's process`;
    return [{ why, members: [member], fromMs, untilMs: next?.fromMs, writes: { sinceMs: 0, key: member } }];
  });
}
