/** What a member keeps. */
import type { PeerPool } from '../member/peers.ts';
import { type Beliefs, createBeliefs, peersOf } from '../primitives/membership-beliefs.ts';
import type { Update } from '../primitives/membership-order.ts';
import type { Context } from '../protocol.ts';
import type { Message } from './messages.ts';
import type { ConsulSettings } from './settings.ts';
import type { Suspicion } from './suspicion.ts';

export type ConsulContext = Context<Message, ConsulSettings>;

/** A timer's data, which also shows when the timer is stale. */
export type Timer =
  | { readonly t: 'probe' }
  /** The direct probe `s` has run out of time. */
  | { readonly t: 'indirect'; readonly s: number }
  /** The ping `s` for another member has run out of time. */
  | { readonly t: 'nack'; readonly s: number }
  /** The suspicion of member `n` in life `l` at incarnation `i`, with `c` confirmations. */
  | { readonly t: 'suspicion'; readonly n: string; readonly l: number; readonly i: number; readonly c: number }
  /** Member `n`, dead in life `l` at incarnation `i`, gets no more gossip. */
  | { readonly t: 'silence'; readonly n: string; readonly l: number; readonly i: number }
  | { readonly t: 'gossip' }
  | { readonly t: 'push-pull' }
  | { readonly t: 'reconnect' }
  | { readonly t: 'join' };

/** The running probe. */
export interface Probe {
  readonly target: string;
  readonly sequence: number;
  /** The belief about the target when the probe began. */
  readonly held: Update;
  /** Monotonic ms. */
  readonly sentAt: number;
  /** Number of probe intervals until it is judged. */
  intervalsLeft: number;
  /** Members that were asked to help. */
  helpers: readonly string[];
  /** Helpers that reported no success, but are well themselves. */
  nacks: readonly string[];
  acked: boolean;
}

/** A probe for another member. */
interface Relay {
  readonly asker: string;
  readonly sequence: number;
  readonly wantsNack: boolean;
  answered: boolean;
}

export interface ConsulState extends Beliefs {
  /** Lifeguard's local health score: 0 is well, and each sign that this member is not heard adds one. */
  health: number;
  readonly suspicions: Map<string, Suspicion>;
  /** Smoothed round-trip times of direct probes, ms. */
  readonly roundTripsMs: Map<string, number>;
  /** Members that are up, and those that died recently. */
  readonly gossipPeers: PeerPool;
  /** Last number used; starts at random, so that acks of an earlier boot match nothing. */
  sequence: number;
  probe: Probe | undefined;
  /** By own sequence number: those since the last probe interval began, and those of the one before. */
  relays: Map<number, Relay>;
  oldRelays: Map<number, Relay>;
}

export function initConsul(ctx: ConsulContext): ConsulState {
  // Many times faster than spreading it into the literal, and members start often.
  return Object.assign(createBeliefs(ctx), {
    health: 0,
    suspicions: new Map(),
    roundTripsMs: new Map(),
    gossipPeers: peersOf(ctx),
    sequence: ctx.random.int(2 ** 30),
    probe: undefined,
    relays: new Map(),
    oldRelays: new Map(),
  });
}

/** Changes Lifeguard's score by `delta` within its range (memberlist awareness.go). Without LHA-Probe it stays 0. */
export function changeHealth(state: ConsulState, delta: number, ctx: ConsulContext): void {
  if (!ctx.settings.lhaProbe) return;
  state.health = Math.max(0, Math.min(ctx.settings.awarenessMax - 1, state.health + delta));
}
