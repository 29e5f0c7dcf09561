/** Finds out which optional methods an adapter's clients have, without a cluster. */
import { settingsOf } from '../../../impl/protocol.ts';
import type { SystemWith } from '../../model/systems/system-capabilities.ts';

const METHODS = ['view', 'operate', 'numbers', 'deliveries', 'onDelivery', 'leave'] as const;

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
export function clientMethodsOf(system: SystemWith<'core' | 'configuration'>): ReadonlySet<ClientMethod> {
  try {
    const settings = settingsOf(system.settings ?? {}, 'default');
    const client = system.connect({ name: 'n1', place: 0, address: UNREACHABLE, others: [], settings, isBack: false });
    const methods = new Set(METHODS.filter((name) => typeof client[name] === 'function'));
    // A client that never connected may fail to close.
    (async () => client.close())().catch(() => undefined);
    return methods;
  } catch {
    return new Set(METHODS);
  }
}

export const reportsDeliveries = (methods: ReadonlySet<ClientMethod>): boolean =>
  methods.has('deliveries') || methods.has('onDelivery');
