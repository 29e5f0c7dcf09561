/**
 * Slows members as the Lifeguard experiments do (Dadgar, Phillips, Currey, arXiv 1707.00788, section V): they block
 * just before each send and just after each receive for a time D, then run freely for a time I, and so on.
 */

import { halved, perWindow } from './arguments.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultDefinition } from './contract/nemesis.ts';
import { PLAN_LIMITS } from './contract/plan-limits.ts';
import { parseTargets, resolveTargets, sampleTargets, TARGETS_HELP, type TargetSpec } from './targets.ts';

export interface SlowFault extends MemberFault {
  readonly type: 'slow';
  /** The member blocks for the first `blockMs` of every `everyMs`. */
  readonly blockMs: number;
  readonly everyMs: number;
}

/**
 * The blocked time: D in the Lifeguard paper's range (128 ms to 32.8 s). Above the probe timeouts of the `quick`
 * settings profile, so that it is detected.
 */
const BLOCK_MS = 1024;
/** The unblocked time: I in the Lifeguard paper's range (1 ms to 16.4 s). */
const FREE_MS = 256;

export const slow: FaultDefinition<SlowFault, TargetSpec> = {
  type: 'slow',
  summary: `block network I/O for ${BLOCK_MS} of every ${BLOCK_MS + FREE_MS} ms`,
  flag: '--slow [targets]',
  doc:
    `blocks members' network I/O for ${BLOCK_MS} of every ${BLOCK_MS + FREE_MS} ms. ` +
    `Targets (default: minority): ${TARGETS_HELP}`,
  colour: '#d35400',
  family: 'process',
  heal: 'network I/O is no longer blocked',
  counts: 'messages',
  fields: ({ z, targets }) => ({
    targets,
    blockMs: z.number().gt(0).max(PLAN_LIMITS.timeMs),
    everyMs: z.number().gt(0).max(PLAN_LIMITS.timeMs),
  }),
  problem({ blockMs, everyMs }) {
    if (blockMs <= everyMs) return undefined;
    const hint = `use at most ${everyMs}`;
    return { at: 'blockMs', what: 'is longer than everyMs', given: String(blockMs), hint };
  },
  strength: ({ blockMs, everyMs }) => `${blockMs} of every ${everyMs} ms`,
  needs: ['blocked-io'],
  effect: ({ blockMs, everyMs, atMs, untilMs }) => ({ stallMs: blockMs < everyMs ? blockMs : untilMs - atMs }),
  weaker: (fault) => halved(fault, 'blockMs', 10),
  stall: {
    catchUpMs: ({ blockMs }) => blockMs,
    blockedUntilNs({ atMs, blockMs, everyMs }, nowNs) {
      const everyNs = everyMs * 1e6;
      const blockNs = blockMs * 1e6;
      const phase = (((nowNs - atMs * 1e6) % everyNs) + everyNs) % everyNs;
      return phase < blockNs ? nowNs + blockNs - phase : nowNs;
    },
  },
  parse: (text) => parseTargets(text, '--slow'),
  plan: (targets, context) =>
    perWindow(context, () => ({
      type: 'slow',
      ...resolveTargets(targets, context, '--slow'),
      blockMs: BLOCK_MS,
      everyMs: BLOCK_MS + FREE_MS,
    })),
  sample: sampleTargets,
};
