/**
 * Preempts the goroutines of simulated Go services. extensions/go/services/preemption/ decides where and for how long.
 */

import type { Random } from '../impl/protocol.ts';
import { UserError } from '../util/errors.ts';
import { formatDuration, percent } from '../util/format.ts';
import { parseDuration, parseFraction } from '../util/units.ts';
import { halved, perWindow, splitArgument } from './arguments.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultDefinition } from './contract/nemesis.ts';

interface PreemptArgument {
  /** The fraction of call sites at which goroutines are preempted. A smaller one selects a subset of the same sites. */
  readonly fraction: number;
  /** The longest time for which a process has descheduled goroutines without a break. With 0 they only yield. */
  readonly stallMs: number;
}

export interface PreemptFault extends MemberFault, PreemptArgument {
  readonly type: 'preempt';
  /** Selects the sites. It is apart from the plan's seed, so that a race can recur under other network timings. */
  readonly seed: number;
}

const DEFAULT: PreemptArgument = { fraction: 0.25, stallMs: 1000 };
/** Calls of glue must return within their timeouts whatever the faults, so glue relies on this limit. */
export const MAX_STALL_MS = 2000;
const FRACTIONS = [0.1, 0.25, 0.25, 0.5, 0.5];
const STALLS_MS = [0, 200, 1000, MAX_STALL_MS, MAX_STALL_MS];
const USAGE = '--preempt 25%,1s';

export const preemptionOf = (targets: readonly string[], argument: PreemptArgument, random: Random) =>
  ({ type: 'preempt', targets, ...argument, seed: random.int(1e6) }) as const;

export const preempt: FaultDefinition<PreemptFault, PreemptArgument> = {
  type: 'preempt',
  summary: 'preempt goroutines at locks and channels: 25%,1s',
  flag: '--preempt [p,time]',
  doc:
    'preempts the goroutines of a simulated Go service at this fraction of its lock, channel and I/O calls, ' +
    `for up to this time (default: 25%,1s; at most ${formatDuration(MAX_STALL_MS)}). With 0ms they only yield`,
  colour: '#6d4c7d',
  family: 'process',
  defaultWindow: [0, 1],
  heal: 'goroutines run until they block',
  counts: 'preemption points',
  fields: ({ z, targets, probability }) => ({
    targets,
    fraction: probability,
    stallMs: z.number().min(0).max(MAX_STALL_MS),
    seed: z.number().int(),
  }),
  strength: ({ fraction, stallMs }) =>
    `${percent(fraction)} of sites${stallMs === 0 ? '' : `, up to ${formatDuration(stallMs)}`}`,
  needs: ['preemption'],
  effect: ({ stallMs }) => (stallMs === 0 ? {} : { stallMs }),
  weaker: (fault) => [
    ...(fault.stallMs === 0 ? [] : [{ ...fault, stallMs: 0 }]),
    ...halved(fault, 'fraction', 0.02),
    ...halved(fault, 'stallMs', 10),
  ],
  stall: { catchUpMs: ({ stallMs }) => stallMs },
  parse(text) {
    if (text === true) return DEFAULT;
    const [sites, time] = splitArgument(text, '--preempt', USAGE);
    const stallMs = time === undefined ? DEFAULT.stallMs : parseDuration(time, '--preempt');
    if (stallMs > MAX_STALL_MS)
      throw new UserError(`--preempt is longer than ${formatDuration(MAX_STALL_MS)}`, text, `write ${USAGE}`);
    return { fraction: parseFraction(sites, '--preempt'), stallMs };
  },
  plan: (argument, context) =>
    perWindow(context, () => preemptionOf(context.takenNames ?? context.members, argument, context.random)),
  sample: (random) => ({
    fraction: FRACTIONS[random.int(FRACTIONS.length)] as number,
    stallMs: STALLS_MS[random.int(STALLS_MS.length)] as number,
  }),
};

export const preempts = (fault: { readonly type: string }, member: string): fault is PreemptFault =>
  fault.type === preempt.type && (fault as PreemptFault).targets.includes(member);

export const hasPreemption = ({ faults }: { readonly faults: readonly { readonly type: string }[] }): boolean =>
  faults.some(({ type }) => type === preempt.type);
