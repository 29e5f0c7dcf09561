/** Opens the simulator with a user's Maelstrom program in each member, and records their messages. */

import type { OpenCluster } from '../../../domain/model/cluster.ts';
import type { MessageWithBody, RecordedMessages } from '../../../harness/app/explain/value-trace.ts';
import { makeInterruptible } from '../../../harness/app/subjects/interruptible-sim.ts';
import { createOpenSim } from '../../../harness/clusters/sim/sim.ts';
import type { MessageTap } from '../../../harness/clusters/sim/sim-transport.ts';
import { createMemberLog } from '../../../harness/subjects/member-log.ts';
import { loadProgram, readProgram } from '../../sandbox/load-program.ts';
import { nodes } from '../declaration.ts';
import type { MaelstromMessage } from '../messages.ts';
import { createSimNode } from '../sim-node.ts';

const MAX_RECORDED_MESSAGES = 200_000;

/**
 * `path` is the `--program` argument. `onMessages` receives each run's message list, which grows as the run proceeds.
 */
export function createOpenSimNodes(path: string, onMessages: (recorded: RecordedMessages) => void): OpenCluster {
  const protocols = new Map([[nodes.name, createSimNode(loadProgram(readProgram(path), path))]]);
  return (options) => {
    const { recorded, tap } = recordMessageBodies();
    onMessages(recorded);
    return makeInterruptible(createOpenSim(protocols, { tap, createLogger: createMemberLog })(options));
  };
}

export function recordMessageBodies(): { readonly recorded: RecordedMessages; readonly tap: MessageTap } {
  const messages: (MessageWithBody & { readonly deliveredAt: number[] })[] = [];
  let isTruncated = false;
  return {
    recorded: {
      messages,
      get isTruncated() {
        return isTruncated;
      },
    },
    tap: {
      sent({ from, to, channel, kind, time, message }) {
        isTruncated ||= messages.length >= MAX_RECORDED_MESSAGES;
        const { body } = message as MaelstromMessage;
        if (!isTruncated) messages.push({ from, to, channel, kind, sentAt: time, deliveredAt: [], body });
      },
      delivered(index, time) {
        messages[index]?.deliveredAt.push(time);
      },
    },
  };
}
