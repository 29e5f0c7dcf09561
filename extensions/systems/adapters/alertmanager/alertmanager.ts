/**
 * Prometheus Alertmanager: members discover each other with memberlist and replicate silences and the notification log.
 * The `register` workload maps each key to a silence: a write creates or updates it, a delete expires it.
 */

import { MAX_RETENTION_MS } from '../../../../domain/model/claims/channel-claims.ts';
import { SEEDS } from '../../../../domain/model/claims/conditions.ts';
import { refutationFrom } from '../../../../domain/model/claims/refutation-claim.ts';
import type { Member, MemberObservation, ObservingClient, System } from '../../../../domain/model/system.ts';
import type { ConfigReadBack } from '../../../../harness/adapters/config-rules.ts';
import { memberByAlias, namesByAddress, registerAlias } from '../../../../harness/adapters/names-by-address.ts';
import { consulProfiles } from '../../../../impl/consul/profiles.ts';
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import { probeTimeoutProblem } from '../../../../impl/primitives/probe-assumptions.ts';
import { pushPullScale } from '../../../../impl/primitives/push-pull-scale.ts';
import type { Bounds, Claim, Conditions, Data, Exemption, Outcome, RunEvidence } from '../../../../impl/protocol.ts';
import { settingsOf } from '../../../../impl/protocol.ts';
import { formatDuration } from '../../../../util/format.ts';
import { basicAuthHeaders } from '../shared/basic-auth.ts';
import { clusterNameOf } from '../shared/cluster-identity.ts';
import { flagSettings, flagValue, parseEndpoint } from '../shared/command-line.ts';
import { disruptive, tcpBackoffMs } from '../shared/disruptions.ts';
import { forgottenMembers } from '../shared/forgotten-members.ts';
import { unlessProbesAreFast, unlessStarted } from '../shared/ignored-settings.ts';
import { fetchWith } from '../shared/member-tls.ts';
import { memberlistBounds } from '../shared/memberlist.ts';
import { hasStableSeed, membersWithoutSeeds, seedHostsOf } from '../shared/seed-hosts.ts';
import { type NamedEntry, viewOfEntries } from '../shared/view-entries.ts';
import { alertmanagerActions } from './alertmanager-actions.ts';
import { argumentOf, readAlertmanagerFlags, SETTINGS } from './alertmanager-config.ts';
import { losableSilences, SILENCE_DURATION_MS } from './alertmanager-durability.ts';
import { alertmanagerOptions, optionFlags, routingConfig, WEB_PORT } from './alertmanager-options.ts';
import {
  ALERT_GC_INTERVAL_MS,
  type AlertmanagerSettings,
  alertmanagerSettings,
  TCP_TIMEOUT_MS,
} from './alertmanager-settings.ts';
import { GOSSIP_TLS_FILE, gossipTlsFiles } from './alertmanager-tls.ts';

/** How often a member resolves its peers' names again (`DefaultRefreshInterval` in cluster.go). No flag sets it. */
const REFRESH_INTERVAL_MS = 15_000;
/** How long memberlist keeps a dead member, and with it the address of its name (`GossipToTheDeadTime`). */
const DEAD_RETENTION_MS = 30_000;

function bounds(settings: AlertmanagerSettings, conditions: Conditions): Bounds {
  const { probeIntervalMs, probeTimeoutMs, gossipIntervalMs, pushPullIntervalMs, reconnectIntervalMs } = settings;
  const { tcpTimeoutMs = TCP_TIMEOUT_MS } = settings;
  const memberlist = { ...consulProfiles.lan, probeIntervalMs, probeTimeoutMs, gossipIntervalMs, pushPullIntervalMs };
  const faults = disruptive(conditions.effects);
  const apartMs = Math.max(...faults.map(({ untilMs }) => untilMs)) - Math.min(...faults.map(({ atMs }) => atMs));
  const mayForget = apartMs + reconnectIntervalMs >= settings.reconnectTimeoutMs;
  // Only the next refresh corrects wrong seeds or finds forgotten ones, and a join of stale ones first times out on
  // each.
  const needsRefresh = mayForget || faults.some(({ disturbsSeeds }) => disturbsSeeds);
  const refreshMs = needsRefresh ? REFRESH_INTERVAL_MS + SEEDS * tcpTimeoutMs : 0;
  const reconnectMs = (downCount: number): number => refreshMs + reconnectIntervalMs + downCount * tcpTimeoutMs;
  const base = memberlistBounds(memberlist, reconnectMs, conditions);
  const { convergenceMs = 0, detectionMs = 0 } = base;
  // An ended silence past its retention is no longer merged, and keeps out an older copy until it is collected.
  const collectionMs = settings.retentionMs + settings.maintenanceIntervalMs;
  const stallMs = tlsStallMs(settings, conditions);
  // Peers reject a name at a new address until they have dropped the old one, at the end of a pass of probes.
  const conflictMs = mayConflict(settings, conditions)
    ? detectionMs + DEAD_RETENTION_MS + conditions.n * probeIntervalMs
    : 0;
  return {
    ...base,
    convergenceMs: convergenceMs + stallMs + conflictMs + (collectionMs > MAX_RETENTION_MS ? 0 : collectionMs),
  };
}

/**
 * With TLS, packets share one connection for each peer, and wait while any other is being dialled (connection_pool.go).
 */
function tlsStallMs({ tls }: AlertmanagerSettings, conditions: Conditions): number {
  const backoffMs = tls === true ? tcpBackoffMs(conditions) : 0;
  return backoffMs > 0 ? backoffMs + TCP_TIMEOUT_MS : 0;
}

/** Exempts the members that were marked dead while their connections may still have been stalled by a partition. */
function stalledPeers(chosen: AlertmanagerSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  if (chosen.tls !== true) return [];
  const why = 'with TLS, gossip waits after a partition until TCP retransmits';
  const { refutationMs = 0 } = bounds(chosen, conditions);
  const cuts = run.faults().filter(({ lossRate }) => lossRate === 1);
  return cuts.flatMap((cut) => {
    const stallMs = tlsStallMs(chosen, { ...conditions, effects: [cut], longestLinkFaultMs: cut.untilMs - cut.atMs });
    // The checker itself allows for the refutation bound after a fault, and after an exemption.
    const fromMs = cut.untilMs + refutationMs;
    const marks = run
      .suspicions()
      .filter(({ wasUp, deadAtMs = 0 }) => wasUp && deadAtMs >= fromMs && deadAtMs < fromMs + stallMs);
    const members = [...new Set(marks.map(({ subject }) => subject))];
    return members.length === 0 ? [] : [{ why, members, fromMs: cut.untilMs, untilMs: cut.untilMs + stallMs }];
  });
}

const mayConflict = ({ stableNames }: AlertmanagerSettings, { absences = [] }: Conditions): boolean =>
  stableNames === true && absences.some(({ moves }) => moves);

const DOCUMENTATION = "Alertmanager's README, High Availability";
const SILENCES = "Alertmanager's documentation, High Availability (silence management, persistence)";

/**
 * Members rejoin their seeds at each refresh, even forgotten ones, so the reconnect timeout matters only once those are
 * gone.
 */
function forgottenPeers(chosen: AlertmanagerSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  if (hasStableSeed(conditions)) return [];
  const { reconnectTimeoutMs: timeoutMs, reconnectIntervalMs, tcpTimeoutMs = TCP_TIMEOUT_MS } = chosen;
  const why = `no seed kept its address, and peers were lost for the reconnect timeout of ${formatDuration(timeoutMs)}`;
  const reconnectMs = reconnectIntervalMs + conditions.n * tcpTimeoutMs;
  return forgottenMembers({ why, timeoutMs, reconnectMs }, conditions, run);
}

const disconnectedPeers = (chosen: AlertmanagerSettings, conditions: Conditions, run: RunEvidence): Exemption[] => [
  ...forgottenPeers(chosen, conditions, run),
  ...membersWithoutSeeds(conditions),
];

function losableChanges(chosen: AlertmanagerSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  const { convergenceMs = Infinity } = bounds(chosen, conditions);
  // Members that are still apart at the end cannot have each other's silences.
  const apart = disconnectedPeers(chosen, conditions, run).filter(({ members = [] }) =>
    run
      .suspicions()
      .some(
        ({ observer, subject, untilMs }) =>
          members.includes(observer) && untilMs >= run.finalAtMs && !conditions.stayDown?.includes(subject),
      ),
  );
  return [...apart, ...losableSilences({ ...chosen, convergenceMs }, conditions, run)];
}

const convergence = guaranteed<AlertmanagerSettings>('convergence', {
  statement: 'After the heal, all members list exactly the running members as peers, and store the same silences.',
  source: `${DOCUMENTATION}: --cluster.reconnect-interval, --cluster.reconnect-timeout, --cluster.pushpull-interval`,
  exemptions: disconnectedPeers,
});

const claims: readonly Claim<AlertmanagerSettings>[] = [
  convergence,
  refutationFrom(convergence, {
    statement: 'A running member that was removed from a peer list is listed again once it is reachable.',
    source: `${DOCUMENTATION}: --cluster.reconnect-interval, --cluster.reconnect-timeout`,
    bound: 'convergenceMs',
  }),
  guaranteed('detection', {
    statement: 'Every member removes a crashed member from its peer list in bounded time.',
    source: `${DOCUMENTATION}: --cluster.probe-interval, --cluster.probe-timeout; memberlist's SuspicionMult`,
  }),
  guaranteed('ghosts', {
    statement: 'Peers that are gone, and the earlier names of restarted ones, are removed from every peer list.',
    source: "memberlist's Members, from which the status API takes the peers",
  }),
  guaranteed('accuracy', {
    statement: 'Every running, connected member stays listed, even with 10% packet loss.',
    source: 'hearsay; the documentation gives no loss rate',
    // A member without seeds rightly removes the old processes of its peers, and never meets the new ones.
    exemptions: (chosen, conditions, run) => [
      ...membersWithoutSeeds(conditions),
      ...stalledPeers(chosen, conditions, run),
    ],
  }),
  guaranteed('cluster-isolation', {
    statement: 'Clusters with different labels or CAs never merge.',
    source: `${DOCUMENTATION}: --cluster.label, --cluster.tls-config`,
    beyond: ({ label, tls, tlsVerify }) =>
      label === true || (tls === true && tlsVerify !== 'none')
        ? undefined
        : 'they have no labels of their own (setting: label)',
  }),
  guaranteed('lost-writes', {
    statement: 'Every silence ends in the state of its last acknowledged change, even after a partition.',
    source: SILENCES,
    exemptions: losableChanges,
  }),
  guaranteed('phantom-values', {
    statement: 'Every silence that clients read was written by a client.',
    source: 'hearsay',
  }),
];

const CLUSTER_PORT = 9094;

/**
 * Parses the peer list. A peer is the member that reported its name, or else the one at its address; an unknown one
 * keeps its name.
 */
export function readEntries(body: unknown, names: ReadonlyMap<string, string>): NamedEntry[] {
  const { cluster } = (body ?? {}) as { readonly cluster?: { readonly peers?: unknown } };
  if (!Array.isArray(cluster?.peers)) throw new Error('alertmanager returned no peer list');
  return cluster.peers.map(({ name, address: socket }: { readonly name?: unknown; readonly address?: unknown }) => {
    if (typeof socket !== 'string') throw new Error(`alertmanager lists ${name} without an address`);
    const [id, address] = [String(name), socket.replace(/:\d+$/, '')];
    return { id, member: memberByAlias(id) ?? names.get(address) ?? id, status: 'alive', address };
  });
}

interface Silence {
  readonly id: string;
  readonly status: { readonly state: 'active' | 'pending' | 'expired' };
  readonly startsAt: string;
  readonly updatedAt: string;
  readonly comment: string;
  readonly matchers: readonly { readonly name: string; readonly value: string }[];
}

/** The label that silences match on. Its value is the workload's key. */
const LABEL = 'key';

class AlertmanagerClient implements ObservingClient {
  readonly holdsAllData = true;
  readonly #url: string;
  readonly #fetch: ReturnType<typeof fetchWith>;
  readonly #name: string;
  readonly #names: ReadonlyMap<string, string>;
  readonly #authHeaders: { readonly authorization?: string };
  #abort = new AbortController();
  /** The latest read of all silences, and the read queued behind it. */
  #lastRead: Promise<unknown> = Promise.resolve();
  #nextRead: Promise<readonly Silence[]> | undefined;

  constructor(member: Member<AlertmanagerSettings>) {
    const { name, address, port = WEB_PORT, prefix = '', tls } = member;
    this.#url = `${tls === undefined ? 'http' : 'https'}://${address}:${port}${prefix}/api/v2/`;
    this.#fetch = fetchWith(tls);
    this.#name = name;
    this.#names = namesByAddress(member);
    this.#authHeaders = basicAuthHeaders(member);
  }

  async view(): Promise<MemberObservation> {
    const status = (await this.#request('GET', 'status')) as { readonly cluster?: { readonly name?: string } };
    registerAlias(status.cluster?.name, this.#name);
    const entries = readEntries(status, this.#names);
    // The probe of the usual Helm chart and of the operator, /-/ready, passes as soon as the web server responds.
    return { members: viewOfEntries(entries), entries, isReady: true };
  }

  async operate(f: string, value: Data): Promise<Outcome> {
    const { key, value: comment = '' } = value as { readonly key: string; readonly value?: string };
    const silences = await this.#silencesOf(key);
    // Members may create silences for the same key concurrently. The most recently updated one wins.
    const [last] = silences;
    if (f === 'read') return { type: 'ok', value: { value: last?.status.state === 'active' ? last.comment : null } };
    const unexpired = silences.filter(({ status }) => status.state !== 'expired');
    if (f === 'delete') {
      if (unexpired.length === 0) {
        return { type: 'fail', error: 'this member knows of no silence to end', nothingToDo: true };
      }
      for (const { id } of unexpired) await this.#request('DELETE', `silence/${id}`);
      return { type: 'ok' };
    }
    const now = Date.now();
    await this.#request('POST', 'silences', {
      matchers: [{ name: LABEL, value: key, isRegex: false, isEqual: true }],
      // With a different start time Alertmanager would end the silence and create a new one.
      id: unexpired[0]?.id,
      startsAt: unexpired[0]?.startsAt ?? new Date(now).toISOString(),
      endsAt: new Date(now + SILENCE_DURATION_MS).toISOString(),
      createdBy: 'hearsay',
      comment,
    });
    return { type: 'ok' };
  }

  /** Returns the key's silences, including expired ones, most recently updated first. */
  async #silencesOf(key: string): Promise<Silence[]> {
    const all = await this.#silences();
    const ofKey = all.filter(({ matchers }) => matchers.some(({ name, value }) => name === LABEL && value === key));
    // Members must use the same order even for two silences that were changed in the same millisecond.
    return ofKey.sort((a, b) => Date.parse(b.updatedAt) - Date.parse(a.updatedAt) || a.id.localeCompare(b.id));
  }

  /**
   * Reads all silences. Alertmanager rejects more than 8 concurrent reads, so calls made during a read share the next
   * one.
   */
  #silences(): Promise<readonly Silence[]> {
    this.#nextRead ??= this.#lastRead.then(() => {
      this.#nextRead = undefined;
      const silences = this.#request('GET', 'silences') as Promise<readonly Silence[]>;
      this.#lastRead = silences.catch(() => undefined);
      return silences;
    });
    return this.#nextRead;
  }

  async #request(method: string, path: string, body?: object): Promise<unknown> {
    const type = body === undefined ? {} : { 'content-type': 'application/json' };
    const response = await this.#fetch(this.#url + path, {
      method,
      signal: this.#abort.signal,
      headers: { ...type, ...this.#authHeaders },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`alertmanager answered ${response.status}: ${text.slice(0, 200)}`);
    return text === '' ? undefined : JSON.parse(text);
  }

  close(): void {
    this.#abort.abort();
    this.#abort = new AbortController();
  }
}

/** Returns the API's path prefix, common behind a proxy: --web.route-prefix, or else the path of --web.external-url. */
function routePrefixOf(command: string): string | undefined {
  const url = flagValue(command, 'web.external-url') ?? '';
  const path = flagValue(command, 'web.route-prefix') ?? (URL.canParse(url) ? new URL(url).pathname : '');
  const segments = path.split('/').filter(Boolean);
  return segments.length === 0 ? undefined : `/${segments.join('/')}`;
}

/** Returns the flags with the cluster's label. One from the user's configuration stays, except for a foreign member. */
function withLabel(flags: readonly string[], member: Pick<Member, 'name' | 'isForeign'>): readonly string[] {
  const unlabelled = flags.filter((flag) => !flag.startsWith('--cluster.label='));
  if (unlabelled.length < flags.length && member.isForeign !== true) return flags;
  return [...unlabelled, `--cluster.label=${clusterNameOf(member)}`];
}

function flagsOf(member: Member<AlertmanagerSettings>): string[] {
  const { address, settings: chosen, config = [] } = member;
  const { alertGcIntervalMs = ALERT_GC_INTERVAL_MS } = chosen;
  return [
    '--config.file=alertmanager.yml',
    '--storage.path=data',
    `--web.listen-address=${address}:${WEB_PORT}`,
    `--cluster.listen-address=${address}:${CLUSTER_PORT}`,
    ...seedHostsOf(member).map((host) => `--cluster.peer=${host}:${CLUSTER_PORT}`),
    `--cluster.probe-interval=${chosen.probeIntervalMs}ms`,
    `--cluster.probe-timeout=${chosen.probeTimeoutMs}ms`,
    `--cluster.gossip-interval=${chosen.gossipIntervalMs}ms`,
    `--cluster.pushpull-interval=${chosen.pushPullIntervalMs}ms`,
    `--cluster.tcp-timeout=${chosen.tcpTimeoutMs ?? TCP_TIMEOUT_MS}ms`,
    `--cluster.reconnect-interval=${chosen.reconnectIntervalMs}ms`,
    `--cluster.reconnect-timeout=${chosen.reconnectTimeoutMs}ms`,
    `--data.retention=${chosen.retentionMs}ms`,
    `--data.maintenance-interval=${chosen.maintenanceIntervalMs}ms`,
    ...(chosen.tls === true ? [`--cluster.tls-config=${GOSSIP_TLS_FILE}`] : []),
    ...(chosen.stableNames === true ? [`--cluster.peer-name=${member.name}`] : []),
    ...optionFlags(member, `${address}:${CLUSTER_PORT}`),
    // A stored plan may have this flag in its configuration, and no flag may be repeated.
    ...(alertGcIntervalMs === ALERT_GC_INTERVAL_MS ? [] : [`--alerts.gc-interval=${alertGcIntervalMs}ms`]),
    ...(chosen.label === true ? withLabel(config, member) : config).map(argumentOf),
  ];
}

/** Alertmanager reports its peer name and its transport, but none of its other flags. */
async function readBackConfig(member: Member<AlertmanagerSettings>): Promise<ConfigReadBack> {
  const { name, address, port = WEB_PORT, settings } = member;
  const get = async (path: string): Promise<string> => {
    const response = await fetch(`http://${address}:${port}/${path}`);
    if (!response.ok) throw new Error(`alertmanager answered ${response.status}`);
    return response.text();
  };
  const keys = Object.fromEntries(
    flagsOf(member).map((flag): [string, ConfigReadBack[string]] => {
      const [key = '', ...value] = flag.slice(2).split('=');
      return [key, { configured: value.join('='), effective: undefined }];
    }),
  );
  if (settings.tls === true) {
    const hasTls = /^alertmanager_tls_transport_/m.test(await get('metrics'));
    keys['cluster.tls-config'] = { configured: 'on', effective: hasTls ? 'on' : 'off' };
  }
  if (settings.stableNames === true)
    keys['cluster.peer-name'] = { configured: name, effective: JSON.parse(await get('api/v2/status')).cluster.name };
  return keys;
}

export const alertmanager: System<AlertmanagerSettings, ObservingClient> = {
  name: 'alertmanager',
  summary: 'Prometheus Alertmanager in high-availability mode',
  source: 'alertmanager, as installed',
  role: 'membership',
  // Each operation and each poll reads all silences.
  sharedState: { maxBytes: 512 * 1024 },
  workloads: ['membership', 'register'],
  // Every write is gossiped and leaves a silence that cannot be deleted, and every read lists all silences.
  probing: false,
  hasLocalReads: true,
  settings: alertmanagerSettings,
  timers: ['pushPullIntervalMs', 'reconnectIntervalMs', 'probeIntervalMs'],
  syncIntervalScale: pushPullScale,
  tuning: { probeIntervalMs: [0.6], reconnectIntervalMs: [1 / 10] },
  checkSettings: probeTimeoutProblem,
  ignoredSettings: ({ probeIntervalMs, tls }, _, context) => ({
    tlsVerify: tls === true ? undefined : 'it needs alertmanager.tls=true',
    ...unlessStarted(['gossipIntervalMs', 'maintenanceIntervalMs', 'alertGcIntervalMs', 'tlsVerify'], context),
    ...unlessProbesAreFast(probeIntervalMs, alertmanagerSettings.probeTimeoutMs.default, context),
  }),
  converges: true,
  claims,
  bounds,
  // The peer list has only the members that memberlist has not marked dead.
  retentionMs: 0,
  words: { data: { item: 'silence', done: { write: 'set', delete: 'ended' }, there: 'active', answer: '"200 OK"' } },
  program: 'prometheus-alertmanager',
  go: {
    package: 'github.com/prometheus/alertmanager/cmd/alertmanager@v0.35.0',
    cover: ['cluster', 'silence', 'nflog', 'notify', 'dispatch'].map(
      (name) => `github.com/prometheus/alertmanager/${name}`,
    ),
    // The module embeds its web UI, which only a release build generates.
    files: { 'ui/app/dist/index.html': '<!doctype html>\n' },
  },
  otherPrograms: ['alertmanager'],
  install: 'apt-get install prometheus-alertmanager',
  // Debian's build reads its templates from this directory.
  dataFolders: ['/usr/share/prometheus/alertmanager'],
  versionFlag: '--version',
  hasClientTls: true,
  unlistedBecause: 'clustering may be disabled: see --cluster.listen-address',
  clientPort: WEB_PORT,
  readyWhen: 'its web server responds',
  usualTimeMs: 70_000,
  leaveSignal: 'SIGTERM',
  restartMs: 6000,
  readConfig: readAlertmanagerFlags,
  readBackConfig,
  ownFlag: /^--cluster\./,
  configFile:
    'the file with its startup flags, such as /etc/default/prometheus-alertmanager, or just the flags; alertmanager.yml has no cluster settings',
  discovery: 'name',
  command(member) {
    const { settings: chosen } = member;
    return {
      args: flagsOf(member),
      files: {
        'alertmanager.yml': routingConfig(member),
        ...(chosen.tls === true && gossipTlsFiles(member, chosen.tlsVerify)),
      },
    };
  },
  api: { actions: alertmanagerActions, options: alertmanagerOptions },
  connect: (member) => new AlertmanagerClient(member),
  readCommand: (text) => ({
    ...parseEndpoint(flagValue(text, 'web.listen-address')),
    prefix: routePrefixOf(text),
    dataDirectory: flagValue(text, 'storage.path'),
    settings: {
      // An argument @FILE stands for the flags in that file.
      ...(!/\s@/.test(text) && settingsOf(alertmanagerSettings, 'default')),
      ...flagSettings(text, SETTINGS),
      ...(flagValue(text, 'cluster.label') !== undefined && { label: true }),
      ...(flagValue(text, 'cluster.tls-config') !== undefined && { tls: true }),
    },
  }),
  listenFlag: '--web.listen-address=:9093',
};
