import {
  type Behaviours,
  flap,
  flood,
  injecting,
  outgoingMessage,
  replay,
  rewriting,
  withhold,
} from '../primitives/byzantine.ts';
import type { ByzantineBehaviour } from '../protocol.ts';
import {
  DOWN,
  type Gossip,
  idOf,
  idsExcept,
  idsOf,
  type MemberEntry,
  parseId,
  withChangeBy,
  withRow,
} from './gossip.ts';
import { type AkkaMessage, MAX_UID } from './messages.ts';
import type { AkkaSettings } from './settings.ts';

const JOIN_EVERY_MS = 1000;
const CHANGE_EVERY_MS = 500;
/** How far a forged reachability row's version exceeds the real one. */
const VERSION_LEAD = 1000;

/**
 * Tampers with outgoing gossip at most once per CHANGE_EVERY_MS. Each change is a state that no member has seen, so
 * tampering with every reply would keep the cluster busy with nothing else.
 */
function tampering(change: (gossip: Gossip, sender: string) => Gossip): ByzantineBehaviour<AkkaMessage, AkkaSettings> {
  return ({ monotonic }) => {
    let last = Number.NEGATIVE_INFINITY;
    return rewriting((message) => {
      if (message.k !== 'gossip' || monotonic() - last < CHANGE_EVERY_MS) return message;
      last = monotonic();
      return { ...message, g: change(message.g, message.f) };
    });
  };
}

export const akkaBehaviours: Behaviours<AkkaMessage, AkkaSettings> = {
  withhold,
  replay,
  flood,
  flap,
  /** Marks all other members unreachable. */
  accuse: tampering((gossip, sender) =>
    withChangeBy(withRow(gossip, sender, idsExcept(gossip, sender), VERSION_LEAD), sender),
  ),
  /**
   * Forges a row in which one member marks another unreachable, and downs the last member in the list as a leader
   * would.
   */
  forge: tampering((gossip, sender) => {
    const others = idsExcept(gossip, sender);
    const [observer, subject] = others;
    if (observer === undefined || subject === undefined) return gossip;
    const forged = withChangeBy(withRow(gossip, observer, [subject], VERSION_LEAD), sender);
    const last = others.at(-1);
    const m = forged.m.map(([id, status]): MemberEntry => [id, id === last ? DOWN : status]);
    return { ...forged, m };
  }),
  /** Claims that all members have seen every state, which fakes convergence. */
  'false-digest': tampering((gossip) => ({ ...gossip, s: idsOf(gossip) })),
  /** Sends repeated join requests from its own address, each with a new uid. */
  sybil: ({ self, roster }) => {
    let selfId: string | undefined;
    let turn = 0;
    return {
      ...injecting<AkkaMessage>(JOIN_EVERY_MS, () => {
        if (selfId === undefined) return [];
        const identity = parseId(selfId);
        const f = idOf({ ...identity, uid: (identity.uid + ++turn) % MAX_UID });
        const message: AkkaMessage = { k: 'join', f };
        return roster.filter((to) => to !== self).map((to) => ({ to, message }));
      }),
      tell(to, message, stream) {
        selfId = message.f;
        return [outgoingMessage(to, message, stream)];
      },
    };
  },
};
