/** Client for one Redis Cluster member: reads its view and slots, runs client operations, and makes it leave. */

import type {
  ListedEntry,
  Member,
  MemberObservation,
  MemberView,
  ObservingClient,
} from '../../../../domain/model/system.ts';
import { memberByAlias, registerAlias } from '../../../../harness/adapters/names-by-address.ts';
import type { Data, MemberStatus, Outcome } from '../../../../impl/protocol.ts';
import { TOPIC } from '../shared/event-claims.ts';
import { pollUntil } from '../shared/poll-until.ts';
import type { RedisSettings } from './redis-claims.ts';
import { registerAccess } from './redis-command.ts';
import { PORT, RedisConnections, RedisRejection } from './redis-connections.ts';
import { redisDirectives } from './redis-directives.ts';

export const SLOTS = 16_384;
/** Far longer than members need to discover each other. */
export const FORM_TIMEOUT_MS = 30_000;
/**
 * Shorter than the time after which a leaving member is killed, so that a stalled failover is reported as a refused
 * leave.
 */
const HANDOVER_TIMEOUT_MS = 4500;

export interface RedisNode {
  readonly id: string;
  /** Undefined if the node is not in the plan, or its address is not known yet. */
  readonly name: string | undefined;
  /** The node's client address, as `host:port`. */
  readonly socket: string;
  readonly flags: readonly string[];
  /** The id of the master that the node replicates, or `-`. */
  readonly master: string;
  readonly slots: readonly string[];
}

export const isSelf = ({ flags }: RedisNode): boolean => flags.includes('myself');

const hasNoAddress = ({ flags }: RedisNode): boolean => flags.includes('noaddr');

/** Formats a member's client address. The default port is omitted. */
function clientAddressOf({ address, port }: Pick<Member, 'address' | 'port'>): string {
  return port === undefined ? address : `${address}:${port}`;
}

/** Parses the reply to CLUSTER NODES. `names` maps client addresses (the default port omitted) to member names. */
export function readNodes(text: unknown, self: string, names: ReadonlyMap<string, string>): RedisNode[] {
  if (typeof text !== 'string') throw new Error('redis returned no node list');
  const lines = text.trim().split('\n');
  return lines.map((line) => {
    const [id = '', address = '', flags, master = '-', , , , state, ...slots] = line.trim().split(' ');
    if (flags === undefined || state === undefined) throw new Error(`cannot parse a line of CLUSTER NODES: ${line}`);
    const flagList = flags.split(',');
    const [socket = ''] = address.split('@');
    const name = flagList.includes('myself') ? self : (names.get(socket) ?? names.get(socket.split(':')[0] ?? ''));
    // A migrating slot is listed a second time, in brackets.
    return { id, name, socket, flags: flagList, master, slots: slots.filter((slot) => !slot.startsWith('[')) };
  });
}

function statusOf({ flags }: RedisNode): MemberStatus {
  if (flags.includes('fail')) return 'dead';
  return flags.includes('fail?') ? 'suspect' : 'alive';
}

/** Returns a node's roles. A master without slots serves no keys, so it has no role. */
export function rolesOf(self: Pick<RedisNode, 'flags' | 'slots'> | undefined): readonly string[] {
  if (self?.flags.includes('slave')) return ['replica'];
  return self !== undefined && self.slots.length > 0 ? ['master'] : [];
}

/**
 * Parses CLUSTER INFO and returns whether all keys are available, or undefined if there is no `cluster_state`. The
 * state is `fail` without a majority of masters or with an uncovered slot. With cluster-require-full-coverage off, only
 * the slot counts show the latter.
 */
export function readAvailability(info: string): boolean | undefined {
  const fields = new Map([...info.matchAll(/^(\w+):(\w+)/gm)].map(([, name, value]) => [name, value]));
  const state = fields.get('cluster_state');
  if (state === undefined) return undefined;
  const assigned = Number(fields.get('cluster_slots_assigned') ?? SLOTS);
  return state === 'ok' && assigned === SLOTS && Number(fields.get('cluster_slots_fail') ?? 0) === 0;
}

/**
 * Whether a node is a live member of the plan. A member that lost its state may still be listed under its old id, with
 * no address.
 */
export function isLiveMember(node: RedisNode): boolean {
  return node.name !== undefined && statusOf(node) === 'alive';
}

/**
 * Builds the view, skipping nodes in handshake. A member that restarted without its state is a new node to Redis, so it
 * may be listed twice; the live entry wins. Its old entry loses its address but is not marked failed, so it stands for
 * the member until there is a new one.
 */
function viewOf(nodes: readonly RedisNode[]): MemberView {
  const established = nodes.filter(({ flags }) => !flags.includes('handshake') && !flags.includes('noaddr'));
  const view: Record<string, MemberStatus> = {};
  for (const node of established) {
    const name = node.name ?? node.socket;
    if (view[name] !== 'alive') view[name] = statusOf(node);
  }
  for (const node of nodes.filter(hasNoAddress)) if (node.name !== undefined) view[node.name] ??= statusOf(node);
  return view;
}

/**
 * Lists all nodes but those in handshake, whose ids are random. A node's own address is omitted: peers take it from
 * their connections, so the one that it shows for itself may be out of date without harm. A peer without an address
 * cannot be reached, which is a wrong address too.
 */
function entriesOf(nodes: readonly RedisNode[]): ListedEntry[] {
  return nodes
    .filter(({ flags }) => !flags.includes('handshake'))
    .map((node) => {
      const listed = hasNoAddress(node) ? 'noaddr' : node.socket.replace(/:\d+$/, '') || undefined;
      const address = isSelf(node) ? undefined : listed;
      return { id: node.id, member: node.name, status: statusOf(node), address };
    });
}

/** Returns the hash slot of a key without a hash tag: its CRC16 (XMODEM) modulo the number of slots. */
function slotOf(key: string): number {
  let crc = 0;
  for (const byte of Buffer.from(key)) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit++) crc = ((crc << 1) ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
  }
  return crc % SLOTS;
}

function hasSlot(range: string, slot: number): boolean {
  const [first = 0, last = first] = range.match(/\d+/g)?.map(Number) ?? [];
  return first <= slot && slot <= last;
}

const hasIpAddress = (socket: string): boolean => /^[\d.]+:\d+$/.test(socket);

const MAX_REDIRECTS = 5;

/** Connects to one member, and also to the members that it redirects client operations to. */
export class RedisClient implements ObservingClient {
  readonly #member: Member<RedisSettings>;
  readonly #names: ReadonlyMap<string, string>;
  readonly #connections: RedisConnections;
  readonly #minReplicas: number;
  /** The latest node list. */
  #listed: readonly RedisNode[] = [];
  #owners: { readonly [range: string]: string } = {};
  #hasSynced = false;

  constructor(member: Member<RedisSettings>) {
    this.#member = member;
    this.#names = new Map([member, ...member.others].map((entry) => [clientAddressOf(entry), entry.name]));
    this.#connections = new RedisConnections(registerAccess(member));
    this.#minReplicas = redisDirectives(member.config).minReplicas;
  }

  send(...command: readonly string[]): Promise<unknown> {
    return this.sendTo(this.#member, ...command);
  }

  sendTo(member: Pick<Member, 'address' | 'port'>, ...command: readonly string[]): Promise<unknown> {
    return this.#connections.send(clientAddressOf(member), command);
  }

  /** Returns the node list of `member`, which defaults to this client's member. */
  async nodes(member: Pick<Member, 'name' | 'address' | 'port'> = this.#member): Promise<RedisNode[]> {
    const text = await this.#connections.send(clientAddressOf(member), ['CLUSTER', 'NODES']);
    const nodes = readNodes(text, member.name, this.#names);
    registerAlias(nodes.find(isSelf)?.id, member.name);
    // Prefer the node id: it survives an address change, and works if a node announces an address other than the one we
    // use.
    const named = nodes.map((node) => ({ ...node, name: memberByAlias(node.id) ?? node.name }));
    this.#listed = named;
    return named;
  }

  async view(): Promise<MemberObservation> {
    const nodes = await this.nodes();
    const roles = rolesOf(nodes.find(isSelf));
    // CLUSTER INFO counts the slots of a master without an address as served, although no client can reach it.
    const hasOrphanedSlots = nodes.some((node) => hasNoAddress(node) && node.slots.length > 0);
    const serves = hasOrphanedSlots ? false : await this.#fetchAvailability(roles.includes('master'));
    this.#owners = Object.fromEntries(
      nodes.flatMap(({ name, slots }) => (name === undefined ? [] : slots.map((range) => [`slots ${range}`, name]))),
    );
    const isReady = serves !== false && (!roles.includes('replica') || (await this.#isInSync()));
    return { members: viewOf(nodes), entries: entriesOf(nodes), owners: this.#owners, roles, serves, isReady };
  }

  /** Whether a replica has caught up with its master since it started. It is not asked again once it has. */
  async #isInSync(): Promise<boolean> {
    if (this.#hasSynced) return true;
    // The ACL user may not be allowed to run INFO.
    const info = await this.send('INFO', 'replication').catch((error) =>
      error instanceof RedisRejection ? '' : Promise.reject(error),
    );
    this.#hasSynced = !String(info).includes('master_link_status:down');
    return this.#hasSynced;
  }

  async #fetchAvailability(isMaster: boolean): Promise<boolean | undefined> {
    try {
      const isAvailable = readAvailability(String(await this.send('CLUSTER', 'INFO')));
      return isAvailable && (!isMaster || (await this.#hasEnoughReplicas()));
    } catch (error) {
      // The ACL user may not be allowed to run CLUSTER INFO.
      if (error instanceof RedisRejection) return undefined;
      throw error;
    }
  }

  /**
   * With `min-replicas-to-write`, a master that has fewer replicas rejects writes, which CLUSTER INFO does not show.
   */
  async #hasEnoughReplicas(): Promise<boolean> {
    if (this.#minReplicas === 0) return true;
    const [, good] = /^min_slaves_good_slaves:(\d+)/m.exec(String(await this.send('INFO', 'replication'))) ?? [];
    return good === undefined || Number(good) >= this.#minReplicas;
  }

  operate(f: string, value: Data): Promise<Outcome> {
    if (f === 'broadcast') return this.#run(f, ['PUBLISH', TOPIC, String(value)]);
    const { key, value: text = '' } = value as { readonly key: string; readonly value?: string };
    return this.#run(f, f === 'write' ? ['SET', key, text] : [f === 'delete' ? 'DEL' : 'GET', key]);
  }

  onDelivery(deliver: (value: Data) => void): Promise<void> {
    return this.#connections.subscribe(clientAddressOf(this.#member), TOPIC, deliver);
  }

  /** SET XX of a missing key passes every check of a write, but stores and replicates nothing. */
  probeWrite(key: string): Promise<Outcome> {
    return this.#run('write', ['SET', key, '', 'XX']);
  }

  ownerOf(key: string): string | undefined {
    const slot = slotOf(key);
    return Object.entries(this.#owners).find(([range]) => hasSlot(range, slot))?.[1];
  }

  async #run(f: string, command: readonly string[]): Promise<Outcome> {
    try {
      const reply = await this.#sendToOwner(command);
      return f === 'read' ? { type: 'ok', value: { value: reply as string | null } } : { type: 'ok' };
    } catch (error) {
      if (error instanceof RedisRejection) return { type: 'fail', error: error.message };
      throw error;
    }
  }

  /**
   * Translates the target of a redirect from the member at `from`. Members may announce addresses that are unreachable
   * from here, host names, `?` or no host at all. Unless that identifies one member, the slot's owner in the node list
   * at `from` counts.
   */
  async #reachableAddress(announced: string, slot: number, from: string): Promise<string> {
    const members = [this.#member, ...this.#member.others];
    const translate = (socket: string, name: string | undefined): string => {
      const peer = members.find((member) => member.name === name);
      return peer === undefined || (peer.port === undefined && hasIpAddress(socket)) ? socket : clientAddressOf(peer);
    };
    const [listed, other] = this.#listed.filter(({ socket }) => socket === announced);
    if (listed?.name !== undefined && other === undefined && !hasNoAddress(listed))
      return translate(announced, listed.name);
    if (hasIpAddress(announced) && (this.#member.port === undefined || this.#names.has(announced))) return announced;
    const source = members.find(
      (member) => from === clientAddressOf(member) || from === `${member.address}:${member.port ?? PORT}`,
    );
    // The operation has not been executed, whatever happens to this request.
    const nodes = await this.nodes(source).catch((error: Error) => Promise.reject(new RedisRejection(error.message)));
    const owner = nodes.find(({ slots }) => slots.some((range) => hasSlot(range, slot)));
    if (owner === undefined || hasNoAddress(owner))
      throw new RedisRejection(`MOVED ${slot} ${announced}, which is no known member`);
    return translate(owner.socket, owner.name);
  }

  /** Sends a command to the key's owner, following MOVED redirects like any cluster client. */
  async #sendToOwner(command: readonly string[]): Promise<unknown> {
    let address = clientAddressOf(this.#member);
    for (let redirects = 0; ; redirects++) {
      try {
        return await this.#connections.send(address, command);
      } catch (error) {
        const [, slot, next] = (error instanceof RedisRejection && /^MOVED (\d+) (.*:\d+)$/.exec(error.message)) || [];
        if (next === undefined || redirects === MAX_REDIRECTS) throw error;
        address = await this.#reachableAddress(next, Number(slot), address);
      }
    }
  }

  /**
   * Leaves like `redis-cli --cluster del-node`: all reachable members forget this one. A master with slots first fails
   * over to a replica. A master without a replica cannot leave.
   */
  async leave(): Promise<void> {
    const nodes = await this.nodes();
    const { id = '', slots = [] } = nodes.find(isSelf) ?? {};
    const others = nodes.filter((node) => node.id !== id && isLiveMember(node));
    const sendTo = ({ socket }: RedisNode, ...command: readonly string[]): Promise<unknown> =>
      this.#connections.send(socket, command);
    if (slots.length > 0) {
      const successor = others.find(({ master }) => master === id);
      if (successor === undefined) throw new Error('a master with slots and without a replica cannot be removed');
      await sendTo(successor, 'CLUSTER', 'FAILOVER');
      await pollUntil('the replica has not taken over', HANDOVER_TIMEOUT_MS, async () =>
        (await this.nodes()).every((node) => node.id !== id || node.slots.length === 0),
      );
    }
    const isForgotten = (node: RedisNode): Promise<boolean> =>
      sendTo(node, 'CLUSTER', 'FORGET', id).then(
        () => true,
        // A replica refuses to forget its master until it has learned of the new one. Unreachable members are skipped.
        (error: Error) => !error.message.includes('my master'),
      );
    await Promise.all(
      others.map((node) => pollUntil('a replica still follows it', FORM_TIMEOUT_MS, () => isForgotten(node))),
    );
    await this.send('CLUSTER', 'RESET', 'SOFT');
  }

  close(): void {
    this.#connections.close();
  }
}
