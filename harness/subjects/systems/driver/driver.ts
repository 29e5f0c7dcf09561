/**
 * The driver (dist/driver.js): one process in a run's network that talks to all members of a system, from an address that no fault
 * affects. It exchanges JSON lines on stdin and stdout, and exits when stdin closes. Arguments: the system (as in `--system`, or the
 * socket of an in-process adapter) and an optional mode. Without a mode, the cluster ends with the run.
 * - `remote`: members' packets bypass the driver's network, so it cannot count them.
 * - `attached`: like `remote`, for an existing cluster. `anyway`: like `attached`, but the members need not agree at the start.
 * - `reusable`: later runs will reuse the cluster. `reused`: this is such a later run.
 */

import { randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import { format } from 'node:util';
import type { Data } from '../../../../impl/protocol.ts';
import { localShell } from '../../../../nemesis/linux/shell.ts';
import type { ProxyCommand } from '../../../clusters/common/backend.ts';
import type { ControllerCommand, MemberReport } from '../../../clusters/common/control.ts';
import { NO_TRAFFIC, TrafficCounter } from '../../../clusters/common/member-traffic.ts';
import { StallMonitor } from '../../../clusters/common/stall-monitor.ts';
import { HUB } from '../../../clusters/netns/star-topology.ts';
import type { Member, MemberClient } from '../../../model/system.ts';
import { LineSplitter } from '../../../util/line-splitter.ts';
import { sendConsoleToStderr } from '../../protocols/console-to-stderr.ts';
import { type AdapterProblem, adapterProblemOf } from '../adapter-errors.ts';
import { connectRemoteAdapter } from '../adapter-rpc-client.ts';
import { memberByAlias } from '../adapters/names-by-address.ts';
import { loadSystem, systems } from '../registry.ts';
import { EntryReporter } from './entry-reporter.ts';
import { MemberLists } from './member-lists.ts';
import { keyPrefixOf, MemberProxy, nameProblem, type WrittenData } from './member-proxy.ts';
import { NameServer, type NameServerCommand, type NameServerReport } from './name-server.ts';
import { createStepRunner } from './operators.ts';
import { type PreloadCommand, type PreloadResponse, type PreloadResult, preloadKeys } from './preload.ts';
import { ProbeKeys } from './probe-keys.ts';
import { type RejoinCommand, type RejoinResponse, rejoinMembers } from './rejoin.ts';
import { listenTcpProxy } from './tcp-proxy.ts';
import { formTimeoutMs, setStallAwareTimeout } from './timeouts.ts';
import { findDisagreement } from './view-disagreement.ts';
import { watchMembers } from './watch-members.ts';

/** Requests read-only polling of these members' views. */
export interface WatchCommand {
  readonly watch: readonly Member[];
}

/** Requests the settings of a member that is already running. */
export interface SettingsCommand {
  readonly settingsOf: Member;
}

/** Requests the data directories of members that are already running. */
export interface DataDirectoriesCommand {
  readonly dataDirectoriesOf: readonly Member[];
}

export interface DataDirectoriesResponse {
  /** Keyed by member. Members that do not report a directory are omitted. */
  readonly dataDirectories: { readonly [member: string]: string | undefined };
}

export interface SettingsResponse {
  readonly settings: { readonly [name: string]: Data };
}

/** `boot` identifies one boot of one member. The first command for a boot carries `member`, `life` and `viewEveryMs`. */
export interface DriverCommand {
  readonly boot: string;
  readonly member?: Member | undefined;
  /** With `member`: the members that were removed, or have not been added yet. */
  readonly absent?: Member['others'] | undefined;
  readonly life?: number | undefined;
  readonly viewEveryMs?: number | undefined;
  /** With `member`: the run does not wait for the cluster to form. */
  readonly isColdStart?: boolean | undefined;
  readonly command?: ControllerCommand | undefined;
  /** Requests a check whether the member has stopped responding. */
  readonly probe?: true;
}

export type DriverReport =
  | { readonly boot: string; readonly report: MemberReport }
  | { readonly boot: string; readonly isSilent: boolean }
  /** The adapter itself is wrong, so the run proves nothing about its system. */
  | { readonly boot: string; readonly adapterProblem: AdapterProblem };

type ClusterCommand =
  | WatchCommand
  | SettingsCommand
  | DataDirectoriesCommand
  | ProxyCommand
  | RejoinCommand
  | NameServerCommand
  | PreloadCommand;

/** Console output of an adapter. */
export interface AdapterOutput {
  readonly printed: string;
}

const FORM_RETRY_MS = 1000;
const COUNT_EVERY_MS = 1000;
/** How long an existing cluster's views may take to agree. It formed long ago, so this only has to cover slow members. */
const AGREEMENT_TIMEOUT_MS = 20_000;
const EXPLAIN_AFTER_MS = 5000;
/** Grace period for unknown names: a joining member may briefly be listed under another name. */
const MISNAMED_GRACE_MS = 2000;

// Stdout carries JSON reports, so wrap console output.
for (const level of ['log', 'info', 'debug', 'warn', 'error'] as const) {
  console[level] = (...texts: unknown[]) => send({ printed: format(...texts) });
}
// Covers console.dir, which then goes through the replacement above.
sendConsoleToStderr();

const [, , systemArg = '', mode] = process.argv;
const isRemoteAdapter = statSync(systemArg, { throwIfNoEntry: false })?.isSocket() === true;
const system = isRemoteAdapter ? await connectRemoteAdapter(systemArg) : await loadSystem(systemArg);
const isCustomAdapter = !systems.has(system.name);
const isAttached = mode === 'attached' || mode === 'anyway';
const hasFormed = isAttached || mode === 'reused';
/** Whether other runs or users have data in the cluster too. */
const isShared = hasFormed || mode === 'reusable';
const runId = randomUUID().slice(0, 8);
const keyPrefix = keyPrefixOf(runId, isAttached ? 'attached' : isShared ? 'reused' : 'single-run');
const probeKeys = new ProbeKeys(keyPrefix);
const proxies = new Map<string, MemberProxy>();
const written: WrittenData = { keys: new Set(), hasNumbers: false, firstNumber: isShared ? firstUnusedNumber() : 0 };
const entrySubjects = new Map<string, string>();
const unready = new Set<string>();
/** The names of members that were added, or restarted without their state, and that no `join` has completed. */
const pendingJoins = new Set<string>();
/** The initial members, in plan order. */
const initialMembers: Member[] = [];
const lists = new MemberLists();
const { members } = lists;
const operators = createStepRunner(
  system,
  {
    memberOf: (name) => members.get(name),
    isUp: (name) => [...proxies.values()].some(({ member, isUp }) => member === name && isUp),
  },
  // Any member may have gone down during the step.
  (result) => [...proxies.values()].find(({ isUp, member }) => isUp && members.has(member))?.reportStep(result),
);
/** When each member's view first contained an unknown name, in ms. */
const misnamedSince = new Map<string, number>();
/** Progress of the adapter's `form` hook, which bootstraps the cluster. A system without it bootstraps by itself. */
let formation: 'pending' | 'running' | 'done' = system.form === undefined || hasFormed ? 'done' : 'pending';
/** Whether any member has restarted at a different address. */
let hasMoved = false;
/** Whether the run has started. From then on, a restarted member is ready without waiting for the others. */
let isRunning = false;
/** Whether the cold start is part of the run. A member is then ready as soon as it responds. */
let startsCold = false;
const nameServer = new NameServer((lookedUp, fault) => send({ lookedUp, fault }));
let trafficCounter: TrafficCounter | undefined;
/** Reported when the run starts. */
let preloaded: PreloadResult | undefined;
const agreementTimeoutMs = hasFormed ? AGREEMENT_TIMEOUT_MS : formTimeoutMs(system);

/** Returns a 32-bit base for the g-set's elements that no earlier run has reached. A run adds fewer than 1,000 elements per second. */
function firstUnusedNumber(): number {
  return (Math.floor(Date.now() / 1000) % 1_000_000) * 1000;
}

function send(
  line:
    | DriverReport
    | AdapterOutput
    | SettingsResponse
    | DataDirectoriesResponse
    | RejoinResponse
    | PreloadResponse
    | NameServerReport,
): void {
  process.stdout.write(`${JSON.stringify(line)}\n`);
}

function reportFailure(boot: string, reason: string): void {
  send({ boot, report: { type: 'failed', reason } });
}

/** Logs why a view cannot be read yet, so that an adapter's author need not wait for the start to time out. */
function explainWait(boot: string): void {
  const { member, view, problem } = proxies.get(boot) ?? {};
  if (isRunning || member === undefined || view !== undefined) return;
  console.log(`cannot read the view of ${member} yet: ${problem}`);
}

if (isCustomAdapter) {
  process.on('uncaughtException', (error) => {
    const [boot] = proxies.keys();
    if (boot === undefined) throw error;
    const { what } = adapterProblemOf('connection', error);
    const hint = "handle this error in the adapter, for example with client.on('error', () => {})";
    send({ boot, adapterProblem: { what, hint } });
  });
}

/** Creates the member's client. If the adapter fails to, reports that and returns undefined. */
function tryConnect(boot: string, member: Member): MemberClient | undefined {
  try {
    const client = system.connect(member);
    if (typeof client?.view === 'function') return client;
    const what = "the adapter's connect() must return an object with a view() method";
    send({ boot, adapterProblem: { what, hint: 'return { view, close }' } });
  } catch (error) {
    send({ boot, adapterProblem: adapterProblemOf('connect()', error) });
  }
  return undefined;
}

/** Time allowed for `removeKeys` at shutdown. Must be shorter than the time that the controller waits for the driver to exit. */
const CLEANUP_TIMEOUT_MS = 1500;

/** Deletes the keys that this run wrote to a cluster that outlives it. */
async function removeKeys(): Promise<void> {
  const [member] = initialMembers;
  const keys = [...written.keys, ...probeKeys.written];
  if (member === undefined || keys.length === 0) return;
  const client = system.connect(member);
  await Promise.all(keys.map((key) => client.operate?.('delete', { key: keyPrefix + key }).catch(() => undefined)));
  client.close();
}

/** Reports a member's settings, or an empty object if they cannot be read. */
async function reportSettings(member: Member): Promise<void> {
  const settings = await system.readSettings?.(member).catch(() => undefined);
  send({ settings: settings ?? {} });
}

async function reportDataDirectories(all: readonly Member[]): Promise<void> {
  const read = async (member: Member) => [member.name, await system.readDataDirectory?.(member).catch(() => undefined)];
  send({ dataDirectories: Object.fromEntries(await Promise.all(all.map(read))) });
}

async function preload(keys: number): Promise<void> {
  const client = system.connect(initialMembers[0] as Member);
  // A client of an adapter in another process has its methods only after its first response.
  await client.view().catch(() => undefined);
  preloaded = await preloadKeys(client, keys);
  client.close();
  send({ isPreloaded: true });
}

async function reportSilence(boot: string): Promise<void> {
  send({ boot, isSilent: (await proxies.get(boot)?.isSilent()) === true });
}

async function rejoinAndReport(all: readonly Member[]): Promise<void> {
  hasMoved = false;
  send({ rejoined: true, failure: await rejoinMembers(system, all) });
}

/** Reports why the cluster did not form: which members each view lists, or why it cannot be read. */
function reportFormTimeout(boot: string): void {
  if (!unready.has(boot) || isRunning) return;
  const views = [...proxies.values()].flatMap(({ member, view }) => (view === undefined ? [] : { member, view }));
  const disagreement = isAttached && views.length === proxies.size ? findDisagreement(views) : undefined;
  if (disagreement !== undefined) {
    reportFailure(boot, `${disagreement.text}, for at least ${AGREEMENT_TIMEOUT_MS / 1000} s`);
    return;
  }
  const summaries = [...proxies.values()].map(({ member, view, problem }) => {
    if (view === undefined) return `cannot read the view of ${member} (${problem})`;
    const alive = Object.keys(view).filter((name) => view[name] === 'alive');
    return `${member} lists ${alive.join(', ') || 'no member'} as alive`;
  });
  const isAlone = proxies.size === 1 && isCustomAdapter;
  const isSelfUnlisted = views.some(({ member, view }) => view[member] === undefined);
  const why = isSelfUnlisted && system.unlistedBecause !== undefined ? `; ${system.unlistedBecause}` : '';
  const hint = isAlone ? '; if it responds only once others are running, add startsTogether: true to the adapter' : why;
  reportFailure(boot, `after ${agreementTimeoutMs / 1000} s ${summaries.slice(-3).join('; ')}${hint}`);
}

/** Fails the start if a view keeps using unknown member names, since waiting would not help. */
function failOnUnknownNames(): void {
  for (const boot of unready) {
    const { member = '', view = {} } = proxies.get(boot) ?? {};
    const others = initialMembers.find(({ name }) => name === member)?.others ?? [];
    const problem = nameProblem(view, [member, ...others.map(({ name }) => name)]);
    if (problem === undefined || Object.keys(view).length === 0) misnamedSince.delete(member);
    else if (!misnamedSince.has(member)) misnamedSince.set(member, performance.now());
    else if (performance.now() - (misnamedSince.get(member) ?? 0) > MISNAMED_GRACE_MS) {
      unready.delete(boot);
      reportFailure(boot, problem);
    }
  }
}

/** Bootstraps the cluster with the adapter's `form` hook, once the last member of the plan responds. */
async function form(lastBoot: string): Promise<void> {
  formation = 'running';
  try {
    await system.form?.(initialMembers);
    formation = 'done';
    reportReady();
  } catch (error) {
    reportFailure(lastBoot, error instanceof Error ? error.message : String(error));
  }
}

/** Repeats the adapter's `form` hook until it succeeds, which it cannot while members have not found each other. */
async function formDuringRun(): Promise<void> {
  formation = 'running';
  while (formation === 'running') {
    try {
      await system.form?.(initialMembers.map((member) => members.get(member.name) ?? member));
      formation = 'done';
    } catch {
      await new Promise((resolve) => setTimeout(resolve, FORM_RETRY_MS));
    }
  }
}

/**
 * Reports members that have become ready. Before the run starts, that requires all started members to list each other as alive. During the
 * run, or while `form` still waits for more members, a member is ready as soon as it responds.
 */
function reportReady(): void {
  if (!isRunning) failOnUnknownNames();
  const all = [...proxies.values()];
  if (startsCold && formation === 'pending' && all.every(({ view }) => view !== undefined)) void formDuringRun();
  const isWaiting = formation === 'pending' && initialMembers.length <= (initialMembers[0]?.others.length ?? 0);
  const isFormed =
    formation === 'done' && all.every(({ view }) => all.every(({ member }) => view?.[member] === 'alive'));
  for (const boot of unready) {
    const hasResponded = proxies.get(boot)?.view !== undefined;
    if (formation === 'pending' && !startsCold && !isWaiting && hasResponded) void form(boot);
    if (!(isRunning || startsCold || isWaiting || mode === 'anyway' ? hasResponded : isFormed)) continue;
    unready.delete(boot);
    send({ boot, report: { type: 'ready', port: 0 } });
    void joinIfNew(proxies.get(boot));
  }
}

async function joinIfNew(proxy: MemberProxy | undefined): Promise<void> {
  const member = members.get(proxy?.member ?? '');
  if (proxy === undefined || member === undefined || !pendingJoins.has(member.name)) return;
  proxy.isJoining = system.join !== undefined;
  try {
    await system.join?.(member);
    if ([...proxies.values()].includes(proxy)) pendingJoins.delete(member.name);
  } catch (error) {
    await proxy.reportRefusal('join', error);
  }
  proxy.isJoining = false;
}

/** Reports the traffic between members, from the start of the run (`originNs`) until the driver exits. */
async function countTraffic(originNs: bigint): Promise<void> {
  const isCounted = mode !== 'remote' && !isAttached;
  if (isCounted) trafficCounter = new TrafficCounter(localShell(), 'hub', HUB);
  const counter = trafficCounter ?? { take: async () => () => NO_TRAFFIC };
  const stalls = new StallMonitor({ now: () => Number(process.hrtime.bigint()) });
  let since: number | undefined;
  for (;;) {
    const trafficOf = await counter.take();
    if (trafficOf === undefined) return stalls.close();
    // Nothing is reported for the first reading, so its wait counts towards the second.
    const cpuWaitMs = isCounted && since === undefined ? 0 : stalls.take();
    const time = Number(process.hrtime.bigint() - originNs);
    for (const proxy of proxies.values()) {
      if (!isCounted) proxy.reportTraffic(trafficOf, cpuWaitMs);
      // The first reading installs the counters, so nothing is known about the time before it.
      else if (since !== undefined) proxy.reportTraffic(trafficOf, cpuWaitMs, { since, time });
    }
    since = time;
    await new Promise((resolve) => setTimeout(resolve, COUNT_EVERY_MS));
  }
}

function handleCommand({
  boot,
  member,
  absent,
  life = 0,
  viewEveryMs,
  isColdStart,
  command,
  probe,
}: DriverCommand): void {
  startsCold ||= isColdStart === true;
  if (probe === true) void reportSilence(boot);
  if (member !== undefined) {
    unready.add(boot);
    hasMoved ||= (members.get(member.name) ?? member).address !== member.address;
    if (!isRunning && member.isAdded !== true) initialMembers.push(member);
    else if (!member.isBack && member.isForeign !== true) pendingJoins.add(member.name);
    const lastHolder = memberByAlias(member.address) ?? member.name;
    if (lastHolder !== member.name) void trafficCounter?.discard(member.address);
    const client = tryConnect(boot, lists.launched(member, absent));
    if (client === undefined) return;
    const { name, address, ifRefused } = member;
    const options = {
      member: name,
      address,
      ifRefused,
      life,
      channel: system.name,
      client,
      viewEveryMs,
      report: (report: MemberReport): void => send({ boot, report }),
      onAdapterProblem: (adapterProblem: AdapterProblem): void => send({ boot, adapterProblem }),
      onView: reportReady,
      written,
      keyPrefix,
      probeKeys,
      entries: new EntryReporter({ member, isAttached, subjects: entrySubjects, foreign: lists.foreign }),
      foreign: lists.foreign,
      ...(member.isForeign === true && { alias: lastHolder }),
    };
    proxies.set(boot, new MemberProxy(options));
    setStallAwareTimeout(agreementTimeoutMs, () => reportFormTimeout(boot));
    if (isCustomAdapter && proxies.size === 1) setStallAwareTimeout(EXPLAIN_AFTER_MS, () => explainWait(boot));
  }
  if (command === undefined) return;
  const isFirstStart = command.type === 'start' && !isRunning;
  if (isFirstStart) isRunning = true;
  proxies.get(boot)?.handleCommand(command);
  if (command.type === 'faults') operators.add(command.active);
  if (isFirstStart && preloaded !== undefined) proxies.get(boot)?.reportPreload(preloaded);
  if (isFirstStart) void countTraffic(BigInt(command.originNs));
  if (command.type === 'stop') {
    proxies.delete(boot);
    unready.delete(boot);
  }
}

const splitter = new LineSplitter();
process.stdin.setEncoding('utf8');
process.stdin.on('data', (chunk: string) => {
  for (const line of splitter.push(chunk)) {
    const command = JSON.parse(line) as DriverCommand | ClusterCommand;
    if ('proxySocket' in command) listenTcpProxy(command.proxySocket);
    else if ('settingsOf' in command) void reportSettings(command.settingsOf);
    else if ('dataDirectoriesOf' in command) void reportDataDirectories(command.dataDirectoriesOf);
    else if ('rejoin' in command) void rejoinAndReport(command.rejoin);
    else if ('preload' in command) void preload(command.preload);
    else if ('seedRecords' in command) nameServer.records = command.seedRecords;
    else if ('serveNamesAt' in command)
      void nameServer.listen(command.serveNamesAt).then(() => send({ servesNames: true }));
    else if ('watch' in command) watchMembers(system, command.watch);
    else handleCommand(command);
  }
});
process.stdin.on('end', async () => {
  if (isShared) await Promise.race([removeKeys(), new Promise((resolve) => setTimeout(resolve, CLEANUP_TIMEOUT_MS))]);
  // The controller must have died, or it would have requested the rejoin.
  if (isAttached && hasMoved) await rejoinMembers(system, [...members.values()]);
  process.exit(0);
});
