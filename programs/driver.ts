/**
 * The driver (dist/driver.js): one process in a run's network that talks to all members of a system, from an address
 * that no fault affects. It exchanges JSON lines on stdin and stdout, and exits when stdin closes. Arguments: the
 * system (as in `--system`, or the socket of an in-process adapter) and an optional mode. Without a mode, the cluster
 * ends with the run.
 * - `remote`: members' packets bypass the driver's network, so it cannot count them.
 * - `attached`: like `remote`, for an existing cluster. `anyway`: like `attached`, but the members need not agree at
 *   the start.
 * - `reusable`: later runs will reuse the cluster. `reused`: this is such a later run.
 *
 * `--new SYSTEM` is the adapter for the members that run the new version of an upgrade. It shares no variables
 * with the first, even if it is the same file.
 */

import { randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { format, parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import type { Dependency, Member } from '../domain/model/system.ts';
import { systems } from '../extensions/systems/registry.ts';
import { connectRemoteAdapter } from '../harness/adapters/adapter-rpc-client.ts';
import {
  type DiagnosticsCommand,
  type DiagnosticsResponse,
  readDiagnostics,
} from '../harness/adapters/driver/adapter-diagnostics.ts';
import {
  awaitDependency,
  type DependencyCommand,
  type DependencyReport,
} from '../harness/adapters/driver/await-dependency.ts';
import { BlockingMonitor } from '../harness/adapters/driver/blocking-monitor.ts';
import type { ClientCheckCommand, ClientCheckResponse } from '../harness/adapters/driver/client-check.ts';
import type {
  DataDirectoriesCommand,
  DataDirectoriesResponse,
  SettingsCommand,
  SettingsResponse,
  StopResponse,
  WatchCommand,
} from '../harness/adapters/driver/driver-commands.ts';
import { type AdapterOutput, ReportWriter } from '../harness/adapters/driver/driver-lines.ts';
import { keyPrefixOf } from '../harness/adapters/driver/member-proxy.ts';
import { NameServer, type NameServerCommand, type NameServerReport } from '../harness/adapters/driver/name-server.ts';
import { OperationScheduler } from '../harness/adapters/driver/operation-scheduler.ts';
import type { PreloadCommand, PreloadResponse } from '../harness/adapters/driver/preload.ts';
import { watchEventLoop } from '../harness/adapters/driver/read-keys.ts';
import { readAllSettings } from '../harness/adapters/driver/read-settings.ts';
import { type RejoinCommand, type RejoinResponse, rejoinMembers } from '../harness/adapters/driver/rejoin.ts';
import { type DriverCommand, type DriverReport, RunDriver } from '../harness/adapters/driver/run-driver.ts';
import { watchMembers } from '../harness/adapters/driver/watch-members.ts';
import { loadAdapter } from '../harness/adapters/load-adapter.ts';
import { listenTcpProxy } from '../harness/adapters/tcp-proxy.ts';
import type { ProxyCommand } from '../harness/clusters/common/backend.ts';
import { NO_TRAFFIC, TrafficCounter } from '../harness/clusters/common/member-traffic.ts';
import { HubPairCounter } from '../harness/clusters/common/pair-counts.ts';
import { HUB } from '../harness/clusters/netns/star-topology.ts';
import { V8_FLAGS } from '../harness/host/v8-flags.ts';
import { sendConsoleToStderr } from '../harness/subjects/protocols/console-to-stderr.ts';
import { localShell } from '../nemesis/linux/shell.ts';
import { LineSplitter } from '../util/line-splitter.ts';
import { addSecrets } from '../util/mask.ts';

type ClusterCommand =
  | WatchCommand
  | SettingsCommand
  | DataDirectoriesCommand
  | ClientCheckCommand
  | DependencyCommand
  | DiagnosticsCommand
  | ProxyCommand
  | RejoinCommand
  | NameServerCommand
  | PreloadCommand;

const COUNT_EVERY_MS = 1000;

for (const flag of V8_FLAGS) setFlagsFromString(flag);

const blocking = new BlockingMonitor();
const writer = new ReportWriter((line) => blocking.runOwn(() => process.stdout.write(line)));
process.on('exit', () => writer.flush());

// Stdout carries JSON reports, so wrap console output.
for (const level of ['log', 'info', 'debug', 'warn', 'error'] as const) {
  console[level] = (...texts: unknown[]) => send({ printed: format(...texts) });
}
// Covers console.dir, which then goes through the replacement above.
sendConsoleToStderr();

const { positionals, values } = parseArgs({ allowPositionals: true, options: { new: { type: 'string' } } });
const [systemArg = '', mode] = positionals;
const loadSystem = (spec: string, isAgain = false) => systems.get(spec) ?? loadAdapter(spec, isAgain);
const isRemoteAdapter = statSync(systemArg, { throwIfNoEntry: false })?.isSocket() === true;
const system = isRemoteAdapter ? await connectRemoteAdapter(systemArg) : await loadSystem(systemArg);
const newSystem = values.new === undefined ? undefined : await loadSystem(values.new, values.new === systemArg);
const isCustomAdapter = [system, newSystem ?? system].some(({ name }) => !systems.has(name));
const isAttached = mode === 'attached' || mode === 'anyway';
const hasFormed = isAttached || mode === 'reused';
/** Whether other runs or users have data in the cluster too. */
const isShared = hasFormed || mode === 'reusable';
const runId = randomUUID().slice(0, 8);
const driver = new RunDriver({
  system: isRemoteAdapter || systems.has(systemArg) ? system : blocking.watch(system),
  newSystem: newSystem && blocking.watch(newSystem),
  isCustomAdapter,
  send,
  watchSaturation: watchEventLoop,
  isPaced: !hasFormed,
  existing: hasFormed ? { isAttached, isAnyway: mode === 'anyway' } : undefined,
  keyPrefix: keyPrefixOf(runId, isAttached ? 'attached' : isShared ? 'reused' : 'single-run'),
  firstNumber: isShared ? firstUnusedNumber() : 0,
  onStart: (originNs) => void countTraffic(originNs),
  onAddressReused: (address) => void trafficCounter?.discard(address),
});
const scheduler = new OperationScheduler(driver, send);
const nameServer = new NameServer((lookedUp, fault) => send({ lookedUp, fault }));
const isCounted = mode !== 'remote' && !isAttached;
const pairCounter = isCounted ? new HubPairCounter(localShell(), HUB) : undefined;
let trafficCounter: TrafficCounter | undefined;

/**
 * Returns a 32-bit base for the g-set's elements that no earlier run has reached. A run adds fewer than 1,000 elements
 * per second.
 */
function firstUnusedNumber(): number {
  return (Math.floor(Date.now() / 1000) % 1_000_000) * 1000;
}

function send(
  line:
    | DriverReport
    | AdapterOutput
    | SettingsResponse
    | DataDirectoriesResponse
    | ClientCheckResponse
    | RejoinResponse
    | PreloadResponse
    | StopResponse
    | DependencyReport
    | DiagnosticsResponse
    | NameServerReport,
): void {
  writer.add(line);
}

function handleBootCommand(driverCommand: DriverCommand): void {
  const { boot, command, member, copy } = driverCommand;
  if (member !== undefined) void pairCounter?.started(copy ?? member.name, member.address);
  if (pairCounter && driverCommand.needsOnlyPairTotals) pairCounter.needsOnlyTotals = true;
  driver.handle(driverCommand);
  if (command !== undefined) scheduler.handle(boot, command);
  if (command?.type === 'stop') send({ stopped: boot });
}

if (isCustomAdapter) process.on('uncaughtException', (error) => driver.reportUncaught(error));

/**
 * Time allowed for `removeKeys` at shutdown. Must be shorter than the time that the controller waits for the driver to
 * exit.
 */
const CLEANUP_TIMEOUT_MS = 1500;

async function reportSettings(all: readonly Member[]): Promise<void> {
  send({ settings: await readAllSettings(system, all) });
}

async function reportDataDirectories(all: readonly Member[]): Promise<void> {
  const read = async (member: Member) => [member.name, await system.readDataDirectory?.(member).catch(() => undefined)];
  send({ dataDirectories: Object.fromEntries(await Promise.all(all.map(read))) });
}

async function reportDiagnostics({ diagnose: member, isNewVersion }: DiagnosticsCommand): Promise<void> {
  send({ diagnosed: member.name, sections: await readDiagnostics((isNewVersion && newSystem) || system, member) });
}

async function rejoinAndReport(all: readonly Member[]): Promise<void> {
  driver.hasMoved = false;
  send({ rejoined: true, failure: await rejoinMembers(system, all) });
}

const MAX_COUNTER_QUERIES = 4;
/** Counts by pair that take longer to read go into a later traffic line. */
const PAIRS_WAIT_MS = 20;

/** Reports the traffic between members, from the start of the run (`originNs`) until the driver exits. */
async function countTraffic(originNs: bigint): Promise<void> {
  if (isCounted) trafficCounter = new TrafficCounter(localShell(), 'hub', HUB);
  const counter = trafficCounter ?? {
    take: async () => ({ trafficOf: () => NO_TRAFFIC, atNs: process.hrtime.bigint() }),
  };
  const stalls = blocking.start(() => Number(process.hrtime.bigint() - originNs));
  let since: number | undefined;
  for (;;) {
    const pairsRead = pairCounter?.tick(originNs);
    const counted = await counter.take(MAX_COUNTER_QUERIES);
    if (counted === undefined) return stalls.close();
    const { trafficOf, atNs } = counted;
    await Promise.race([pairsRead, sleep(PAIRS_WAIT_MS)]);
    const sentBy = pairCounter?.take();
    // If the driver was stopped, its timers fire before it handles SIGCONT.
    await nextTurn();
    // Nothing is reported for the first reading, so its wait counts towards the second.
    const delays = isCounted && since === undefined ? { lateMs: 0 } : stalls.take();
    const time = Number(atNs - originNs);
    for (const proxy of driver.proxies.values()) {
      if (!isCounted) proxy.reportTraffic(trafficOf, delays);
      // The first reading installs the counters, so nothing is known about the time before it.
      else if (since !== undefined)
        proxy.reportTraffic(trafficOf, delays, { since, time, sentTo: sentBy?.(proxy.member) });
    }
    since = time;
    await sleep(COUNT_EVERY_MS);
  }
}

/** In a container, the driver does not have the controller's environment, and learns secrets only from these. */
function membersIn(command: DriverCommand | ClusterCommand): readonly Partial<Member>[] {
  if ('awaitDependency' in command) return [command.awaitDependency];
  if ('watch' in command) return command.watch;
  if ('settingsOf' in command) return command.settingsOf;
  return 'boot' in command && command.member !== undefined ? [command.member] : [];
}

const splitter = new LineSplitter();
process.stdin.setEncoding('utf8');
process.stdin.on('data', (chunk: string) => {
  for (const line of splitter.push(chunk)) {
    const command = JSON.parse(line) as DriverCommand | ClusterCommand;
    for (const member of membersIn(command))
      addSecrets({
        ...Object(member.settings),
        HEARSAY_PASSWORD: member.password,
        prepared: JSON.stringify(member.prepared),
      });
    if ('proxySocket' in command) listenTcpProxy(command.proxySocket);
    else if ('settingsOf' in command) void reportSettings(command.settingsOf);
    else if ('dataDirectoriesOf' in command) void reportDataDirectories(command.dataDirectoriesOf);
    else if ('awaitDependency' in command)
      void awaitDependency(
        { ...newSystem?.dependsOn, ...system.dependsOn }[command.awaitDependency.name] as Dependency,
        command.awaitDependency,
        send,
      );
    else if ('diagnose' in command) void reportDiagnostics(command);
    else if ('rejoin' in command) void rejoinAndReport(command.rejoin);
    else if ('checkClients' in command) void driver.checkClients(command.checkClients).then(send);
    else if ('preload' in command) void driver.preload(command.preload);
    else if ('seedRecords' in command) nameServer.records = command.seedRecords;
    else if ('serveNamesAt' in command)
      void nameServer.listen(command.serveNamesAt).then(() => send({ servesNames: true }));
    else if ('watch' in command) watchMembers(system, command.watch);
    else handleBootCommand(command);
  }
});
process.stdin.on('end', async () => {
  if (isShared)
    await Promise.race([driver.removeKeys(), new Promise((resolve) => setTimeout(resolve, CLEANUP_TIMEOUT_MS))]);
  // The controller must have died, or it would have requested the rejoin.
  if (isAttached && driver.hasMoved) await rejoinMembers(system, [...driver.lists.members.values()]);
  process.exit(0);
});
