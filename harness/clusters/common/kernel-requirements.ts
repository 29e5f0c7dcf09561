/** The kernel's features as requirements of a backend. */

import type { FaultKind } from '../../../nemesis/contract/nemesis.ts';
import {
  FEATURE_HINTS,
  KERNEL_FEATURES,
  type KernelCapabilities,
  type KernelFeature,
} from '../../../nemesis/linux/capabilities.ts';
import { FAULT_KINDS } from '../../../nemesis/registry.ts';
import type { Requirement } from '../requirements.ts';

export const FEATURE_NAMES: { readonly [feature in KernelFeature]: string } = {
  drop: 'a packet filter that can drop packets',
  copy: 'a packet filter that can duplicate packets',
  netem: 'netem in the kernel',
  htb: 'HTB in the kernel, for --uplink',
  queue: 'a userspace packet queue (NFQUEUE)',
};

/**
 * Lists kernel features as optional requirements; `brings` lists the faults that one enables. A plan whose faults need
 * a missing one is refused. Containers can rarely use netem (nemesis/linux/qdisc-choice.ts).
 */
export function kernelRequirements({ features }: KernelCapabilities, mayUseNetem: boolean): Requirement[] {
  const nfqueueFaults = FAULT_KINDS.filter(
    ({ link }: FaultKind) =>
      link !== undefined &&
      link.filter === undefined &&
      !(link.netem !== undefined && mayUseNetem && features.has('netem')),
  ).map(({ type }) => type);
  return KERNEL_FEATURES.map((feature) => ({
    name: FEATURE_NAMES[feature],
    found: features.has(feature),
    optional: true,
    brings: feature === 'queue' ? nfqueueFaults : undefined,
    hint: FEATURE_HINTS[feature],
  }));
}
