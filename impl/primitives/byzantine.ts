/**
 * Protocol-agnostic Byzantine behaviours: withhold, flap, replay and flood. Protocol-specific ones live in each
 * protocol's directory.
 */

import { SIZED_PREFIX } from '../declaration.ts';
import type { ActiveBehaviour, BehaviourContext, ByzantineBehaviour, OutgoingMessage } from '../protocol.ts';

/** Messages per second that a flood sends to each peer. */
export const FLOOD_PER_SECOND = 100;
const FLOOD_EVERY_MS = 50;
const REPLAY_EVERY_MS = 200;
/** Size of the replay buffer, and how many newer messages make a message old enough to replay. */
const BUFFER_SIZE = 64;
const MIN_REPLAY_AGE = 16;
/** Length of a flapping member's sending phase, and of its silent phase. */
const FLAP_MS = 3000;

/** A protocol's Byzantine behaviours, by name. */
export type Behaviours<Message, Settings> = Readonly<Record<string, ByzantineBehaviour<Message, Settings>>>;

export function outgoingMessage<M>(to: string, message: M, stream: boolean): OutgoingMessage<M> {
  return stream ? { to, message, stream } : { to, message };
}

/** Returns the other members in roster order, starting after `self`. */
export function othersOf({ self, roster }: Pick<BehaviourContext, 'self' | 'roster'>): string[] {
  const index = roster.indexOf(self);
  return [...roster.slice(index + 1), ...roster.slice(0, Math.max(0, index))];
}

/**
 * Returns a behaviour that rewrites each outgoing message in the send hook (`tell`), or drops it if `change` returns
 * undefined.
 */
export function rewriting<M>(change: (message: M, to: string) => M | undefined): ActiveBehaviour<M> {
  return {
    tell: (to, message, stream) => {
      const changed = change(message, to);
      return changed === undefined ? [] : [outgoingMessage(to, changed, stream)];
    },
  };
}

/**
 * Returns a behaviour whose send hook (`tell`) changes nothing, and whose timer hook (`act`) sends what `generate`
 * returns every `everyMs`.
 */
export function injecting<M>(everyMs: number, generate: () => readonly OutgoingMessage<M>[]): ActiveBehaviour<M> {
  return { tell: (to, message, stream) => [outgoingMessage(to, message, stream)], everyMs, act: generate };
}

/** Drops all messages to every second peer. This breaks links without partitioning the cluster. */
export function withhold<M>(context: BehaviourContext): ActiveBehaviour<M> {
  const victims = new Set(othersOf(context).filter((_, index) => index % 2 === 0));
  return rewriting((message, to) => (victims.has(to) ? undefined : message));
}

/** Alternates between sending and staying silent, for equal periods. */
export function flap<M>(context: BehaviourContext): ActiveBehaviour<M> {
  return rewriting((message) => (Math.floor(context.monotonic() / FLAP_MS) % 2 === 1 ? undefined : message));
}

/** The most recent messages that a member sent or received, oldest first. */
export class ReplayBuffer<M> {
  readonly #messages: { readonly message: M; readonly stream: boolean }[] = [];

  add(message: M, stream: boolean): void {
    this.#messages.push({ message, stream });
    if (this.#messages.length > BUFFER_SIZE) this.#messages.shift();
  }

  /** Returns a random message other than the newest `MIN_REPLAY_AGE`; undefined if there is none. */
  sampleOld(context: BehaviourContext): { readonly message: M; readonly stream: boolean } | undefined {
    const old = this.#messages.length - MIN_REPLAY_AGE;
    return old < 1 ? undefined : this.#messages[context.random.int(old)];
  }

  sample(context: BehaviourContext): { readonly message: M; readonly stream: boolean } | undefined {
    const { length } = this.#messages;
    return length === 0 ? undefined : this.#messages[context.random.int(length)];
  }
}

/** Resends old messages, sent or received, to random members. */
export function replay<M>(context: BehaviourContext): ActiveBehaviour<M> {
  const others = othersOf(context);
  const buffer = new ReplayBuffer<M>();
  return {
    tell(to, message, stream) {
      buffer.add(message, stream);
      return [outgoingMessage(to, message, stream)];
    },
    hear: (_from, _life, message) => buffer.add(message, false),
    everyMs: REPLAY_EVERY_MS,
    act: () =>
      context.random.sample(others, 2).flatMap((to) => {
        const old = buffer.sampleOld(context);
        return old === undefined ? [] : [outgoingMessage(to, old.message, old.stream)];
      }),
  };
}

/** Sends every peer `FLOOD_PER_SECOND` copies per second of datagrams that this member sent earlier. */
export function flood<M>(context: BehaviourContext): ActiveBehaviour<M> {
  const others = othersOf(context);
  const buffer = new ReplayBuffer<M>();
  return {
    tell(to, message, stream) {
      if (!stream) buffer.add(message, stream);
      return [outgoingMessage(to, message, stream)];
    },
    everyMs: FLOOD_EVERY_MS,
    act() {
      const out: OutgoingMessage<M>[] = [];
      for (let i = 0; i < (FLOOD_PER_SECOND * FLOOD_EVERY_MS) / 1000; i++) {
        for (const to of others) {
          const sampled = buffer.sample(context);
          if (sampled !== undefined) out.push(outgoingMessage(to, sampled.message, false));
        }
      }
      return out;
    },
  };
}

/**
 * Marks a value as forged. One above `maxLength` must not grow: a value of `--message-size` gets the marker in place of
 * its last character, and any other stays as it is.
 */
export function markForged(value: string, maxLength: number): string {
  if (value.length <= maxLength) return `${value}~`;
  return value.startsWith(SIZED_PREFIX) ? `${value.slice(0, -1)}~` : value;
}
