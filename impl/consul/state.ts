import type { PeerPool } from '../member/peers.ts';
import type { Update } from '../primitives/membership-order.ts';
import { createMembershipState, initialPeersOf, type MembershipState } from '../primitives/membership-state.ts';
import type { Context } from '../protocol.ts';
import type { ConsulMessage } from './messages.ts';
import type { ConsulGossipSettings } from './settings.ts';
import type { Suspicion } from './suspicion.ts';

export type ConsulContext = Context<ConsulMessage, ConsulGossipSettings>;

/** Timer payloads. Timers cannot be cancelled, so each carries enough data to detect that it is stale. */
export type ConsulTimer =
  | { readonly t: 'probe' }
  /** The direct probe `s` has timed out. */
  | { readonly t: 'indirect'; readonly s: number }
  /** The ping `s`, sent on behalf of another member, has timed out. */
  | { readonly t: 'nack'; readonly s: number }
  /** The suspicion of member `n` in life `l` at incarnation `i`, with `c` confirmations. */
  | { readonly t: 'suspicion'; readonly n: string; readonly l: number; readonly i: number; readonly c: number }
  /** Stops gossip to member `n`, which was declared dead in life `l` at incarnation `i`. */
  | { readonly t: 'silence'; readonly n: string; readonly l: number; readonly i: number }
  | { readonly t: 'gossip' | 'push-pull' | 'reconnect' | 'join' };

/** The probe in progress. */
export interface ConsulProbe {
  readonly target: string;
  readonly sequence: number;
  /** The target's view entry when the probe began. */
  readonly entry: Update;
  /** Monotonic ms. */
  readonly sentAt: number;
  /** Probe intervals left until an unacked probe fails. */
  intervalsLeft: number;
  /** The members that were sent a ping-req. */
  helpers: readonly string[];
  /** The helpers that replied with a nack: they are reachable, but got no ack from the target. */
  nacks: readonly string[];
  acked: boolean;
}

/** An indirect probe on behalf of another member. */
interface ConsulRelay {
  readonly requester: string;
  readonly sequence: number;
  readonly wantsNack: boolean;
  acked: boolean;
}

export interface ConsulState extends MembershipState {
  /**
   * Lifeguard's local health score. 0 is healthy. A sign of a local problem, such as a missing nack, raises it; a
   * successful probe lowers it.
   */
  health: number;
  readonly suspicions: Map<string, Suspicion>;
  /** Smoothed round-trip times of direct probes, by member. */
  readonly roundTripsMs: Map<string, number>;
  /** Gossip targets: members that are up, or were declared dead recently. */
  readonly gossipPeers: PeerPool;
  /** Last sequence number used. It starts at random, so that acks meant for an earlier boot match no probe. */
  sequence: number;
  probe: ConsulProbe | undefined;
  /** Indirect probes of the current and the previous probe interval, by local sequence number. */
  relays: Map<number, ConsulRelay>;
  oldRelays: Map<number, ConsulRelay>;
}

export function initConsul(ctx: ConsulContext): ConsulState {
  // Object.assign is many times faster than an object spread, and members start often.
  return Object.assign(createMembershipState(ctx), {
    health: 0,
    suspicions: new Map(),
    roundTripsMs: new Map(),
    gossipPeers: initialPeersOf(ctx),
    sequence: ctx.random.int(2 ** 30),
    probe: undefined,
    relays: new Map(),
    oldRelays: new Map(),
  });
}

/**
 * Adds `delta` to the local health score, clamped to its range (memberlist awareness.go). Without LHA-Probe the score
 * stays 0.
 */
export function changeHealth(state: ConsulState, delta: number, ctx: ConsulContext): void {
  if (!ctx.settings.lhaProbe) return;
  state.health = Math.max(0, Math.min(ctx.settings.awarenessMax - 1, state.health + delta));
}
