/** Byzantine behaviours for rumor mongering. A Byzantine member can sign only as itself. */
import {
  type Behaviours,
  flood,
  markForged,
  othersOf,
  outgoingMessage,
  ReplayBuffer,
  replay,
  rewriting,
  withhold,
} from '../primitives/byzantine.ts';
import type { ActiveBehaviour, BehaviourContext, ByzantineBehaviour, OutgoingMessage } from '../protocol.ts';
import { ORIGIN, type Rumor, type RumorMessage, rumorOf, signedText } from './messages.ts';
import type { RumorSettings } from './settings.ts';

const MAX_MARKED_LENGTH = 127;
const FORGE_EVERY_MS = 500;
/** Far above any real sequence number. */
const FORGED_SEQUENCE = 1_000_000;

type RumorBehaviour = ActiveBehaviour<RumorMessage>;

/** Returns a behaviour that rewrites each outgoing rumor, or drops it if `change` returns undefined. */
function rewritingRumors(change: (rumor: Rumor, to: string) => Rumor | undefined): RumorBehaviour {
  return rewriting((message, to) => {
    if (message.type !== 'push' && message.type !== 'answer') return message;
    const rumors = message.rumors.map((rumor) => change(rumor, to)).filter((rumor) => rumor !== undefined);
    return rumors.length === 0 ? undefined : { ...message, rumors };
  });
}

/** Returns the rumor with a corrupted value and its original signature. */
function corruptRumor([origin, life, sequence, value, signature]: Rumor): Rumor {
  return rumorOf([origin, life, sequence, markForged(value, MAX_MARKED_LENGTH)], signature);
}

/** Sends half of the members a different value for its own broadcasts, validly signed if signing is on. */
const equivocate: ByzantineBehaviour<RumorMessage, RumorSettings> = ({ self, roster, signer, settings }) =>
  rewritingRumors((rumor, to) => {
    const [origin, life, sequence, original] = rumor;
    if (origin !== self || roster.indexOf(to) % 2 === 0) return rumor;
    const value = markForged(original, MAX_MARKED_LENGTH);
    const signature = settings.signed ? signer?.sign(signedText(origin, life, sequence, value)) : undefined;
    return rumorOf([origin, life, sequence, value], signature);
  });

/** Returns a behaviour that forges rumors in other members' names. `signatureOf` supplies their signatures. */
function forging(
  context: BehaviourContext<RumorSettings>,
  signatureOf: (text: string, genuine: string | undefined) => string | undefined,
): RumorBehaviour {
  const others = othersOf(context);
  const signatures = new ReplayBuffer<string>();
  let count = 0;
  const collectSignatures = (message: RumorMessage): void => {
    if (message.type !== 'push' && message.type !== 'answer') return;
    for (const [, , , , signature] of message.rumors) if (signature !== undefined) signatures.add(signature, false);
  };
  return {
    tell(to, message, stream) {
      collectSignatures(message);
      return [outgoingMessage(to, message, stream)];
    },
    hear: (_from, _life, message) => collectSignatures(message),
    everyMs: FORGE_EVERY_MS,
    act() {
      const origin = others[count % Math.max(1, others.length)];
      if (origin === undefined) return [];
      count++;
      const sequence = FORGED_SEQUENCE + count;
      const value = `forged ${count}`;
      const genuine = signatures.sample(context)?.message;
      const text = signedText(origin, 1, sequence, value);
      const signature = context.settings.signed ? signatureOf(text, genuine) : undefined;
      const rumor = rumorOf([origin, 1, sequence, value], signature);
      const message: RumorMessage = { type: 'push', contact: count, feedback: false, pull: false, rumors: [rumor] };
      return others.filter((to) => to !== origin).map((to): OutgoingMessage<RumorMessage> => ({ to, message }));
    },
  };
}

export const rumorBehaviours: Behaviours<RumorMessage, RumorSettings> = {
  withhold,
  replay,
  flood,
  equivocate,
  /** Forwards only its own rumors. */
  select: ({ self }) => rewritingRumors((rumor) => (rumor[ORIGIN] === self ? rumor : undefined)),
  /** Corrupts the other members' rumors that it forwards. */
  corrupt: ({ self }) => rewritingRumors((rumor) => (rumor[ORIGIN] === self ? rumor : corruptRumor(rumor))),
  /** Forges other members' rumors, signed with its own key. */
  forge: (context) => forging(context, (text) => context.signer?.sign(text)),
  /** Forges rumors with signatures that are truncated or copied from other rumors. */
  'bad-signature': (context) =>
    forging(context, (_, genuine) => (context.random.int(2) === 0 ? genuine : genuine?.slice(0, 40))),
  /** Reports every rumor as already known, so that senders lose interest. */
  'false-digest': () =>
    rewriting((message) =>
      message.type === 'feedback' ? { ...message, known: '1'.repeat(message.known.length) } : message,
    ),
};
