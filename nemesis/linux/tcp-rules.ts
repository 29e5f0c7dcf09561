/**
 * The nftables rules that break single TCP connections. All rules for a connection are at one of its ends, where a set
 * of size 1 lets the kernel itself pick the next connection, however short-lived it is. They see the addresses that the
 * program sees, also behind the NAT of twins.
 */
import type { TcpMode } from '../tcp-fault.ts';
import type { Connection } from './tcp-connections.ts';

const TABLE = 'ip hearsay_tcp';
/** Packet mark: route to loopback, and drop there. TCP would take a drop at `output` for a local error, not for loss. */
const DISCARDED = 0x4ea8;
const ROUTES = 101;

/** Input for `ip -batch`, once for each namespace. */
export const DISCARD_ROUTE = `rule add pref 5 fwmark ${DISCARDED} table ${ROUTES}
route add default dev lo table ${ROUTES}
`;

export const LIST_TCP_RULES = `list table ${TABLE}\n`;

const HOOKS = {
  discard: 'filter hook prerouting priority -450',
  arrive: 'filter hook input priority 200',
  leave: 'route hook output priority -150',
} as const;

const ARRIVE = { chain: 'arrive', peer: 'ip saddr', key: 'ip saddr . tcp sport . tcp dport', drop: 'drop' };
const LEAVE = {
  chain: 'leave',
  peer: 'ip daddr',
  key: 'ip daddr . tcp dport . tcp sport',
  drop: `meta mark set ${DISCARDED}`,
};
type Direction = typeof ARRIVE;
const DIRECTIONS = [ARRIVE, LEAVE];

const SYN = 'tcp flags & (syn | ack) == syn';
const SYN_ACK = 'tcp flags & (syn | ack) == syn | ack';
const DATA = 'tcp flags & psh != 0';
/** Headers take at most 80 bytes, and Linux sets PSH on a short segment with data. */
const ONLY_HEADERS = 'tcp flags & (fin | rst | psh) == 0 meta length <= 80';

/**
 * Each set has the filter's connection or nothing: once it is `chosen`, if it is `outgoing`, once it has `carried` data,
 * once it was `reset`, and once a new connection has `reused` its ports. For `flap` they have several connections.
 */
const SETS = ['chosen', 'outgoing', 'carried', 'reset', 'reused'] as const;

/** `flap` resets connections after these numbers of data segments, which span the handshakes of most protocols. */
export const FLAP_SEGMENTS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];
/** This ends the loop of a program that redials without a pause. */
const MAX_FLAPS = 128;

/** What one fault does in a namespace. Only `flap` takes more than one connection. */
export interface ConnectionFilter {
  /** Unique in the namespace. */
  readonly number: number;
  readonly mode: TcpMode;
  /** A connection that is already established. */
  readonly established?: Connection | undefined;
  /** Takes the next connection that this end opens `to` one of these addresses, or accepts `from` one. */
  readonly next?: { readonly to: readonly string[]; readonly from: readonly string[] } | undefined;
  /** For `flap`: `FLAP_SEGMENTS`, in the order in which connections get them. */
  readonly lengths?: readonly number[] | undefined;
}

/** Returns the `nft -f -` input that replaces the rules. Filters keep their state, except for those `removed`. */
export function tcpBatch(filters: readonly ConnectionFilter[], removed: readonly number[] = []): string {
  const rules = [
    `discard meta mark ${DISCARDED} drop`,
    // These come first, so that no filter takes the connection of another.
    ...filters.flatMap(({ number: n }) =>
      DIRECTIONS.map(({ chain, key }) => `${chain} ${key} @chosen${n} ${key} != @reused${n} goto ${chain}${n}`),
    ),
    ...filters.flatMap(choosingRules),
    ...filters.filter(({ mode }) => mode === 'flap').map(countingRule),
    ...filters.flatMap((filter) =>
      DIRECTIONS.flatMap((way) => breakingRules(filter, way).map((rule) => `${way.chain}${filter.number} ${rule}`)),
    ),
  ];
  const lines = [
    `add table ${TABLE}`,
    // The hooks stay, because deleting one drops the packets that a delay holds.
    ...Object.entries(HOOKS).map(([chain, hook]) => `add chain ${TABLE} ${chain} { type ${hook}; }`),
    `flush table ${TABLE}`,
    ...removed.flatMap((number) => objectsOf(number)).map(([object]) => `delete ${object}`),
    ...filters.flatMap(({ number, mode }) => objectsOf(number, mode)).map((parts) => `add ${parts.join(' ')}`),
    ...filters.flatMap(elementsOf),
    ...rules.map((rule) => `add rule ${TABLE} ${rule}`),
  ];
  return `${lines.join('\n')}\n`;
}

function objectsOf(n: number, mode?: TcpMode): (readonly [object: string, body?: string])[] {
  const size = mode === 'flap' ? MAX_FLAPS : 1;
  const body = `{ type ipv4_addr . inet_service . inet_service; flags dynamic; size ${size}; }`;
  return [
    ...DIRECTIONS.map(({ chain }) => [`chain ${TABLE} ${chain}${n}`] as const),
    [`chain ${TABLE} segments${n}`],
    ...SETS.map((set) => [`set ${TABLE} ${set}${n}`, body] as const),
    [`counter ${TABLE} dropped${n}`],
  ];
}

function elementsOf({ number, established }: ConnectionFilter): string[] {
  if (established === undefined) return [];
  const { peerAddress, peerPort, localPort, isOutgoing } = established;
  return ['chosen', 'carried', ...(isOutgoing ? ['outgoing'] : [])].map(
    (set) => `add element ${TABLE} ${set}${number} { ${peerAddress} . ${peerPort} . ${localPort} }`,
  );
}

/** Adding to a full set ends a rule. Waiting for the SYN-ACK passes over the attempts to reach a member that is down. */
function choosingRules({ number: n, mode, next }: ConnectionFilter): string[] {
  const [flags, ofOutgoing] = mode === 'syn' ? [SYN, LEAVE] : [SYN_ACK, ARRIVE];
  return DIRECTIONS.flatMap((direction) => {
    const { chain, peer, key } = direction;
    const [peers, sets] = direction === ofOutgoing ? [next?.to, ['chosen', 'outgoing']] : [next?.from, ['chosen']];
    if (!peers?.length) return [];
    const additions = sets.map((set) => `add @${set}${n} { ${key} }`).join(' ');
    return `${chain} ${peer} { ${peers.join(', ')} } ${flags} ${key} != @chosen${n} ${additions} goto ${chain}${n}`;
  });
}

/** Counts the data segments of both directions, and returns to its caller only for the last one of a connection. */
function countingRule({ number, lengths = FLAP_SEGMENTS }: ConnectionFilter): string {
  const totals = lengths.map((_, index) => lengths.slice(0, index + 1).reduce((sum, length) => sum + length));
  const lasts = totals.map((total) => total - 1);
  return `segments${number} numgen inc mod ${totals.at(-1)} != { ${lasts.join(', ')} } accept`;
}

function breakingRules({ number: n, mode }: ConnectionFilter, direction: Direction): string[] {
  const { key, drop } = direction;
  const count = `counter name dropped${n}`;
  // Programs such as libp2p dial from their listening port, so their next connection has the same ports.
  const passReused = `${SYN} add @reused${n} { ${key} } accept`;
  const noteData = `${DATA} add @carried${n} { ${key} }`;
  const reject = `${key} @carried${n} tcp flags & rst == 0 add @reset${n} { ${key} } reject with tcp reset`;
  switch (mode) {
    case 'syn':
      return [`${count} ${drop}`];
    case 'handshake':
      return [passReused, `${ONLY_HEADERS} accept`, `${count} ${drop}`];
    case 'silence':
      return [passReused, `${key} @carried${n} ${count} ${drop}`, noteData];
    case 'reset':
      // The peer's ACK of the first data is answered with a RST. This end retransmits, and gets a RST in turn.
      if (direction === LEAVE) return [passReused, noteData];
      return [passReused, reject];
    case 'flap':
      // The last segment arrives but is never acknowledged, so its sender stays half-open until it transmits again.
      return [passReused, reject, `${DATA} jump segments${n}`, noteData];
  }
}

export interface FilterState {
  readonly connection: Connection;
  readonly droppedPackets: number;
  readonly resets: readonly Connection[];
}

/** Parses the output of `LIST_TCP_RULES`: by number, the filters that have a connection. */
export function readFilters(output: string): Map<number, FilterState> {
  const listed = [...output.matchAll(/set (\w+) \{[^{}]*elements = \{([^}]*)/g)];
  const sets = new Map(listed.map(([, name, text]) => [name, [...(text?.match(/[\d.]+ \. \d+ \. \d+/g) ?? [])]]));
  const states = new Map<number, FilterState>();
  for (const [, n, packets] of output.matchAll(/counter dropped(\d+) \{\s*packets (\d+)/g)) {
    const connectionsIn = (set: (typeof SETS)[number]): Connection[] =>
      (sets.get(`${set}${n}`) ?? []).map((key) => {
        const [peerAddress = '', peerPort, localPort] = key.split(' . ');
        const isOutgoing = sets.get(`outgoing${n}`)?.includes(key) === true;
        return { peerAddress, peerPort: Number(peerPort), localPort: Number(localPort), isOutgoing };
      });
    const [connection] = connectionsIn('chosen');
    if (connection === undefined) continue;
    states.set(Number(n), { connection, droppedPackets: Number(packets), resets: connectionsIn('reset') });
  }
  return states;
}
