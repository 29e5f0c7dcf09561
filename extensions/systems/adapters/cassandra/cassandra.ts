/**
 * Apache Cassandra: three replicas per row, and gossip among all members. Cassandra exposes membership only over JMX,
 * so each member runs Jolokia, a JMX-to-HTTP bridge.
 */

import pRetry from 'p-retry';
import { SEEDS } from '../../../../domain/model/claims/conditions.ts';
import type {
  ListedEntry,
  Member,
  MemberCommand,
  MemberObservation,
  ObservingClient,
  StepContext,
  System,
} from '../../../../domain/model/system.ts';
import { namesByAddress } from '../../../../harness/adapters/names-by-address.ts';
import type { Data, MemberStatus, Outcome } from '../../../../impl/protocol.ts';
import { basicAuthHeaders } from '../shared/basic-auth.ts';
import { clusterNameOf } from '../shared/cluster-identity.ts';
import { unlessWorkload } from '../shared/ignored-settings.ts';
import { javaAgentPath, jvmProgramOf } from '../shared/jars.ts';
import { pollUntil, waitForEffect, withClient } from '../shared/poll-until.ts';
import { sharedSeedsOf } from '../shared/seed-hosts.ts';
import {
  type CassandraSystemSettings,
  COMMIT_LOG_SYNC_MS,
  cassandraBounds,
  cassandraClaims,
  cassandraSettings,
  REPLICAS,
} from './cassandra-claims.ts';
import { CqlConnection, CqlRejection, type Rows } from './cql.ts';

const VIEW_PORT = 8778;
const DETECTOR = 'org.apache.cassandra.net:type=FailureDetector';
const SERVICE = 'org.apache.cassandra.db:type=StorageService';

const FINAL_READ_RETRY_MS = 2000;
/** Needed because a paused or partitioned member never responds. */
const RESPONSE_TIMEOUT_MS = 8000;
const LEAVE_MS = 30_000;
/**
 * Time allowed for an operator step. A replacement includes at least one start, and waits for the ring delay several
 * times.
 */
const STEP_MS = 180_000;
/** How long gossip keeps the state of a member that left (Gossiper.aVeryLongTime). */
const LEFT_EXPIRY_MS = 3 * 86_400_000;

/**
 * Parses a member's view. `isUp` looks like `{ "/198.18.1.1": "UP" }`. `states` has a line with each member's address,
 * followed by lines such as `  generation:1797797242` and `  STATUS_WITH_PORT:28:NORMAL,0`. A member's incarnation is
 * its gossip generation: the wall-clock time of its last start, in seconds.
 */
export function readStates(
  isUp: { readonly [address: string]: string },
  states: string,
  names: ReadonlyMap<string, string>,
): MemberObservation {
  const view: Record<string, MemberStatus> = {};
  const incarnations: Record<string, number> = {};
  const entries: ListedEntry[] = [];
  // An address that was resolved from a host name is listed as `name/address`.
  const up = Object.keys(isUp).flatMap((host) => (isUp[host] === 'UP' ? host.replace(/.*\//, '') : []));
  for (const entry of states.split(/^(?=\S)/m)) {
    const address = /^\S*\/([\d.]+)/.exec(entry)?.[1];
    if (address === undefined) continue;
    const name = names.get(address) ?? address;
    const hasLeft = /^ {2}STATUS_WITH_PORT:\d+:(LEAVING|LEFT|removed)/m.test(entry);
    const status = hasLeft ? 'left' : up.includes(address) ? 'alive' : 'dead';
    entries.push({ id: address, member: name, status, address });
    // A member whose address changed may also be listed under its old one.
    if (view[name] === 'alive') continue;
    view[name] = status;
    incarnations[name] = Number(/^ {2}generation:(\d+)/m.exec(entry)?.[1] ?? 0);
  }
  return { members: view, entries, incarnations };
}

class CassandraClient implements ObservingClient {
  readonly #member: Member<CassandraSystemSettings>;
  readonly #names: ReadonlyMap<string, string>;
  readonly #cql: CqlConnection;
  /** Every member serves all rows, and the same ones unless the consistency level is ONE. */
  readonly holdsAllData?: true;
  /** The query shared by the reads of this event loop turn, and the number of those reads. */
  #rows: Promise<Rows> | undefined;
  #readCount = 0;
  #abort = new AbortController();

  constructor(member: Member<CassandraSystemSettings>) {
    this.#member = member;
    this.#names = namesByAddress(member);
    this.#cql = new CqlConnection(member.address, member.port, member);
    if (member.settings.consistency !== 'ONE') this.holdsAllData = true;
  }

  async view(): Promise<MemberObservation> {
    const [detector, service] = (await this.#jolokia([
      { type: 'read', mbean: DETECTOR, attribute: ['SimpleStates', 'AllEndpointStates'] },
      { type: 'read', mbean: SERVICE, attribute: ['NativeTransportRunning'] },
    ])) as [
      { readonly SimpleStates: { readonly [address: string]: string }; readonly AllEndpointStates: string },
      { readonly NativeTransportRunning: boolean },
    ];
    // A starting member first lists no members, and then lists all others as down.
    if (!service.NativeTransportRunning) throw new Error('cassandra is not accepting clients yet');
    const roles = this.#member.place < SEEDS ? ['seed'] : [];
    return { ...readStates(detector.SimpleStates, detector.AllEndpointStates, this.#names), roles };
  }

  async operate(f: string, value: Data): Promise<Outcome> {
    const { key, value: text = '' } = value as { readonly key: string; readonly value?: string };
    const { consistency } = this.#member.settings;
    try {
      if (f === 'read') return { type: 'ok', value: { value: await this.#read(key) } };
      if (f === 'delete') await this.#cql.query('DELETE FROM hearsay.rows WHERE key = ?', [key], consistency);
      else await this.#cql.query('INSERT INTO hearsay.rows (key, value) VALUES (?, ?)', [key, text], consistency);
      return { type: 'ok' };
    } catch (error) {
      if (error instanceof CqlRejection) return { type: 'fail', error: error.message };
      throw error;
    }
  }

  /** Reads a key. Concurrent reads, such as the final reads of a run, share one query for all rows. */
  async #read(key: string): Promise<string | null> {
    this.#readCount++;
    this.#rows ??= new Promise((resolve) => setImmediate(resolve)).then(() => {
      const isSingleRead = this.#readCount === 1;
      this.#readCount = 0;
      this.#rows = undefined;
      return isSingleRead ? this.#select(' WHERE key = ?', [key]) : this.#selectAll();
    });
    return (await this.#rows).find(([name]) => name === key)?.[1] ?? null;
  }

  #select(where: string, values: readonly string[]): Promise<Rows> {
    return this.#cql.query(`SELECT key, value FROM hearsay.rows${where}`, values, this.#member.settings.consistency);
  }

  /**
   * Reads all rows, with retries: reads that involve a member that has just restarted fail briefly, which must not fail
   * the final reads.
   */
  #selectAll(): Promise<Rows> {
    const schedule = { retries: Infinity, factor: 1, minTimeout: 100, maxRetryTime: FINAL_READ_RETRY_MS };
    return pRetry(() => this.#select('', []), schedule);
  }

  /** Creates the keyspace and table that clients write to. */
  async createTable(members: number): Promise<void> {
    const replicas = `{'class': 'SimpleStrategy', 'replication_factor': ${Math.min(REPLICAS, members)}}`;
    await this.#cql.query(`CREATE KEYSPACE IF NOT EXISTS hearsay WITH replication = ${replicas}`, [], 'ONE');
    await this.#cql.query('CREATE TABLE IF NOT EXISTS hearsay.rows (key text PRIMARY KEY, value text)', [], 'ONE');
  }

  async leave(): Promise<void> {
    const leave = { type: 'exec', mbean: SERVICE, operation: 'decommission(boolean)', arguments: [false] };
    await this.#jolokia([leave], LEAVE_MS);
    // The process keeps running after decommission.
    await this.#jolokia([{ type: 'exec', mbean: SERVICE, operation: 'stopDaemon' }]);
  }

  /** `nodetool removenode`, which returns when the member's ranges have their replicas again. */
  async removeNode(address: string): Promise<void> {
    const hostId = (await this.hostIds())[address];
    if (hostId === undefined) throw Object.assign(new Error(`${address} is not in the ring`), { isRejection: true });
    await this.#jolokia([{ type: 'exec', mbean: SERVICE, operation: 'removeNode', arguments: [hostId] }], STEP_MS);
  }

  async settings(): Promise<Partial<CassandraSystemSettings>> {
    const [threshold] = await this.#jolokia([{ type: 'read', mbean: DETECTOR, attribute: 'PhiConvictThreshold' }]);
    return typeof threshold === 'number' ? { phiThreshold: threshold } : {};
  }

  /** Returns the host id of each address in the ring. */
  async hostIds(): Promise<{ readonly [address: string]: string }> {
    const [ids] = await this.#jolokia([{ type: 'read', mbean: SERVICE, attribute: 'EndpointToHostId' }]);
    return ids as { readonly [address: string]: string };
  }

  async #jolokia(requests: readonly object[], timeoutMs = RESPONSE_TIMEOUT_MS): Promise<readonly unknown[]> {
    const response = await fetch(`http://${this.#member.address}:${VIEW_PORT}/jolokia/`, {
      method: 'POST',
      signal: AbortSignal.any([this.#abort.signal, AbortSignal.timeout(timeoutMs)]),
      headers: { ...basicAuthHeaders(this.#member), 'content-type': 'application/json' },
      body: JSON.stringify(requests),
    });
    if (!response.ok) throw new Error(`cassandra answered ${response.status} at its Jolokia agent`);
    const results = (await response.json()) as readonly { readonly value: unknown; readonly error?: string }[];
    return results.map(({ value, error }) => {
      if (error !== undefined)
        throw Object.assign(new Error(`cassandra answered ${error.slice(0, 200)}`), { isRejection: true });
      return value;
    });
  }

  close(): void {
    this.#abort.abort();
    this.#abort = new AbortController();
    this.#cql.close();
  }
}

const FORM_TIMEOUT_MS = 60_000;

/** Waits for members to discover each other, which they do by themselves, and creates the table. */
async function form(members: readonly Member<CassandraSystemSettings>[]): Promise<void> {
  const clients = members.map((member) => new CassandraClient(member));
  try {
    await pollUntil('not all members mark each other up', FORM_TIMEOUT_MS, async () => {
      // A busy member may time out.
      const views = await Promise.all(clients.map((client) => client.view().catch(() => undefined)));
      return views.every((view) => members.every(({ name }) => view?.members[name] === 'alive'));
    });
    await pollUntil('the table could not be created', FORM_TIMEOUT_MS, async () => {
      const created = clients[0]?.createTable(members.length).then(() => true);
      return (await created?.catch(() => false)) ?? false;
    });
    for (const [index, client] of clients.entries()) {
      await pollUntil(`${members[index]?.name} does not accept writes`, FORM_TIMEOUT_MS, async () => {
        const { type } = await client.operate('read', { key: 'x' }).catch(() => ({ type: 'info' }));
        return type === 'ok';
      });
    }
  } finally {
    for (const client of clients) client.close();
  }
}

/**
 * Runs `nodetool removenode` on the first other member that is up. Cassandra refuses it for a member that it does not
 * mark down.
 */
async function removeNode(member: Member<CassandraSystemSettings>, { command }: StepContext): Promise<void> {
  const peers = member.others.map((other) => new CassandraClient({ ...member, ...other, others: [] }));
  try {
    const firstUp = Promise.any(peers.map((client) => client.view().then(() => client)));
    const peer = await firstUp.catch(() => Promise.reject(new Error('no other member responds')));
    await command(() => peer.removeNode(member.address));
    await waitForEffect(RESPONSE_TIMEOUT_MS, async () => (await peer.hostIds())[member.address] === undefined);
  } finally {
    for (const client of peers) client.close();
  }
}

/**
 * Waits until a replacement accepts clients, which it does only after it has taken over the dead member's place in the
 * ring.
 */
async function awaitReplacement(member: Member<CassandraSystemSettings>): Promise<void> {
  const { address, step } = member;
  await withClient(new CassandraClient(member), (client) =>
    waitForEffect(STEP_MS, async () => {
      await client.view();
      const ring = Object.keys(await client.hostIds());
      return ring.includes(address) && ring.every((one) => one === address || one !== step?.replaces.address);
    }),
  );
}

/** Returns a member's token, spaced so that all members own equal parts of the hash ring. */
function tokenOf(index: number, members: number): bigint {
  return -(2n ** 63n) + (2n ** 64n / BigInt(members)) * BigInt(index);
}

/** These flags speed up startup. The ring delay also shortens the quarantine of a removed endpoint. */
const FAST_STARTUP_FLAGS = ['-Dcassandra.skip_wait_for_gossip_to_settle=0', '-Dcassandra.ring_delay_ms=5000'];

/** The `first_boot` variant is ignored once the member has bootstrapped, so it is safe for a later start. */
const startFlagsOf = ({ step }: Member<CassandraSystemSettings>): string[] => [
  ...FAST_STARTUP_FLAGS,
  ...(step === undefined ? [] : [`-Dcassandra.replace_address_first_boot=${step.replaces.address}`]),
];

function configFilesOf(member: Member<CassandraSystemSettings>): Record<string, string> {
  const { address, others, place: index, settings, step, isAdded } = member;
  // A replacement or an added member gets its token and data from the ring, and a seed never bootstraps.
  const bootstraps = step !== undefined || isAdded === true;
  const seeds = sharedSeedsOf(member).filter((seed) => !bootstraps || seed !== address);
  const config = {
    cluster_name: settings.uniqueClusterName === false ? 'hearsay' : clusterNameOf(member),
    num_tokens: 1,
    // A member that has a token ignores this one, so it only has to stay in range after others were removed.
    ...(bootstraps ? {} : { initial_token: `"${tokenOf(index, Math.max(index, others.length) + 1)}"` }),
    partitioner: 'org.apache.cassandra.dht.Murmur3Partitioner',
    commitlog_sync: 'periodic',
    // The name in 4.0. Later versions call it commitlog_sync_period, but still accept this one.
    commitlog_sync_period_in_ms: COMMIT_LOG_SYNC_MS,
    listen_address: address,
    rpc_address: address,
    start_native_transport: true,
    endpoint_snitch: 'SimpleSnitch',
    // The initial members have no data to stream.
    auto_bootstrap: bootstraps,
    phi_convict_threshold: settings.phiThreshold,
    seed_provider: `[{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: "${seeds.join(',')}"}]}]`,
  };
  const jolokia = { host: address, port: VIEW_PORT, discoveryEnabled: false };
  return { 'cassandra.yaml': formatEntries(config, ': '), 'jolokia.properties': formatEntries(jolokia, '=') };
}

/** Runs the image's start script with its documented flags and variables, and a small heap. */
function commandInImage(member: Member<CassandraSystemSettings>): MemberCommand {
  const why = 'Cassandra exposes membership only over JMX, and the Jolokia agent that serves it over HTTP is missing';
  return {
    // -R allows root: images start as root and switch user in their entrypoint.
    args: [
      '-f',
      '-R',
      '-Dcassandra.config=file:cassandra.yaml',
      '-Dcassandra.storagedir=data',
      ...startFlagsOf(member),
    ],
    environment: {
      MAX_HEAP_SIZE: '256M',
      HEAP_NEWSIZE: '64M',
      JVM_EXTRA_OPTS: '-XX:TieredStopAtLevel=1 -javaagent:jolokia.jar=config=jolokia.properties',
    },
    files: configFilesOf(member),
    copies: { 'jolokia.jar': javaAgentPath('cassandra', 'jolokia', why) },
  };
}

export const cassandra: System<CassandraSystemSettings, ObservingClient> = {
  name: 'cassandra',
  summary: 'Apache Cassandra: rows with three replicas and tunable consistency',
  source: 'Cassandra 5.0.9, or as installed',
  role: 'membership',
  workloads: ['membership', 'register'],
  // Concurrent reads share one query of all token ranges, so probes would change what the clients' reads see.
  probing: false,
  skipDataChecks: ({ consistency }) =>
    consistency === 'ONE' ? { convergence: 'at consistency ONE, replicas may differ until a repair' } : {},
  // Each poll reads all rows.
  sharedState: { maxBytes: 512 * 1024 },
  settings: cassandraSettings,
  memberRoles: { seed: 'other members join through it' },
  operatorSteps: {
    removenode: { summary: 'another member removes a dead one from the ring', isGenerated: false, run: removeNode },
    replace: { summary: 'it starts empty and replaces a dead member', timing: 'at-start', run: awaitReplacement },
  },
  ignoredSettings: (_, workloads) => ({ consistency: unlessWorkload('register', workloads) }),
  converges: true,
  claims: cassandraClaims,
  bounds: cassandraBounds,
  retentionMs: (_, { status }) => (status === 'left' ? LEFT_EXPIRY_MS : Number.POSITIVE_INFINITY),
  words: { data: { item: 'row', done: { write: 'written', delete: 'deleted' }, there: 'there', answer: 'success' } },
  ...jvmProgramOf('cassandra'),
  process: { program: 'java', contains: /\borg\.apache\.cassandra\.service\.CassandraDaemon\b/ },
  versionFlag: '--version',
  clientPort: 9042,
  usualTimeMs: 90_000,
  usualMembers: 5,
  startMs: 15_000,
  restartMs: 40_000,
  leaveMs: LEAVE_MS,
  // A member that lost its files can only rejoin as a replacement, which an operator must start.
  endsOnPurpose: /A node with address \S+ already exists, cancelling join/,
  command: (member) => ({ args: startFlagsOf(member), files: configFilesOf(member) }),
  inImage: { program: 'cassandra', versionFlag: '-v', command: commandInImage },
  discovery: 'seeds',
  form,
  connect: (member) => new CassandraClient(member),
  readSettings: (member) => withClient(new CassandraClient(member), (client) => client.settings()),
  clientSettings: ['consistency', 'uniqueClusterName'],
};

function formatEntries(entries: object, separator: string): string {
  return Object.entries(entries)
    .map(([key, value]) => `${key}${separator}${value}\n`)
    .join('');
}
