/**
 * Fills members' state disks until the window ends. A member neither acknowledges a write that it cannot store nor
 * reports anything that depends on it. Messages that it would have sent meanwhile are lost (impl/protocol.ts,
 * `persist`).
 */

import { perWindow } from './arguments.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultDefinition } from './contract/nemesis.ts';
import { parseTargets, resolveTargets, sampleTargets, TARGETS_HELP, type TargetSpec } from './targets.ts';

export interface DiskFullFault extends MemberFault {
  readonly type: 'disk-full';
}

export const diskFull: FaultDefinition<DiskFullFault, TargetSpec> = {
  type: 'disk-full',
  summary: 'fill the disk',
  flag: '--disk-full [targets]',
  doc:
    "fills the disk that holds members' state, so that they acknowledge nothing that they cannot store. " +
    `Targets (default: minority): ${TARGETS_HELP}`,
  colour: '#5e35b1',
  family: 'process',
  heal: 'disk space is freed, and pending writes complete',
  counts: 'writes',
  fields: ({ targets }) => ({ targets }),
  strength: () => '',
  needs: ['disk'],
  effect: ({ atMs, untilMs }) => ({ stallMs: untilMs - atMs, limit: { resource: 'disk', max: 0 } }),
  needsLoad: true,
  parse: (text) => parseTargets(text, '--disk-full'),
  plan: (targets, context) =>
    perWindow(context, () => ({ type: 'disk-full', ...resolveTargets(targets, context, '--disk-full') })),
  sample: sampleTargets,
};
