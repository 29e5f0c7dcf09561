/**
 * Decides which violations dropped multicast explains. The network drops all of it, so it explains only that nothing of
 * a kind reached another member. If anything did, the service has another way, and its violations stand.
 */
import type { Form, PropertyName } from '../model/properties/catalogue.ts';
import { describeMulticast, MULTICAST_HINT } from '../model/recorded/multicast.ts';
import type { PropertyResult } from '../model/verdict.ts';
import type { Facts } from './facts.ts';

/** mDNS, LLMNR, SSDP, WS-Discovery and Jolokia's discovery find peers, but carry none of a service's data. */
const DISCOVERY = new Set([
  '224.0.0.251:5353',
  '224.0.0.252:5355',
  '239.255.255.250:1900',
  '239.255.255.250:3702',
  '239.192.48.84:24884',
]);

type Missing = 'packet' | 'broadcast' | 'write';

/** The forms of violation that follow if nothing of a kind reaches another member. */
const CONSEQUENCES: Record<Missing, Partial<Record<PropertyName, readonly Form[]>>> = {
  packet: {
    convergence: ['diverged', 'missing-member', 'missing-bystander', 'suspected-member'],
    accuracy: ['bystander', 'fault-target'],
    refutation: ['never', 'missing-member'],
    reinstatement: ['never', 'missing-member'],
    readiness: ['never'],
  },
  broadcast: { coverage: ['fault-free', 'during-fault'], 'broadcast-safety': ['undelivered'] },
  write: {
    convergence: ['diverged'],
    'lost-writes': ['unreplicated', 'fault-free', 'during-fault'],
    'stale-reads': ['fault-free', 'during-fault'],
    linearizability: ['stale-read', 'non-atomic-cas'],
  },
};

export interface MulticastLoss {
  readonly caveat: string;
  /** Set if it explains that nothing of some kind reached another member. */
  readonly cause: string | undefined;
  /** Makes a result unknown if the loss explains all its violations. */
  discount(property: PropertyResult): PropertyResult;
}

/** Returns undefined if no multicast was dropped. Call this after the last line. */
export function multicastLossOf(facts: Facts): MulticastLoss | undefined {
  const dropped = facts.hosts?.droppedMulticast;
  if (dropped === undefined) return undefined;
  const mayCarryData = Object.keys(dropped).some((destination) => !DISCOVERY.has(destination));
  const missing = missingKinds(facts, mayCarryData);
  const description = describeMulticast(dropped);
  const cause = missing[0] && `no ${missing[0]} reached another member: ${description}`;
  return {
    caveat: `${description}; ${MULTICAST_HINT}`,
    cause,
    discount(property) {
      const { forms = [], witness: _, ...rest } = property;
      const explained: readonly string[] = missing.flatMap((kind) => CONSEQUENCES[kind][property.name] ?? []);
      const isExplained = forms.length > 0 && forms.every(({ form }) => explained.includes(form));
      if (property.verdict !== 'invalid' || cause === undefined || !isExplained) return property;
      return { ...rest, verdict: 'unknown', reason: cause };
    },
  };
}

function missingKinds({ traffic, broadcasts, readBacks }: Facts, mayCarryData: boolean): Missing[] {
  const received = [...traffic.receivedBy.values()];
  const logs = [...broadcasts.values()];
  const reads = [...readBacks.values()];
  const hasSpread = {
    broadcast: logs.some((log) => log.remoteDeliveries > 0),
    write: reads.some((log) => log.isAnyReplicated),
  };
  // Members that never found each other exchange no packets, which even the loss of mDNS explains.
  const isSilent = received.length > 0 && received.every(({ messages }) => messages === 0);
  if (isSilent && !hasSpread.broadcast && !hasSpread.write) return ['packet', 'broadcast', 'write'];
  const wasTried = {
    broadcast: logs.some((log) => log.instances > 0),
    write: reads.some((log) => log.isAnyPartial),
  };
  return (['broadcast', 'write'] as const).filter((kind) => mayCarryData && wasTried[kind] && !hasSpread[kind]);
}
