/**
 * Resets or silences single TCP connections, while the members stay reachable. A plan cannot know which connections a
 * system has, so the backend chooses one when the fault starts (linux/tcp-connections.ts).
 */
import { UserError, unknownName } from '../util/errors.ts';
import type { FaultBase, LinkFault } from './contract/fault.ts';
import type { FaultKind, RequestedNemesis } from './contract/nemesis.ts';

const MODES = ['reset', 'silence', 'handshake', 'syn', 'flap'] as const;
export type TcpMode = (typeof MODES)[number];

export interface TcpFault extends LinkFault {
  readonly type: 'tcp-fault';
  readonly mode: TcpMode;
  /** A silenced connection stays silent after the fault, as behind a firewall that has lost its state. */
  readonly isPermanent?: true | undefined;
}

interface TcpArgument {
  /** One for each fault of a window, in the order of their starts. */
  readonly modes: readonly TcpMode[];
  readonly isPermanent: boolean;
}

const FLAG = '--tcp-fault';
const PERMANENT = 'permanent';
const MAX_COUNT = 32;
const USAGE = `write any of ${MODES.join(', ')}, a number of connections, and ${PERMANENT}, as in reset,handshake,6`;
/** The faults of a window start within this fraction of it, so that each silence can outlast a system's timeouts. */
const START_SPREAD = 0.25;
/** Linux's retransmission timeouts: the first of a SYN (TCP_TIMEOUT_INIT), and the longest (TCP_RTO_MAX). */
const RTO_MS = { initial: 1000, max: 120_000 } as const;

const silences = (mode: TcpMode): boolean => mode !== 'reset' && mode !== 'flap';

export const isTcpFault = (fault: FaultBase): fault is TcpFault => fault.type === tcpFault.type;

export const tcpFault: FaultKind<TcpFault> & RequestedNemesis<TcpFault, TcpArgument> = {
  type: 'tcp-fault',
  summary: `break single connections: ${MODES.join(', ')}`,
  flag: `${FLAG} [modes]`,
  doc:
    'breaks single TCP connections between the members of a real system. Modes: reset; silence, nothing more arrives; ' +
    'handshake, a new connection is accepted and nothing arrives; syn, a new connection gets no answer; ' +
    'flap, each new connection is reset after a few messages. Default: one of each. ' +
    `A number of connections can follow, and ${PERMANENT}, with which a silence never ends: reset,handshake,6`,
  colour: '#b03a00',
  family: 'link',
  // The second half of the load leaves time for TCP's backoff.
  defaultWindow: [0.1, 0.5],
  heal: 'a silenced connection resumes with its next retransmission',
  counts: 'connections',
  fields: ({ z, links }) => ({ links, mode: z.enum(MODES), isPermanent: z.literal(true).optional() }),
  problem: ({ mode, isPermanent }) =>
    !silences(mode) && isPermanent
      ? { at: 'isPermanent', what: 'does not apply to a reset', given: undefined, hint: 'remove it' }
      : undefined,
  strength: ({ mode, isPermanent }) => (isPermanent ? `${mode}, ${PERMANENT}` : mode),
  needs: ['tcp-connections'],
  // The connection may be all that two members have, so in the worst case the fault acts like a partition.
  effect: ({ mode }) => ({ lossRate: 1, connection: silences(mode) ? 'silenced' : 'reset' }),
  // The timeout doubles with each retransmission or redial, so the next one can take as long again as the fault did.
  drainMs: ({ mode, atMs, untilMs }) => (mode === 'reset' ? 0 : Math.min(untilMs - atMs + RTO_MS.initial, RTO_MS.max)),
  weaker: ({ isPermanent, ...healing }) => (isPermanent ? [healing] : []),
  parse: (text) => (text === true ? { modes: MODES, isPermanent: false } : parseModes(text)),
  plan: ({ modes, isPermanent }, { windows }) =>
    windows.flatMap(({ atMs, untilMs }) =>
      modes.map((mode, index) => {
        const startMs = atMs + Math.floor((START_SPREAD * (untilMs - atMs) * index) / modes.length);
        return {
          type: 'tcp-fault' as const,
          links: 'all' as const,
          mode,
          ...(isPermanent && silences(mode) && { isPermanent }),
          atMs: startMs,
          // The other half is for the backoff between the redials.
          untilMs: mode === 'flap' ? Math.ceil((startMs + untilMs) / 2) : untilMs,
        };
      }),
    ),
};

function parseModes(text: string): TcpArgument {
  const parts = text.split(',').map((part) => part.trim());
  const numbers = parts.filter((part) => /^[\d.+-]/.test(part));
  if (numbers.length > 1 || parts.includes('') || new Set(parts).size < parts.length)
    throw new UserError(`${FLAG} is malformed`, text, USAGE);
  const named = parts.filter((part) => part !== PERMANENT && !numbers.includes(part)).map(parseMode);
  const modes = named.length === 0 ? MODES : named;
  const count = Number(numbers[0] ?? modes.length);
  const minCount = Math.max(1, named.length);
  if (!Number.isInteger(count) || count < minCount || count > MAX_COUNT) {
    const hint = `write a whole number from ${minCount} to ${MAX_COUNT}; --fault-every repeats the faults`;
    throw new UserError(`${FLAG} has an invalid number of connections`, text, hint);
  }
  const cycled = Array.from({ length: count }, (_, index) => modes[index % modes.length] as TcpMode);
  const isPermanent = parts.includes(PERMANENT);
  if (isPermanent && !cycled.some(silences))
    throw new UserError(`${FLAG} has no silence to make ${PERMANENT}`, text, `write silence,${PERMANENT}`);
  return { modes: cycled, isPermanent };
}

function parseMode(name: string): TcpMode {
  const mode = MODES.find((known) => known === name);
  if (mode === undefined) throw unknownName(`${FLAG} has an unknown mode`, name, [...MODES, PERMANENT], USAGE);
  return mode;
}
