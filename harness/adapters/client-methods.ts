/** Finds out which optional methods an adapter's clients have, without a cluster. */

import { BROADCAST_WORKLOADS } from '../../domain/model/claims/broadcast-claims.ts';
import { samplePreparation } from '../../domain/model/systems/sample-member.ts';
import type { SystemWith } from '../../domain/model/systems/system-capabilities.ts';
import { settingsOf } from '../../impl/protocol.ts';

const METHODS = ['view', 'operate', 'numbers', 'deliveries', 'onDelivery', 'leave', 'close'] as const;

/**
 * The kernel refuses connections to this address, so even a client that connects at once reaches no server of this
 * host.
 */
const UNREACHABLE = '255.255.255.255';

export type ClientMethod = (typeof METHODS)[number];

/**
 * Creating a client is safe, because clients connect lazily. If that fails, nothing counts as missing, and the run
 * reports the error.
 */
export function clientMethodsOf(
  system: SystemWith<'core' | 'configuration' | 'preparation'>,
): ReadonlySet<ClientMethod> {
  try {
    const settings = settingsOf(system.settings ?? {}, 'default');
    const member = { name: 'n1', place: 0, address: UNREACHABLE, others: [], settings, isBack: false };
    const client = system.connect({ ...member, ...samplePreparation(system, UNREACHABLE) });
    const methods = new Set(METHODS.filter((name) => typeof client[name] === 'function'));
    // A client that never connected may fail to close.
    (async () => client.close())().catch(() => undefined);
    return methods;
  } catch {
    // A correct client may reject the placeholder, as when it parses a key. Then only the workloads tell of a view.
    const hasView =
      system.prepareCluster === undefined || !system.workloads.every((name) => BROADCAST_WORKLOADS.includes(name));
    return new Set(METHODS.filter((name) => hasView || name !== 'view'));
  }
}

export const hasLeave = (system: SystemWith<'core' | 'configuration' | 'lifecycle'>): boolean =>
  system.leaveSignal !== undefined || clientMethodsOf(system).has('leave');

export const reportsDeliveries = (methods: ReadonlySet<ClientMethod>): boolean =>
  methods.has('deliveries') || methods.has('onDelivery');
