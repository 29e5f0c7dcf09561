/**
 * HashiCorp Consul: a few servers replicate a key-value store with Raft, and all agents, servers and clients, discover
 * each other with Serf gossip. The `register` workload writes keys through any member.
 */

import type {
  Member,
  MemberObservation,
  MemberView,
  ObservingClient,
  System,
} from '../../../../domain/model/system.ts';
import { memberByAlias, namesByAddress, registerAlias } from '../../../../harness/adapters/names-by-address.ts';
import { consulProfiles } from '../../../../impl/consul/profiles.ts';
import { pushPullScale } from '../../../../impl/primitives/push-pull-scale.ts';
import type { Data, MemberStatus, Outcome } from '../../../../impl/protocol.ts';
import { flagValue, specificAddress } from '../shared/command-line.ts';
import { TOPIC, userEventClaims, userEventLimit } from '../shared/event-claims.ts';
import { unlessProbesAreFast, unlessStarted, unlessWorkload } from '../shared/ignored-settings.ts';
import { requestWith } from '../shared/member-tls.ts';
import { pollUntil, withClient } from '../shared/poll-until.ts';
import { certificatesOf } from '../shared/run-certificates.ts';
import { serfSteps } from '../shared/serf-steps.ts';
import { type NamedEntry, viewOfEntries } from '../shared/view-entries.ts';
import {
  type ConsulSettings,
  consulBounds,
  consulClaims,
  consulProblem,
  consulRetentionMs,
  consulSettings,
  RECONNECT_MS,
} from './consul-claims.ts';
import { consulCommand, recoveryToken } from './consul-command.ts';
import { readConsulConfig } from './consul-config.ts';
import { keysOfLines } from './consul-file.ts';
import { consulCommandLine } from './consul-flags.ts';
import { type AgentSelf, compareAgent } from './consul-read-back.ts';
import { readConsulSettings } from './consul-settings.ts';
import { HTTPS_PORT, isReachedByHttps } from './consul-tls.ts';

const PORT = 8500;
const RAFT_PORT = 8300;
/** Just above the 7 s for which Consul blocks a request while there is no leader. */
const RESPONSE_TIMEOUT_MS = 8000;
/** A leaving server takes 14 s to exit. */
const LEAVE_MS = 20_000;

/** Serf's numeric member states. A member is `leaving` (2) until its leave intent has reached the others. */
const STATUSES: Readonly<Record<number, MemberStatus>> = { 1: 'alive', 2: 'left', 3: 'left', 4: 'dead' };

interface ConsulMemberEntry {
  readonly Name?: unknown;
  readonly Addr?: unknown;
  readonly Status?: unknown;
  readonly Tags?: { readonly role?: unknown };
}

/** Parses the response of /v1/agent/members. */
function readEntries(body: unknown, names: ReadonlyMap<string, string>): NamedEntry[] {
  if (!Array.isArray(body)) throw new Error('consul returned no member list');
  const knownNames = new Set(names.values());
  return body.map(({ Name: id, Addr: address, Status: code }: ConsulMemberEntry) => {
    const status = STATUSES[Number(code)];
    if (typeof id !== 'string' || status === undefined) throw new Error(`consul lists ${id} as ${code}`);
    const member = knownNames.has(id) ? id : (memberByAlias(id) ?? names.get(String(address)) ?? id);
    return { id, member, status, address: typeof address === 'string' ? address : undefined };
  });
}

/**
 * The other servers remove a failed server and then list it as left, although it never left. It stays dead here if it
 * was dead in `before`, the member's previous view.
 */
export function readMembers(body: unknown, names: ReadonlyMap<string, string>, before: MemberView = {}): MemberView {
  const staysDead = ({ member, status }: NamedEntry): boolean => status === 'left' && before[member] === 'dead';
  return viewOfEntries(
    readEntries(body, names).map((entry) => (staysDead(entry) ? { ...entry, status: 'dead' } : entry)),
  );
}

/** The request definitely had no effect: Consul rejected it, or the connection was refused. */
class ConsulRejection extends Error {}

/**
 * Errors that mean Consul definitely did not forward the write, as does any status below 500. Other errors are
 * indeterminate.
 */
const DEFINITE_FAILURE = /No cluster leader|No known Consul servers|failed to get conn|invalid key name/;

/** The requests that an agent's recovery token permits. */
const AGENT_PATH = /^agent\/(members|self|leave|join)/;

function withHttps(member: Member<ConsulSettings>): Member<ConsulSettings> {
  if (!isReachedByHttps(keysOfLines(member.config))) return member;
  const { ca, cert, key } = certificatesOf(member);
  return { ...member, port: HTTPS_PORT, tls: { ca: [ca], cert, key } };
}

class ConsulClient implements ObservingClient {
  readonly #name: string;
  /** The address that the member advertises to its peers. */
  #address: string;
  readonly #url: string;
  readonly #send: ReturnType<typeof requestWith>;
  readonly #names: ReadonlyMap<string, string>;
  readonly #authHeaders: Readonly<Record<string, string>>;
  readonly #agentHeaders: Readonly<Record<string, string>>;
  readonly #readMode: ConsulSettings['reads'];
  #view: MemberView = {};
  /** The batch of reads that started in the current tick. */
  #batch: { readonly keys: string[]; readonly values: Promise<ReadonlyMap<string, string>> } | undefined;
  #abort = new AbortController();
  /** The Helm chart's readiness probes ask this of servers and clients. */
  #knowsLeader = false;
  #isAskingForLeader = false;

  constructor(member: Member<ConsulSettings>) {
    const { name, address, port = PORT, password, tls, settings } = withHttps(member);
    this.#name = name;
    this.#address = address;
    this.#url = `${tls === undefined ? 'http' : 'https'}://${address}:${port}/v1/`;
    this.#send = requestWith(tls);
    this.#names = namesByAddress(member);
    this.#authHeaders = password === undefined ? {} : { 'x-consul-token': password };
    this.#agentHeaders = { ...(settings.acl === true && { 'x-consul-token': recoveryToken() }), ...this.#authHeaders };
    this.#readMode = settings.reads;
  }

  /**
   * A server without a leader is unavailable. It lists itself as suspect, so that no run starts or ends in this state.
   */
  async view(): Promise<MemberObservation> {
    const body = (await this.json('agent/members')) as readonly ConsulMemberEntry[];
    // The member that had this address before may still be listed.
    const isSelf = ({ Addr: address, Name: name }: ConsulMemberEntry): boolean =>
      address === this.#address && (name === this.#name || ![...this.#names.values()].includes(String(name)));
    if (!Array.isArray(body) || !body.some(isSelf)) await this.#identify();
    this.#view = readMembers(body, this.#names, this.#view);
    const entries = readEntries(body, this.#names);
    // Servers are tagged with the role `consul`.
    if (body.some((entry) => isSelf(entry) && entry.Tags?.role === 'consul')) {
      // A server responds locally. A client agent would forward this to a server, which may be down.
      const leader = await this.json('status/leader');
      const roles = leader === `${this.#address}:${RAFT_PORT}` ? ['server', 'leader'] : ['server'];
      this.#knowsLeader = leader !== '';
      const members: MemberView = this.#knowsLeader ? this.#view : { ...this.#view, [this.#name]: 'suspect' };
      return { members, entries, roles, serves: this.#knowsLeader, isReady: this.#knowsLeader };
    }
    if (!this.#knowsLeader && !this.#isAskingForLeader) void this.#askForLeader();
    // A client agent would have to ask a server whether it can serve clients.
    return { members: this.#view, entries, roles: ['client'], isReady: this.#knowsLeader };
  }

  /** A client agent forwards this request, so its view must not wait for the response. */
  async #askForLeader(): Promise<void> {
    this.#isAskingForLeader = true;
    this.#knowsLeader = Boolean(await this.json('status/leader').catch(() => ''));
    this.#isAskingForLeader = false;
  }

  /**
   * Learns the member's name and advertised address, which on a shared network differs from the address that hearsay
   * connects to.
   */
  async #identify(): Promise<void> {
    const { Member: self } = (await this.json('agent/self')) as { readonly Member?: ConsulMemberEntry };
    if (typeof self?.Name !== 'string' || typeof self.Addr !== 'string') return;
    registerAlias(self.Name, this.#name);
    this.#address = self.Addr;
  }

  async operate(f: string, value: Data): Promise<Outcome> {
    const { key, value: text = '' } = value as { readonly key: string; readonly value?: string };
    const path = `kv/${encodeURIComponent(key)}`;
    try {
      if (f === 'read') return { type: 'ok', value: { value: await this.#read(key) } };
      if (f === 'broadcast') await this.#request('PUT', `event/fire/${TOPIC}`, String(value));
      else if (f === 'write') await this.#request('PUT', path, text);
      else await this.#request('DELETE', path);
      return { type: 'ok' };
    } catch (error) {
      if (error instanceof ConsulRejection) return { type: 'fail', error: error.message };
      throw error;
    }
  }

  /** The agent answers from its own ring buffer of recent events. */
  async deliveries(): Promise<readonly Data[]> {
    const events = (await this.json(`event/list?name=${TOPIC}`)) as readonly { readonly Payload: string | null }[];
    return events.map(({ Payload: payload }) => Buffer.from(payload ?? '', 'base64').toString());
  }

  /** Reads a key. Concurrent reads share one request, because each member gets up to 100 final reads. */
  async #read(key: string): Promise<string | null> {
    if (this.#batch === undefined) {
      const keys: string[] = [];
      const values = Promise.resolve().then(() => {
        this.#batch = undefined;
        return this.#readAll(keys);
      });
      this.#batch = { keys, values };
    }
    this.#batch.keys.push(key);
    return (await this.#batch.values).get(key) ?? null;
  }

  async #readAll(keys: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const [first = '', ...more] = keys;
    const mode = this.#readMode === 'default' ? '' : `&${this.#readMode}`;
    if (more.length === 0) {
      const value = await this.#request('GET', `kv/${encodeURIComponent(first)}?raw${mode}`);
      return new Map(value === undefined ? [] : [[first, value]]);
    }
    let commonPrefix = first;
    while (!more.every((key) => key.startsWith(commonPrefix))) commonPrefix = commonPrefix.slice(0, -1);
    const found = await this.json(`kv/${encodeURIComponent(commonPrefix)}?recurse${mode}`);
    const entries = (found ?? []) as readonly { readonly Key: string; readonly Value: string | null }[];
    return new Map(entries.map(({ Key: key, Value: value }) => [key, Buffer.from(value ?? '', 'base64').toString()]));
  }

  async leave(): Promise<void> {
    // The response arrives only after the member has left, so `close` must not abort this request.
    const signal = AbortSignal.timeout(LEAVE_MS);
    const request = { method: 'PUT', headers: this.#agentHeaders, signal };
    const { status, text } = await this.#send(`${this.#url}agent/leave`, request);
    if (status >= 300) throw new ConsulRejection(`consul answered ${status}: ${text.trim().slice(0, 200)}`);
  }

  async put(path: string): Promise<void> {
    await this.#request('PUT', path);
  }

  async json(path: string): Promise<unknown> {
    return JSON.parse((await this.#request('GET', path)) ?? 'null');
  }

  /**
   * Returns the response body, or undefined on 404. Rejects with a ConsulRejection if the request definitely had no
   * effect.
   */
  async #request(method: string, path: string, body?: string): Promise<string | undefined> {
    let response: { readonly status: number; readonly text: string };
    try {
      response = await this.#send(this.#url + path, {
        method,
        headers: AGENT_PATH.test(path) ? this.#agentHeaders : this.#authHeaders,
        signal: AbortSignal.any([this.#abort.signal, AbortSignal.timeout(RESPONSE_TIMEOUT_MS)]),
        ...(body === undefined ? {} : { body }),
      });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ECONNREFUSED') throw new ConsulRejection('no connection');
      throw error;
    }
    const { text } = response;
    if (response.status < 300) return text;
    if (response.status === 404) return undefined;
    const message = `consul answered ${response.status}: ${text.trim().slice(0, 200)}`;
    const isDefinite = response.status < 500 || DEFINITE_FAILURE.test(text);
    throw Object.assign(isDefinite ? new ConsulRejection(message) : new Error(message), { isRejection: true });
  }

  close(): void {
    this.#abort.abort();
    this.#abort = new AbortController();
  }
}

/** A leader is elected within 5 to 10 s. */
const FORM_TIMEOUT_MS = 60_000;
const READINESS_KEY = 'hearsay-ready';

interface RaftConfiguration {
  readonly Servers?: readonly { readonly Voter: boolean }[];
}

/** Waits until all servers vote and all members accept writes. Gossip converges long before that. */
async function form(members: readonly Member<ConsulSettings>[]): Promise<void> {
  const clients = members.map((member) => new ConsulClient(member));
  const { servers } = (members[0] as Member<ConsulSettings>).settings;
  try {
    await pollUntil(`not all ${servers} servers are voters`, FORM_TIMEOUT_MS, async () => {
      const raftConfig = await clients[0]?.json('operator/raft/configuration').catch(() => undefined);
      const { Servers: raftServers = [] } = (raftConfig ?? {}) as RaftConfiguration;
      return raftServers.filter(({ Voter: votes }) => votes).length === servers;
    });
    for (const [index, client] of clients.entries()) {
      await pollUntil(`${members[index]?.name} does not accept writes`, FORM_TIMEOUT_MS, async () => {
        const outcome = await client.operate('write', { key: READINESS_KEY, value: 'x' }).catch(() => undefined);
        return outcome?.type === 'ok';
      });
    }
    await clients[0]?.operate('delete', { key: READINESS_KEY });
  } finally {
    for (const client of clients) client.close();
  }
}

const operatorSteps = serfSteps<ConsulSettings>(({ name, address, port }, member) => {
  const client = new ConsulClient({ ...member, name, address, port, others: [] });
  return {
    members: async () => readMembers(await client.json('agent/members'), namesByAddress(member)),
    forceLeave: (target, prune) => client.put(`agent/force-leave/${target}${prune ? '?prune' : ''}`),
    join: (peer) => client.put(`agent/join/${peer}`),
    close: () => client.close(),
  };
});

/** An agent's default client address. */
const LOOPBACK = '127.0.0.1';

export const consul: System<ConsulSettings, ObservingClient> = {
  name: 'consul',
  summary: 'HashiCorp Consul: servers with a key-value store, and clients, in one gossip pool',
  source: 'consul agent, as installed',
  role: 'membership',
  workloads: ['membership', 'register', 'broadcast'],
  usualWorkloads: ['membership', 'register'],
  messageLimit(_, { config }, workload) {
    // The name gets the prefix `consul:event:`, and the payload 60 bytes with an id (`UserEvent` in user_event.go).
    if (workload === 'broadcast') return userEventLimit(13 + 60);
    const maxBytes = Number(keysOfLines(config)['limits.kv_max_value_size'] ?? 512 * 1024);
    return { maxBytes, reason: 'a value has at most limits.kv_max_value_size bytes' };
  },
  probing: { shards: () => 1 },
  settings: consulSettings,
  timers: [RECONNECT_MS, 'retryIntervalMs', 'probeIntervalMs'],
  syncIntervalScale: pushPullScale,
  tuning: { probeIntervalMs: [0.6], raftMultiplier: [1 / 5] },
  checkSettings: consulProblem,
  ignoredSettings: ({ probeIntervalMs }, workloads, context) => ({
    ...unlessStarted(['cleanupDeadServers', 'tls', 'acl'], context),
    ...unlessProbesAreFast(probeIntervalMs, consulSettings.probeTimeoutMs.default, context),
    reads: unlessWorkload('register', workloads),
  }),
  converges: true,
  claims: [...consulClaims, ...userEventClaims(() => consulProfiles.lan)],
  bounds: consulBounds,
  retentionMs: consulRetentionMs,
  memberRoles: {
    server: 'stores the data and votes',
    leader: 'the server that handles all writes',
    client: 'forwards requests to a server',
  },
  operatorSteps,
  program: 'consul',
  install: 'download it from developer.hashicorp.com/consul/install (Debian has no package)',
  versionFlag: 'version',
  hasClientTls: true,
  unlistedBecause:
    'Consul hides members from clients without node:read: set HEARSAY_PASSWORD to a token with that permission',
  clientPort: PORT,
  readyWhen: 'it knows a leader',
  usualTimeMs: 70_000,
  // Three servers and four clients.
  usualMembers: 7,
  leaveMs: LEAVE_MS,
  // The mean over a cluster: a client takes about 4 s to leave, and a server at a new address is accepted after about
  // 50 s.
  restartMs: 30_000,
  bindsNameToAddress: true,
  readConfig: readConsulConfig,
  async readBackConfig(member) {
    const self = await withClient(new ConsulClient(member), (client) => client.json('agent/self'));
    return compareAgent(member, self as AgentSelf);
  },
  // With retry_max and server_rejoin_age_max.
  endsOnPurpose: /max join LAN retry exhausted|refusing to rejoin cluster because server has been offline/,
  commandLine: consulCommandLine,
  configFile: 'a consul agent HCL or JSON file, or a directory of them',
  discovery: 'name',
  command: consulCommand,
  form,
  listenFlag: '-client=0.0.0.0',
  connect: (member) => new ConsulClient(member),
  readCommand(text) {
    if (!/^\S+\s+agent\b/.test(text)) return undefined;
    const port = Number(flagValue(text, 'http-port')) || undefined;
    const address = specificAddress(flagValue(text, 'client') ?? LOOPBACK);
    return { port, address, dataDirectory: flagValue(text, 'data-dir') };
  },
  isReplicated: ({ servers }) => servers > 1,
  async readDataDirectory(member) {
    const self = await withClient(new ConsulClient(member), (client) => client.json('agent/self'));
    return (self as { readonly DebugConfig?: { readonly DataDir?: string } }).DebugConfig?.DataDir || undefined;
  },
  clientSettings: ['reads'],
  readSettings(member) {
    return withClient(new ConsulClient(member), (client) => readConsulSettings((path) => client.json(path)));
  },
};
