/** Makes system calls of simulated Go services fail, with errors that their Linux man pages list. */
import { UserError, unknownName } from '../util/errors.ts';
import { percent } from '../util/format.ts';
import { parseFraction } from '../util/units.ts';
import { halved, perWindow } from './arguments.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultDefinition } from './contract/nemesis.ts';
import { resolveTargets, sampleTargets, type TargetSpec } from './targets.ts';

/** `sendto` sends datagrams; `recv` and `send` act on connections. A call's first error is its default. */
const SOCKET_ERRORS = {
  sendto: ['ENOBUFS', 'EPERM', 'ENETUNREACH'],
  connect: ['ENETUNREACH', 'EADDRNOTAVAIL', 'EPERM'],
  accept: ['EMFILE', 'ECONNABORTED'],
  recv: ['ECONNRESET', 'ETIMEDOUT'],
  send: ['EPIPE', 'ECONNRESET'],
} as const;
const FILE_ERRORS = {
  open: ['ENOSPC', 'EMFILE'],
  write: ['EIO', 'ENOSPC'],
  fsync: ['EIO', 'ENOSPC'],
  rename: ['ENOSPC', 'EIO'],
} as const;
const ERRORS = { ...SOCKET_ERRORS, ...FILE_ERRORS };

export type SocketCall = keyof typeof SOCKET_ERRORS;
export type SystemCall = keyof typeof ERRORS;
export type ErrorOf<Call extends SystemCall> = (typeof ERRORS)[Call][number];

const CALLS = Object.keys(ERRORS) as SystemCall[];
const FLAG = '--syscall-error';
const USAGE = `write calls and a rate, as in accept,sendto=EPERM,10%; the calls are ${CALLS.join(', ')}`;
const SAMPLED_RATES = [0.1, 0.5, 1, 1, 1];

interface Failures {
  readonly errors: { readonly [Call in SystemCall]?: ErrorOf<Call> | undefined };
  /** The fraction of these calls that fail. */
  readonly probability: number;
}

export interface SyscallErrorFault extends MemberFault, Failures {
  readonly type: 'syscall-error';
}

export const syscallError: FaultDefinition<SyscallErrorFault, Failures & { readonly targets?: TargetSpec }> = {
  type: 'syscall-error',
  summary: 'fail system calls of Go: accept,sendto=EPERM,10%',
  flag: `${FLAG} <calls>`,
  doc:
    `makes system calls of a simulated Go service fail: ${CALLS.join(', ')}. A call can name its error, and a rate can follow ` +
    '(default: 100%): accept,sendto=EPERM,10%. Targets follow "at" (default: minority)',
  colour: '#8a1c5c',
  family: 'process',
  heal: 'the calls succeed again',
  counts: 'system calls',
  fields: ({ z, targets, probability }) => ({
    targets,
    probability,
    errors: z.strictObject(Object.fromEntries(CALLS.map((call) => [call, z.enum(ERRORS[call]).optional()]))),
  }),
  strength: ({ errors, probability }) =>
    [...Object.entries(errors).map((entry) => entry.join('=')), percent(probability)].join(', '),
  needs: ['system-calls'],
  effect({ errors, probability, atMs, untilMs }) {
    const calls = Object.keys(errors);
    // TCP makes up for lost packets, but not for a failed call. A member may also wait for its disk, or exit.
    return {
      failsCalls: calls.some((call) => call in FILE_ERRORS) ? 'files' : 'sockets',
      ...(calls.includes('sendto') && { lossRate: probability }),
      ...(calls.some((call) => call !== 'sendto') && { stallMs: untilMs - atMs }),
    };
  },
  weaker(fault) {
    const all = Object.entries(fault.errors);
    const fewer = all.length === 1 ? [] : all.map((dropped) => all.filter((entry) => entry !== dropped));
    return [
      ...fewer.map((kept) => ({ ...fault, errors: Object.fromEntries(kept) })),
      ...halved(fault, 'probability', 0.05),
    ];
  },
  parse(text) {
    const parts = text === true ? [] : text.split(',').map((part) => part.trim());
    const probability = /^[\d.-]/.test(parts.at(-1) ?? '') ? parseFraction(parts.pop() as string, FLAG) : 1;
    if (parts.length === 0) throw new UserError(`${FLAG} needs a call`, text === true ? undefined : text, USAGE);
    const errors = Object.fromEntries(parts.map(parseCall));
    if (Object.keys(errors).length < parts.length)
      throw new UserError(`${FLAG} names a call twice`, String(text), 'give each call one error');
    return { errors, probability };
  },
  plan: ({ targets = { type: 'minority' }, ...failures }, context) =>
    perWindow(context, () => ({ type: 'syscall-error', ...failures, ...resolveTargets(targets, context, FLAG) })),
  sample(random, members) {
    // A subject makes only some of the calls, so a fault has many. Shrinking finds the one that matters.
    const calls = random.sample(CALLS, 1 + random.int(CALLS.length));
    return {
      errors: Object.fromEntries(calls.map((call) => [call, ERRORS[call][random.int(ERRORS[call].length)]])),
      probability: SAMPLED_RATES[random.int(SAMPLED_RATES.length)] ?? 1,
      targets: sampleTargets(random, members),
    };
  },
};

function parseCall(text: string): readonly [SystemCall, string] {
  const [name = '', ...rest] = text.split('=');
  const call = CALLS.find((known) => known === name);
  if (call === undefined) throw unknownName(`${FLAG} has an unknown call`, name, CALLS, USAGE);
  const error = rest.length === 0 ? ERRORS[call][0] : ERRORS[call].find((one) => one === rest.join('=').toUpperCase());
  if (error !== undefined) return [call, error];
  throw new UserError(`${FLAG} has an unknown error for ${call}`, text, `use one of ${ERRORS[call].join(', ')}`);
}
