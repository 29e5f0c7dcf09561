/** What the shipped systems guarantee about their events or messages. */
import type { ConsulGossipSettings } from '../../../../impl/consul/settings.ts';
import { retransmitLimit } from '../../../../impl/consul/suspicion.ts';
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import type { Claim, MessageLimit } from '../../../../impl/protocol.ts';

/** The name of the event or channel that carries the workload `broadcast`. */
export const TOPIC = 'hearsay';

/**
 * For Serf and Consul. Every agent passes an event on a fixed number of times, m, so gossip misses an agent with a
 * probability of about e^-m (Demers et al. 1987). The claim does not count on full state syncs, which repair only the
 * events that are still buffered.
 */
export function userEventClaims<Settings>(
  memberlistOf: (settings: Settings) => ConsulGossipSettings,
): Claim<Settings>[] {
  return [
    guaranteed('delivery', {
      statement: 'An agent delivers a user event unchanged and at most once.',
      source: "Serf's source: handleUserEvent in serf.go",
    }),
    {
      property: 'coverage',
      strength: 'probable',
      statement: 'Without faults, a user event reaches nearly every agent.',
      source: "hearsay, from memberlist's RetransmitMult",
      rate: (settings, { n }) => Math.exp(-retransmitLimit(memberlistOf(settings).retransmitMultiplier, n)),
    },
  ];
}

export const publishClaims: readonly Claim[] = [
  guaranteed('delivery', {
    statement: 'A subscriber gets a published message unchanged and at most once.',
    source: "Redis' documentation: Pub/Sub",
  }),
  guaranteed('coverage', {
    statement: 'Without faults, a message that is published on any node reaches the subscribers of all nodes.',
    source: "Redis' documentation: PUBLISH",
  }),
];

/** The default of Serf's `UserEventSizeLimit`. */
const USER_EVENT_BYTES = 512;

/**
 * Serf limits the encoded event (`UserEvent` in serf.go). Besides its name and payload, that has 34 bytes of
 * MessagePack, with a Lamport time of 32 bits. `wrapperBytes` is what the system adds to those two.
 */
export function userEventLimit(wrapperBytes: number, limit = USER_EVENT_BYTES): MessageLimit {
  const reason = `an encoded user event has at most ${limit} bytes`;
  return { maxBytes: limit - 34 - TOPIC.length - wrapperBytes, reason };
}
