/**
 * Byzantine behaviours for the SWIM family. All its messages carry the sender's incarnation `i` and updates `u`, and in
 * signed mode also signatures `g`: the sender's own, then one per update.
 */
import type { ActiveBehaviour, BehaviourContext, OutgoingMessage } from '../protocol.ts';
import {
  type Behaviours,
  flap,
  flood,
  injecting,
  othersOf,
  outgoingMessage,
  replay,
  rewriting,
  withhold,
} from './byzantine.ts';
import { ALIVE, DEAD, LEFT, SUSPECT, type Update } from './membership-order.ts';
import { MAX_NUMBER, type UpdateEnvelope } from './membership-updates.ts';

export interface UpdateCarrier extends UpdateEnvelope {
  readonly g?: readonly string[] | undefined;
}

/** Builds the protocol's message that carries only updates. */
export type BuildUpdateMessage<M> = (i: number, u: readonly Update[], g: readonly string[] | undefined) => M;

const ACCUSE_EVERY_MS = 400;
/** How far an inflated incarnation is above the victim's real one. */
const INFLATION = 1000;
const SYBILS = 5;

interface SeenIncarnation {
  readonly life: number;
  readonly incarnation: number;
  readonly signature: string;
}

/** Tracks the incarnations and signatures that a Byzantine member has seen, from its peers and from itself. */
class IncarnationTracker<M extends UpdateCarrier> {
  readonly peers = new Map<string, SeenIncarnation>();
  self: { readonly i: number; readonly signature: string | undefined } | undefined;

  onSend(message: M): void {
    this.self = { i: message.i, signature: message.g?.[0] };
  }

  hear(from: string, life: number, message: M): void {
    this.#record(from, life, message.i, message.g?.[0]);
    message.u.forEach(([name, itsLife, incarnation, status], index) => {
      if (status !== LEFT) this.#record(name, itsLife, incarnation, message.g?.[index + 1]);
    });
  }

  #record(name: string, life: number, incarnation: number, signature = ''): void {
    const stored = this.peers.get(name);
    if (stored !== undefined && (stored.life > life || (stored.life === life && stored.incarnation >= incarnation)))
      return;
    this.peers.set(name, { life, incarnation, signature });
  }
}

type SignedUpdate = readonly [update: Update, signature: string];

/** Returns a behaviour that periodically sends forged updates to all peers, targeting each of them in turn. */
function forging<M extends UpdateCarrier>(
  context: BehaviourContext,
  buildMessage: BuildUpdateMessage<M>,
  updatesAbout: (victim: string, seen: SeenIncarnation, turn: number) => readonly SignedUpdate[],
): ActiveBehaviour<M> {
  const others = othersOf(context);
  const tracker = new IncarnationTracker<M>();
  let turn = 0;
  const injector = injecting<M>(ACCUSE_EVERY_MS, () => {
    const victim = others[turn % Math.max(1, others.length)];
    const seen = victim === undefined ? undefined : tracker.peers.get(victim);
    const { self } = tracker;
    if (victim === undefined || seen === undefined || self === undefined) {
      turn++;
      return [];
    }
    const forged = updatesAbout(victim, seen, turn++);
    const updates = forged.map(([update]) => update);
    const signatures = forged.map(([, signature]) => signature);
    const g = self.signature === undefined ? undefined : [self.signature, ...signatures];
    const message = buildMessage(self.i, updates, g);
    return others.map((to): OutgoingMessage<M> => ({ to, message }));
  });
  return {
    ...injector,
    tell(to, message, stream) {
      tracker.onSend(message);
      return [outgoingMessage(to, message, stream)];
    },
    hear: (from, life, message) => tracker.hear(from, life, message),
  };
}

export function membershipBehaviours<M extends UpdateCarrier, S>(
  buildMessage: BuildUpdateMessage<M>,
): Behaviours<M, S> {
  return {
    withhold,
    replay,
    flood,
    flap,
    /** Marks live members suspect or dead, in its own name or another's, at real and inflated incarnations. */
    accuse: (context) =>
      forging<M>(context, buildMessage, (victim, { life, incarnation, signature }, turn) => {
        const by = turn % 3 === 0 ? (context.roster[turn % context.roster.length] ?? context.self) : context.self;
        const status = turn % 2 === 0 ? SUSPECT : DEAD;
        const ahead = [0, INFLATION, 0, MAX_NUMBER][turn % 4] ?? 0;
        return [[[victim, life, Math.min(MAX_NUMBER, incarnation + ahead), status, by], signature]];
      }),
    /** Forges updates that other members are alive at a higher incarnation, or have left. */
    forge: (context) =>
      forging<M>(context, buildMessage, (victim, { life, incarnation, signature }, turn) => {
        const raised: SignedUpdate = [[victim, life, Math.min(MAX_NUMBER, incarnation + 1), ALIVE], signature];
        return turn % 4 === 3 ? [[[victim, life, incarnation, LEFT], signature]] : [raised];
      }),
    /** Like `forge`, but with a truncated or mismatched signature. */
    'bad-signature': (context) =>
      forging<M>(context, buildMessage, (victim, { life, incarnation, signature }, turn) => {
        const badSignature = turn % 2 === 0 ? signature.slice(0, -1) : signature;
        return [[[victim, life, Math.min(MAX_NUMBER, incarnation + 1 + (turn % 5)), ALIVE], badSignature]];
      }),
    /** Reports members that do not exist, and lives that real members never began. */
    sybil: (context) =>
      forging<M>(context, buildMessage, (victim, { life, signature }, turn) => {
        const names = Array.from({ length: SYBILS }, (_, index) => `${context.self}-sybil-${turn}-${index}`);
        const sybils = names.map((name): SignedUpdate => [[name, 1, 0, ALIVE], signature]);
        return [...sybils, [[victim, Math.min(MAX_NUMBER, life + 1), 0, ALIVE], signature]];
      }),
    /**
     * Never refutes a suspicion: always sends its first incarnation (`i`), and drops updates (`u`) about itself and
     * their signatures (`g`).
     */
    'no-refute': (context) => {
      let first: UpdateCarrier | undefined;
      return rewriting<M>((message) => {
        first ??= message;
        const { i, g } = first;
        const isKept = message.u.map(([name]) => name !== context.self);
        const u = message.u.filter((_, index) => isKept[index]);
        const selfSignature = g?.[0];
        if (message.g === undefined || selfSignature === undefined) return { ...message, i, u };
        const after = message.u.length + 1;
        const signatures = message.g.filter((_, index) => index > 0 && (index >= after || isKept[index - 1]));
        return { ...message, i, u, g: [selfSignature, ...signatures] };
      });
    },
  };
}
