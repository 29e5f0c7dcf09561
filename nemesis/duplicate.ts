/** Delivers messages twice. */

import { type ProbabilisticFault, type ProbabilityArgument, probabilisticFault } from './arguments.ts';
import type { FaultDefinition } from './contract/nemesis.ts';

export type DuplicateFault = ProbabilisticFault<'duplicate'>;

export const duplicate: FaultDefinition<DuplicateFault, ProbabilityArgument> = {
  summary: 'deliver packets twice',
  ...probabilisticFault('duplicate', 0.1, 0.5),
  doc: 'delivers this fraction of messages twice: 0.1 or 10%',
  colour: '#16a085',
  heal: 'messages are no longer duplicated',
  needs: ['packets'],
  effect: ({ probability }) => ({ duplicateRate: probability }),
  link: {
    rule:
      ({ probability }) =>
      (message) => {
        if (message.random >= probability) return false;
        message.copies++;
        return true;
      },
    filter: ({ probability }) => ({ verdict: 'copy', share: probability }),
  },
};
