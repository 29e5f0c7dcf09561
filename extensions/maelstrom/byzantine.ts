/**
 * Byzantine behaviours for a Maelstrom node. The program is unmodified; its messages to other nodes are altered in
 * transit.
 */
import type { ByzantineBehaviour } from '../../impl/protocol.ts';
import { type MaelstromMessage, withShiftedNumbers } from './messages.ts';

/** Maximum number of a node's messages that are stored for replay. */
const MAX_REPLAY_MESSAGES = 100;

type Behaviour = ByzantineBehaviour<MaelstromMessage>;
type Tamper = (message: MaelstromMessage) => readonly MaelstromMessage[];

const falsify = (sent: MaelstromMessage): MaelstromMessage => ({ ...sent, body: withShiftedNumbers(sent.body) });

/**
 * Returns a behaviour that tampers only with messages to a random half of the nodes. `tell` intercepts each outgoing
 * message.
 */
function toHalf(tamper: Tamper): Behaviour {
  return ({ random, roster }) => {
    const deceived = new Set(random.sample(roster, Math.ceil(roster.length / 2)));
    return { tell: (to, sent) => (deceived.has(to) ? tamper(sent) : [sent]).map((message) => ({ to, message })) };
  };
}

export const NODE_BYZANTINE_BEHAVIOURS: Readonly<Record<string, Behaviour>> = {
  forge: () => ({ tell: (to, message) => [{ to, message: falsify(message) }] }),
  equivocate: toHalf((message) => [falsify(message)]),
  withhold: toHalf(() => []),
  replay: ({ random }) => {
    const sent: MaelstromMessage[] = [];
    return {
      tell(to, message) {
        const earlier = sent[random.int(Math.max(1, sent.length))];
        if (sent.length < MAX_REPLAY_MESSAGES) sent.push(message);
        const outgoing = { to, message };
        return earlier === undefined ? [outgoing] : [outgoing, { to, message: { ...earlier, dest: to } }];
      },
    };
  },
};
