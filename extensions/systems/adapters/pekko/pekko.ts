/**
 * Apache Pekko Cluster, the open-source fork of Akka Cluster. It is a library, so a member is our small service
 * (examples/pekko/) or a custom one given with --binary. Views come from pekko-management.
 */

import type {
  ListedEntry,
  Member,
  MemberObservation,
  MemberView,
  ObservingClient,
  System,
} from '../../../../domain/model/system.ts';
import { memberByAlias, namesByAddress, registerAlias } from '../../../../harness/adapters/names-by-address.ts';
import type { Data, MemberStatus, Outcome } from '../../../../impl/protocol.ts';
import { basicAuthHeaders } from '../shared/basic-auth.ts';
import { flagValue } from '../shared/command-line.ts';
import { unlessStarted, unlessWorkload } from '../shared/ignored-settings.ts';
import { jvmProgramOf } from '../shared/jars.ts';
import { succeeds, tryInTurn, waitForEffect } from '../shared/poll-until.ts';
import { sharedSeedsOf } from '../shared/seed-hosts.ts';
import { type PekkoSettings, pekkoBounds, pekkoClaims, pekkoSettings } from './pekko-claims.ts';

const CLUSTER_PORT = 17355;
const VIEW_PORT = 8558;
const G_SET_PORT = 8559;
const SPLIT_BRAIN_RESOLVER = 'org.apache.pekko.cluster.sbr.SplitBrainResolverProvider';
/** The number of members that monitor each member (monitored-by-nr-of-members). All others rely on their reports. */
const MONITORS_PER_MEMBER = 9;

const ROLES = ['leader', 'oldest'] as const;

interface PekkoMembersResponse {
  readonly selfNode: string;
  readonly leader?: string;
  readonly oldest?: string;
  readonly members: readonly { readonly node: string; readonly nodeUid?: string; readonly status: string }[];
  readonly unreachable: readonly { readonly node: string; readonly observedBy: readonly string[] }[];
}

/** Maps Pekko's member states. Joining members are not in the cluster yet, and are omitted. */
const STATUSES: Readonly<Record<string, MemberStatus | undefined>> = {
  Up: 'alive',
  Leaving: 'left',
  Exiting: 'left',
  Down: 'dead',
  Removed: 'dead',
};

const hostOf = (node: string): string | undefined => /@([^:]+):\d+$/.exec(node)?.[1];

/**
 * Parses the response of GET /cluster/members. Pekko flags a member unreachable cluster-wide as soon as one observer
 * does. Here it is dead in that observer's view, and suspect in the others. `names` maps addresses to member names.
 */
export function readPekkoMembers(body: unknown, self: string, names: ReadonlyMap<string, string>): MemberView {
  const { members, unreachable } = (body ?? {}) as Partial<PekkoMembersResponse>;
  if (!Array.isArray(members) || !Array.isArray(unreachable)) throw new Error('pekko returned no member list');
  const trustsObservers = names.size > MONITORS_PER_MEMBER + 1;
  const nameOf = (node: string): string => names.get(hostOf(node) ?? '') ?? memberByAlias(node) ?? node;
  const observersByNode = new Map(
    (unreachable as PekkoMembersResponse['unreachable']).map(({ node, observedBy }) => [node, observedBy.map(nameOf)]),
  );
  // A joining member is running, but lists itself only once it is admitted.
  const view: Record<string, MemberStatus> = { [self]: 'alive' };
  for (const { node, status } of members as PekkoMembersResponse['members']) {
    const name = nameOf(node);
    const reported = STATUSES[status];
    const observers = observersByNode.get(node);
    const ifUnreachable = observers?.includes(self) || trustsObservers ? 'dead' : 'suspect';
    const resolved = reported === 'alive' && observers !== undefined ? ifUnreachable : reported;
    // A restarted member is briefly listed along with its previous incarnation.
    if (resolved !== undefined && view[name] !== 'alive') view[name] = resolved;
  }
  return view;
}

/** Lists each incarnation, joining ones included. Pekko identifies it by its address and a random uid. */
export function readPekkoEntries(body: unknown, names: ReadonlyMap<string, string>): ListedEntry[] {
  const { members = [], unreachable = [] } = body as Partial<PekkoMembersResponse>;
  return members.map(({ node, nodeUid = '', status: reported }) => {
    const address = hostOf(node);
    const known = STATUSES[reported] ?? 'alive';
    const status = known === 'alive' && unreachable.some((other) => other.node === node) ? 'suspect' : known;
    return { id: `${node}#${nodeUid}`, member: names.get(address ?? '') ?? memberByAlias(node), status, address };
  });
}

const actorSystemOf = ({ name, isForeign, settings }: Member<PekkoSettings>): string =>
  isForeign === true && settings.uniqueActorSystem !== false ? name : settings.actorSystem;

class PekkoClient implements ObservingClient {
  readonly holdsAllData = true;
  readonly #member: Member<PekkoSettings>;
  readonly #names: ReadonlyMap<string, string>;
  #abort = new AbortController();

  constructor(member: Member<PekkoSettings>) {
    this.#member = member;
    this.#names = namesByAddress(member);
  }

  async view(): Promise<MemberObservation> {
    const body = await this.#request('GET', this.#member.port ?? VIEW_PORT, 'cluster/members');
    const response = JSON.parse(body) as Partial<PekkoMembersResponse>;
    const [, actorSystem] = /:\/\/([^@]+)@/.exec(response.selfNode ?? '') ?? [];
    // A service never joins seeds whose actor system has a different name.
    if (response.members?.length === 0 && actorSystem !== actorSystemOf(this.#member)) {
      throw new Error(`its actor system is called ${actorSystem}: add --set pekko.actorSystem=${actorSystem}`);
    }
    // Its canonical host may be a name, or an address that other members share.
    registerAlias(response.selfNode, this.#member.name);
    const roles = ROLES.filter((role) => response[role] !== undefined && response[role] === response.selfNode);
    const status = response.members?.find(({ node }) => node === response.selfNode)?.status;
    // As in pekko-management's readiness check, a member is ready once it has been admitted.
    const isReady = status === 'Up' || status === 'WeaklyUp';
    const members = readPekkoMembers(response, this.#member.name, this.#names);
    return { members, entries: readPekkoEntries(response, this.#names), roles, isReady };
  }

  async numbers(): Promise<readonly number[]> {
    return JSON.parse(await this.#request('GET', G_SET_PORT, 'numbers')) as number[];
  }

  async operate(_: string, value: Data): Promise<Outcome> {
    await this.#request('POST', G_SET_PORT, `numbers/${value}?at=${this.#member.settings.writes}`);
    return { type: 'ok' };
  }

  async #request(method: string, port: number, path: string): Promise<string> {
    const url = `http://${this.#member.address}:${port}/${path}`;
    const response = await fetch(url, { method, headers: basicAuthHeaders(this.#member), signal: this.#abort.signal });
    const text = await response.text();
    if (!response.ok) throw new Error(`pekko answered ${response.status}: ${text.slice(0, 200)}`);
    return text;
  }

  close(): void {
    this.#abort.abort();
    this.#abort = new AbortController();
  }
}

const DOWN_TIMEOUT_MS = 10_000;

/** Downs a crashed member through one of its peers. Refuses a running member, which would shut itself down. */
async function down({ name, address, others, settings: { actorSystem } }: Member<PekkoSettings>): Promise<void> {
  const fetchMembers = (host: string): Promise<Response> =>
    fetch(`http://${host}:${VIEW_PORT}/cluster/members`, { signal: AbortSignal.timeout(1000) });
  if (await succeeds(fetchMembers(address))) throw new Error(`${name} still runs`);
  const nodeSuffix = `@${address}:${CLUSTER_PORT}`;
  const path = `cluster/members/${actorSystem}${nodeSuffix}`;
  await tryInTurn(others, async (other) => {
    const body = new URLSearchParams({ operation: 'Down' });
    const response = await fetch(`http://${other.address}:${VIEW_PORT}/${path}`, { method: 'PUT', body });
    if (!response.ok) throw new Error(`pekko answered ${response.status}: ${await response.text()}`);
  });
  const isRemoved = async (other: Pick<Member, 'address'>): Promise<true> => {
    const response = await fetchMembers(other.address);
    const { members } = (await response.json()) as PekkoMembersResponse;
    const isListed = members.some(({ node, status }) => node.endsWith(nodeSuffix) && status !== 'Down');
    return (members.length > 0 && !isListed) || Promise.reject();
  };
  await waitForEffect(DOWN_TIMEOUT_MS, () => Promise.any(others.map(isRemoved)));
}

function propertiesOf(member: Member<PekkoSettings>): string[] {
  const { address, settings } = member;
  // All members need the same seed list, because only the first seed may form a new cluster.
  const seeds = sharedSeedsOf(member).map((seed) => `pekko://${actorSystemOf(member)}@${seed}:${CLUSTER_PORT}`);
  const cluster = {
    ...Object.fromEntries(seeds.map((seed, index) => [`seed-nodes.${index}`, seed])),
    'failure-detector.acceptable-heartbeat-pause': `${settings.acceptablePauseMs}ms`,
    'split-brain-resolver.stable-after': `${settings.stableAfterMs}ms`,
    ...(settings.downing === 'off' ? {} : { 'downing-provider-class': SPLIT_BRAIN_RESOLVER }),
  };
  const properties = {
    'hearsay.system': actorSystemOf(member),
    'pekko.remote.artery.canonical.hostname': address,
    'pekko.remote.artery.canonical.port': CLUSTER_PORT,
    'pekko.management.http.hostname': address,
    'pekko.management.http.port': VIEW_PORT,
    // Enables the operator step that downs a member.
    'pekko.management.http.route-providers-read-only': false,
    ...Object.fromEntries(Object.entries(cluster).map(([key, value]) => [`pekko.cluster.${key}`, value])),
  };
  return Object.entries(properties).map(([key, value]) => `-D${key}=${value}`);
}

export const pekko: System<PekkoSettings, ObservingClient> = {
  name: 'pekko',
  summary: 'Apache Pekko Cluster, the open-source fork of Akka Cluster',
  source: 'Pekko 1.7.0, or the version in your service',
  role: 'membership',
  workloads: ['membership', 'g-set'],
  hasLocalReads: true,
  settings: pekkoSettings,
  tuning: { acceptablePauseMs: [2], stableAfterMs: [1 / 2] },
  checkSettings: ({ actorSystem }) =>
    /^[a-zA-Z0-9][\w-]*$/.test(actorSystem)
      ? undefined
      : `actorSystem is ${JSON.stringify(actorSystem)}: use only letters, digits and hyphens`,
  memberRoles: { leader: 'admits and removes members', oldest: 'runs the cluster singletons' },
  operatorSteps: { down: { summary: 'the others remove a member that is down', whileDown: 'with-state', run: down } },
  ignoredSettings: ({ downing }, workloads, context) => ({
    ...unlessStarted(['uniqueActorSystem'], context),
    writes: unlessWorkload('g-set', workloads),
    stableAfterMs: downing === 'off' ? 'it needs pekko.downing=split-brain-resolver' : undefined,
  }),
  converges: true,
  claims: pekkoClaims,
  bounds: pekkoBounds,
  retentionMs: ({ downing }, { step }) => (downing === 'off' && step !== 'down' ? Number.POSITIVE_INFINITY : 0),
  ...jvmProgramOf('pekko'),
  // Each service has its own main class, so match the library's name in the class path or in a system property.
  process: { program: 'java', contains: /\b(pekko|akka)[-.]/ },
  versionFlag: '--version',
  readyWhen: 'its status is Up or WeaklyUp',
  usualTimeMs: 90_000,
  usualMembers: 5,
  startMs: 5000,
  restartMs: 25_000,
  endsOnPurpose:
    /SBR detected instability.*|SBR took decision Down(All|Reachable|SelfQ|Ind).*|Node has been marked as DOWN.*|Other node \[.*quarantined this node/,
  leaveSignal: 'SIGTERM',
  discovery: 'seeds',
  command: (member) => ({ args: propertiesOf(member) }),
  inImage: {
    // The image starts a custom service with its own command. Every JVM reads JAVA_TOOL_OPTIONS.
    program: '',
    versionFlag: undefined,
    workloads: ['membership'],
    command: (member) => ({ args: [], environment: { JAVA_TOOL_OPTIONS: propertiesOf(member).join(' ') } }),
  },
  clientSettings: ['writes', 'actorSystem', 'uniqueActorSystem'],
  connect: (member) => new PekkoClient(member),
  readCommand: (text) => {
    const port = ['pekko', 'akka'].map((library) => flagValue(text, `D${library}.management.http.port`)).find(Boolean);
    return { port: port === undefined ? undefined : Number(port) };
  },
};
