/** Flips bits in messages. The receiver's checksum must detect this, so that corruption amounts to loss. */

import { type ProbabilisticFault, type ProbabilityArgument, probabilisticFault } from './arguments.ts';
import type { FaultDefinition } from './contract/nemesis.ts';

export type CorruptFault = ProbabilisticFault<'corrupt'>;

export const corrupt: FaultDefinition<CorruptFault, ProbabilityArgument> = {
  summary: 'flip random bits',
  ...probabilisticFault('corrupt', 0.05, 0.2),
  doc: 'flips random bits in this fraction of messages: 0.05 or 5%',
  colour: '#8e44ad',
  heal: 'messages are no longer corrupted',
  needs: ['packets'],
  effect: ({ probability }) => ({ lossRate: probability }),
  link: {
    rule:
      ({ probability }) =>
      (message) => {
        if (message.random >= probability) return false;
        message.isCorrupt = true;
        return true;
      },
  },
};
