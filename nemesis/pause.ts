/** Pauses members with SIGSTOP, like a long GC pause or a suspended VM, and resumes them. */

import { perWindow } from './arguments.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultDefinition } from './contract/nemesis.ts';
import { parseTargets, resolveTargets, sampleTargets, TARGETS_HELP, type TargetSpec } from './targets.ts';

export interface PauseFault extends MemberFault {
  readonly type: 'pause';
}

export const pause: FaultDefinition<PauseFault, TargetSpec> = {
  type: 'pause',
  summary: 'suspend, then resume',
  flag: '--pause [targets]',
  doc: `suspends processes, then resumes them. Targets (default: minority): ${TARGETS_HELP}`,
  colour: '#34495e',
  family: 'process',
  heal: 'the members are resumed',
  counts: 'members',
  fields: ({ targets }) => ({ targets }),
  strength: () => '',
  needs: ['pause'],
  effect: ({ atMs, untilMs }) => ({ process: 'pause', stallMs: untilMs - atMs }),
  process: () => ({ action: 'pause' }),
  parse: (text) => parseTargets(text, '--pause'),
  plan: (targets, context) =>
    perWindow(context, () => ({ type: 'pause', ...resolveTargets(targets, context, '--pause') })),
  sample: sampleTargets,
};
