/** Skews wall clocks, some ahead and some behind. */

import { halved, parseSkew, perWindow, splitArgument } from './arguments.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultDefinition } from './contract/nemesis.ts';
import { PLAN_LIMITS } from './contract/plan-limits.ts';
import { parseTargets, pickThird, resolveTargets, type TargetSpec } from './targets.ts';

interface ClockSkewArgument {
  readonly skewMs: number;
  /** Target members. Defaults to a random third, alternately ahead and behind. */
  readonly victims?: TargetSpec;
}

export interface ClockSkewFault extends MemberFault {
  readonly type: 'clock-skew';
  /** Added to the wall clock until the end of the window; may be negative. */
  readonly skewMs: number;
}

export const clockSkew: FaultDefinition<ClockSkewFault, ClockSkewArgument> = {
  type: 'clock-skew',
  summary: 'offset wall clocks: 500ms, -1h',
  flag: '--clock-skew <offset[,targets]>',
  doc:
    'offsets the wall clocks of a random third of the members, some ahead and some behind: 500ms, 1h. ' +
    'With a sign it offsets all clocks (-1h), or those of the targets (-1h,one)',
  colour: '#1abc9c',
  family: 'clock',
  heal: 'wall clocks are reset to the correct time',
  counts: 'clock readings',
  fields: ({ z, targets }) => ({ targets, skewMs: z.number().min(-PLAN_LIMITS.timeMs).max(PLAN_LIMITS.timeMs) }),
  strength: ({ skewMs }) => `${skewMs} ms`,
  needs: ['wall-clock'],
  effect: ({ skewMs }) => ({ wallErrorMs: Math.abs(skewMs) }),
  weaker: (fault) => halved(fault, 'skewMs', 10),
  clock: {
    wallErrorMs: ({ skewMs }) => skewMs,
  },
  parse(text) {
    const usage = '--clock-skew 500ms, --clock-skew -1h or --clock-skew -1h,one';
    const [first, second] = splitArgument(text, '--clock-skew', usage);
    const { skewMs, isTogether } = parseSkew(first, '--clock-skew');
    if (second !== undefined) return { skewMs, victims: parseTargets(second, '--clock-skew') };
    return isTogether ? { skewMs, victims: { type: 'all' } } : { skewMs };
  },
  plan({ skewMs, victims: chosen }, context) {
    if (chosen !== undefined) {
      const resolved = resolveTargets(chosen, context, '--clock-skew');
      return perWindow(context, () => ({ type: 'clock-skew', ...resolved, skewMs }));
    }
    return context.windows.flatMap(({ atMs, untilMs }) => {
      const victims = context.random.shuffle(pickThird(context.members, context.random));
      return [1, -1].flatMap((sign) => {
        const targets = context.members.filter((name) => victims.indexOf(name) % 2 === (sign === 1 ? 0 : 1));
        if (targets.length === 0) return [];
        return [{ type: 'clock-skew' as const, targets, skewMs: sign * skewMs, atMs, untilMs }];
      });
    });
  },
  sample: (random) => ({ skewMs: 10 * (1 + random.int(500)) }),
  // Skews of up to a minute, because a program may trust its clock for as long as its nodes have to converge.
  sampleForProgram: (random) => ({ skewMs: 10 * (1 + random.int(500)) * (random.int(2) === 0 ? 1 : 12) }),
};
