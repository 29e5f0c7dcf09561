/** The launcher for a real system: starts its processes, and routes commands and reports through the driver. */

import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Termination } from '../../../domain/model/cluster.ts';
import type { ProcessState } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Discovery } from '../../../domain/model/plans/seeds.ts';
import { hasStoredKeys, plannedStoredKeys } from '../../../domain/model/plans/stored-keys.ts';
import { declarationAt, type Upgradable } from '../../../domain/model/plans/upgrade.ts';
import type { Sections } from '../../../domain/model/recorded/diagnostics.ts';
import { formatExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { Access, AnySystem } from '../../../domain/model/system.ts';
import { type GracefulStop, gracefulStopOf } from '../../../domain/model/systems/system-capabilities.ts';
import type { RunningProgram } from '../../../nemesis/linux/shell.ts';
import { excerpt, UnavailableError, type UserError } from '../../../util/errors.ts';
import { names } from '../../../util/format.ts';
import type { Backend, Launcher, NewBuild } from '../../clusters/common/backend.ts';
import type { ControllerCommand, MemberReport } from '../../clusters/common/control.ts';
import type { Launch, MemberEvents, MemberHandle, Signal } from '../../clusters/common/deployment.ts';
import { diskErrorsIn, exitedOnDiskError } from '../../clusters/common/disk-errors.ts';
import { RunQueueMonitor } from '../../clusters/common/run-queue-monitor.ts';
import { withTimeout } from '../../clusters/common/timeout.ts';
import { readLogEnd } from '../../host/log-end.ts';
import { toUserError } from '../adapter-errors.ts';
import type { Prepared } from '../prepare-cluster.ts';
import {
  DIAGNOSTICS_TIMEOUT_MS,
  type DiagnosticsCommand,
  type DiagnosticsResponse,
  noDiagnostics,
} from './adapter-diagnostics.ts';
import type { DependencyReport } from './await-dependency.ts';
import type { ClientCheckCommand, ClientCheckResponse } from './client-check.ts';
import { DependencyLauncher, dependencySettings } from './dependency-launcher.ts';
import { accessHintOf } from './describe-error.ts';
import type { StopResponse } from './driver-commands.ts';
import { onReport } from './driver-lines.ts';
import type { NameServerCommand, NameServerReport } from './name-server.ts';
import { pacedWithinMs } from './paced-runs.ts';
import type { PreloadCommand, PreloadResponse } from './preload.ts';
import { stateOf } from './process-state.ts';
import type { RejoinCommand, RejoinResponse } from './rejoin.ts';
import type { DriverCommand, DriverReport } from './run-driver.ts';
import { inspectStart, type StartingProcess, withLikelyCause } from './start-cause.ts';
import { explainExit, SystemMembers } from './system-members.ts';
import type { FailedReport } from './unformed-cluster.ts';

type DriverMessage =
  | DriverReport
  | DependencyReport
  | DiagnosticsResponse
  | PreloadResponse
  | NameServerReport
  | ClientCheckResponse
  | StopResponse;

/** How long an exit waits for the driver's last reports of the process. */
const LAST_REPORTS_TIMEOUT_MS = 2000;
/** What the driver saw before the exit, and may still hold. Its other reports only say that the process is gone. */
const LAST_REPORTS: ReadonlySet<MemberReport['type']> = new Set(['sent', 'unsent', 'reply', 'observe']);

interface SystemLauncherContext {
  readonly plan: Plan;
  readonly system: Upgradable<AnySystem>;
  readonly isBuiltIn: boolean;
  readonly backend: Backend;
  /** Holds the members' logs and state. */
  readonly directory: string;
  /** The driver process, which can reach every member. */
  readonly driver: RunningProgram;
  /** Credentials for members that hearsay did not start. */
  readonly access?: Access | undefined;
  readonly newBuild?: NewBuild | undefined;
  readonly prepared?: Prepared | undefined;
}

interface BootListener extends Pick<MemberEvents, 'report' | 'lost'> {
  /** Called for a bug in the adapter rather than in its system. The run cannot continue. */
  adapterFailed(refusal: UserError): void;
  probed(isSilent: boolean): void;
}

export class SystemLauncher implements Launcher {
  readonly schedulesOperations = true;
  readonly #context: SystemLauncherContext;
  readonly #driver: RunningProgram;
  /** Listeners for the driver's reports, by boot. */
  readonly #listeners = new Map<string, BootListener>();
  /** By boot, for processes that have exited: gets the driver's last reports, and then its response to `stop`. */
  readonly #exited = new Map<string, Pick<MemberEvents, 'report'> & { done(): void }>();
  readonly #members: SystemMembers;
  readonly #dependencies: DependencyLauncher;
  /** The events of each member's latest boot. */
  readonly #latestEvents = new Map<string, MemberEvents>();
  /** By member, if the adapter of its latest boot has `diagnostics`. */
  readonly #diagnosable = new Map<string, DiagnosticsCommand | undefined>();
  /** By member, for its latest boot. */
  readonly #inspectors = new Map<string, () => StartingProcess>();
  readonly #onDiagnosed = new Map<string, (sections: Sections) => void>();
  #onServingNames: () => void = () => undefined;
  #onPreloaded: () => void = () => undefined;
  #onClientsChecked: (response: ClientCheckResponse) => void = () => undefined;
  #onAdapterError: (error: UserError) => void = () => undefined;
  #isClosing = false;
  /** Set once the driver has exited, which it may do before any member is launched. */
  #driverError: UnavailableError | undefined;

  constructor(context: SystemLauncherContext) {
    this.#context = context;
    this.#driver = context.driver;
    const { plan, system, backend, access, prepared } = context;
    // The bounds and known failures of built-in systems assume seeds that are addresses.
    const isAlwaysByName = backend.nameServer !== undefined && !context.isBuiltIn;
    const options = { isReal: true, isAlwaysByName, pacedWithinMs: pacedWithinMs(plan, system, backend.kind) };
    this.#members = new SystemMembers(plan, system, backend, access, prepared, options);
    this.#dependencies = new DependencyLauncher(context);
    onReport(this.#driver, (message: DriverMessage) => {
      if ('boot' in message) return this.#onBootReport(message);
      if ('dependency' in message) return this.#dependencies.onReport(message);
      if ('stopped' in message) return this.#exited.get(message.stopped)?.done();
      if ('diagnosed' in message) return this.#onDiagnosed.get(message.diagnosed)?.(message.sections);
      if ('servesNames' in message) return this.#onServingNames();
      if ('lookedUp' in message)
        return this.#countLookup(this.#members.seeds.memberNamed(message.lookedUp), message.fault, true);
      if ('clientFailures' in message) return this.#onClientsChecked(message);
      if ('isPreloaded' in message) return this.#onPreloaded();
    });
    void this.#driver.ended.then((output) => {
      if (this.#isClosing) return;
      const hint =
        this.#context.backend.kind === 'netns'
          ? 'check the adapter with hearsay doctor --system'
          : 'check that Docker or Kubernetes is responding, then retry';
      this.#driverError = new UnavailableError('lost the connection to the members', excerpt(output ?? ''), hint);
      for (const events of this.#listeners.values()) events.lost?.(this.#driverError);
    });
  }

  #onBootReport(message: DriverReport): void {
    const listener = this.#listeners.get(message.boot);
    if ('adapterProblem' in message)
      listener?.adapterFailed(toUserError(this.#context.system.name, message.adapterProblem));
    else if ('isSilent' in message) listener?.probed(message.isSilent);
    else if (listener !== undefined) listener.report(message.report);
    else if (LAST_REPORTS.has(message.report.type)) this.#exited.get(message.boot)?.report(message.report);
  }

  /** Passes on the reports that the driver batched before a process exited, so that none is lost with it. */
  async #awaitLastReports(boot: string, { report }: MemberEvents): Promise<void> {
    const stopped = new Promise<void>((done) => this.#exited.set(boot, { report, done }));
    await withTimeout<unknown>(Promise.race([stopped, this.#driver.ended]), LAST_REPORTS_TIMEOUT_MS, undefined);
    this.#exited.delete(boot);
  }

  launch(launch: Launch, events: MemberEvents): MemberHandle {
    // A later exit of the driver is reported to the running members.
    if (this.#driverError !== undefined && this.#latestEvents.size === 0) throw this.#driverError;
    const { backend, directory } = this.#context;
    const { member: name, life, boot } = launch;
    const [, dependency] = Object.entries(this.#context.system.dependsOn ?? {}).find(([key]) => key === name) ?? [];
    if (dependency !== undefined)
      return this.#dependencies.launch(
        launch,
        dependency,
        {
          ...this.#members.memberOf(name, false),
          settings: dependencySettings(this.#context.plan, this.#context.system),
        },
        events,
      );
    const { member, command, seedFault, registration } = this.#members.launch(launch);
    const system = declarationAt(this.#context.system, launch.version);
    const newBuild = launch.version === 'new' ? this.#context.newBuild : undefined;
    const log = join(directory, 'members', `${name}.log`);
    // A restarted member appends to the same log.
    const offset = existsSync(log) ? statSync(log).size : 0;
    const id = `${name}/${life}/${boot}`;
    const sendToDriver = (command: Omit<DriverCommand, 'boot'>): void => {
      this.#driver.write(JSON.stringify({ boot: id, ...command } satisfies DriverCommand));
    };
    let fatalError: UserError | undefined;
    // A run that is interrupted during startup removes its directory before the members have exited.
    const readOutput = () => readLogEnd(log, offset);
    // On other backends, the process ID is not of the member's network namespace.
    const pid = (): number | undefined => (backend.kind === 'netns' ? started.pid : undefined);
    const readState = () => stateOf(readOutput(), pid());
    this.#inspectors.set(name, () => inspectStart(name, readOutput(), pid()));
    let lastState: ProcessState | undefined;
    let [isUp, isResponding] = [false, false];
    let exitReported: Promise<void> | undefined;
    const wrappedEvents: MemberEvents = {
      ...events,
      // The director adopts only a member that it knows to be down.
      restartedExternally: () => void Promise.resolve(exitReported).then(() => events.restartedExternally?.()),
      ended: (exitReason, details) => {
        sendToDriver({ command: { type: 'stop' } });
        this.#listeners.delete(id);
        const output = readOutput();
        if (output !== undefined) events.report({ type: 'state', ...stateOf(output), ports: lastState?.ports });
        const isByDisk = backend.hadFullDisk?.(name) === true && exitedOnDiskError(exitReason, output ?? '');
        const detail = explainExit(system, exitReason, isByDisk ? diskErrorsIn(output ?? '').at(-1) : output);
        const why = isByDisk ? formatExitReason({ cause: 'disk', detail }) : detail;
        const exitedAtMs = performance.now() - (details?.agoMs ?? 0);
        const reportExit = (): void =>
          events.ended(exitReason === 'SIGKILL' ? exitReason : why, {
            infraError: fatalError ?? details?.infraError,
            agoMs: performance.now() - exitedAtMs,
          });
        if (isUp) exitReported = this.#awaitLastReports(id, events).then(reportExit);
        else reportExit();
      },
    };
    this.#latestEvents.set(name, events);
    this.#diagnosable.set(name, system.diagnostics && { diagnose: member, isNewVersion: launch.version === 'new' });
    if (seedFault !== undefined) this.#countLookup(name, seedFault.id, seedFault.isAffected);
    this.#publishSeeds();
    const state = join(directory, 'state', name);
    const systemLaunch = { member, command, directory: state, restores: launch.options?.restores };
    const program = system.groups?.[member.group ?? '']?.program ?? newBuild?.program ?? system.program;
    const started = backend.start({ ...launch, program, log, system: systemLaunch }, wrappedEvents);
    const cpuWait = new RunQueueMonitor(started.pid);
    const probes: ((isSilent: boolean) => void)[] = [];
    const isSilent = (): Promise<boolean> => {
      sendToDriver({ probe: true });
      return new Promise((resolve) => probes.push(resolve));
    };
    this.#listeners.set(id, {
      ...events,
      probed: (result) => probes.shift()?.(result),
      report: (report) => {
        if (report.type === 'up') isUp = isResponding = true;
        else if (report.type === 'responsiveness') isResponding = report.isResponding;
        const withCpu = withCpuWait(report, cpuWait);
        const completed = backend.enrichReport === undefined ? withCpu : backend.enrichReport(name, withCpu);
        if (completed?.type === 'failed') events.report(this.#explain(completed));
        // A container may respond before its helpers run, and would then miss the active faults.
        else if (completed?.type === 'ready' && started.prepared)
          void started.prepared.then(() => events.report(completed));
        else if (completed?.type === 'traffic' && backend.countTraffic !== undefined)
          void backend.countTraffic(completed.line, events.elapsedSince?.(completed.line.time) ?? 0).then((line) => {
            if (line !== undefined && !hasExited()) events.report({ type: 'traffic', line });
          });
        else if (completed !== undefined) events.report(completed);
        if (report.type === 'failed') killOrRelease(started);
      },
      adapterFailed: (error) => {
        fatalError = error;
        this.#onAdapterError(error);
        killOrRelease(started);
      },
    });
    const register = (): void => {
      // The process may have exited before the backend located it.
      if (this.#listeners.has(id)) sendToDriver(registration());
    };
    if (started.addressKnown === undefined) register();
    else void started.addressKnown.then(register);
    const sendCommand = (command: ControllerCommand): void => {
      if (command.type !== 'schedule' || !hasExited()) sendToDriver({ command });
      // The driver's response would come after its last reports.
      else for (const operation of command.operations) events.report({ type: 'unsent', id: operation.id });
    };
    const beforeStop = (): void => {
      // Listing the ports takes the kernel tens of ms, and they only explain a process that does not respond.
      if (!isResponding) lastState = readState();
    };
    const probe = started.needsPauseProbe && isSilent;
    const hasExited = (): boolean => !this.#listeners.has(id);
    const ended = started.ended.then(() => exitReported);
    return new SystemMember(started, { sendCommand, beforeStop, ended, hasExited }, gracefulStopOf(system), probe);
  }

  #explain(report: FailedReport): FailedReport {
    const processes = report.unformed?.members.flatMap((member) => this.#inspectors.get(member)?.() ?? []) ?? [];
    return withLikelyCause(report, processes, !this.#context.isBuiltIn);
  }

  async diagnostics(member: string): Promise<Sections> {
    const command = this.#diagnosable.get(member);
    if (command === undefined) return {};
    const response = new Promise<Sections>((resolve) => this.#onDiagnosed.set(member, resolve));
    this.#driver.write(JSON.stringify(command));
    return withTimeout(response, 2 * DIAGNOSTICS_TIMEOUT_MS, noDiagnostics('They blocked the driver.'));
  }

  /** Resolves once the driver answers the members' name lookups, if they make any. */
  async serveNames(): Promise<void> {
    const { nameServer } = this.#context.backend;
    if (nameServer === undefined) return;
    const response = new Promise<void>((resolve) => (this.#onServingNames = resolve));
    this.#driver.write(JSON.stringify({ serveNamesAt: nameServer } satisfies NameServerCommand));
    await Promise.race([response, this.#driver.ended]);
  }

  setDiscovery(discovery: Discovery): void {
    this.#members.seeds.discovery = discovery;
    this.#publishSeeds();
  }

  #publishSeeds(): void {
    if (this.#context.backend.nameServer !== undefined)
      this.#driver.write(JSON.stringify({ seedRecords: this.#members.seeds.records() } satisfies NameServerCommand));
  }

  #countLookup(member: string | undefined, fault: string, isAffected: boolean): void {
    const events = this.#latestEvents.get(member ?? '');
    // A launch must return before its first report.
    queueMicrotask(() => events?.report({ type: 'effects', counts: { [fault]: [1, Number(isAffected)] } }));
  }

  /**
   * Rejects with an UnavailableError if clients fail before any fault. In a cold start there are no members to try yet.
   */
  async #checkClients(): Promise<void> {
    const { plan, system, access } = this.#context;
    if (!plan.workloads.some(({ name }) => name === 'register')) return;
    const mayWrite = system.hasKeyPerMember !== true && (plan.probes !== undefined || access !== undefined);
    const response = new Promise<ClientCheckResponse>((resolve, reject) => {
      this.#onClientsChecked = resolve;
      this.#onAdapterError = reject;
      void this.#driver.ended.then(() => resolve({ clientFailures: [] }));
    });
    this.#driver.write(JSON.stringify({ checkClients: { mayWrite } } satisfies ClientCheckCommand));
    const { clientFailures: failures } = await response;
    if (failures[0] === undefined) return;
    const { f, error } = failures[0];
    const members = names(failures.filter((failure) => failure.f === f).map(({ member }) => member));
    const hint = (access && accessHintOf(error)) ?? 'fix the setup, or use --workload membership';
    throw new UnavailableError(
      `clients cannot ${f} through ${members} before any fault: ${excerpt(error)}`,
      undefined,
      hint,
    );
  }

  async beforeRun(): Promise<void> {
    await this.#checkClients();
    await this.#context.backend.beforeRun?.();
    const preload = plannedStoredKeys(this.#context.plan);
    if (!hasStoredKeys(preload)) return;
    const response = new Promise<void>((resolve) => (this.#onPreloaded = resolve));
    this.#driver.write(JSON.stringify({ preload } satisfies PreloadCommand));
    await Promise.race([response, this.#driver.ended]);
  }

  /** Call only after all members have exited. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#rejoin();
    await this.#driver.stop();
  }

  /**
   * Runs the adapter's rejoin hook (`reunite`) for replaced members, so that their new addresses do not leave an
   * attached cluster broken.
   */
  async #rejoin(): Promise<void> {
    const { backend, plan, system } = this.#context;
    if (system.reunite === undefined || (await backend.awaitMoved?.()) !== true) return;
    const response = new Promise<string | undefined>((resolve) => {
      onReport<DriverReport | RejoinResponse>(this.#driver, (line) => 'rejoined' in line && resolve(line.failure));
    });
    const members = plan.members.map(({ name }) => this.#members.memberOf(name, true));
    this.#driver.write(JSON.stringify({ rejoin: members } satisfies RejoinCommand));
    const lost = this.#driver.ended.then(() => 'not verified: lost the connection to them');
    const failure = await Promise.race([response, lost]);
    if (failure !== undefined) backend.rejoinFailed?.(failure);
  }
}

/** Adds the CPU wait of the member's process to a traffic report. The driver knows only its own wait. */
export function withCpuWait(report: MemberReport, cpuWait: Pick<RunQueueMonitor, 'take'>): MemberReport {
  // Discard the wait accumulated during startup.
  if (report.type === 'up') cpuWait.take(0);
  if (report.type !== 'traffic' || report.line.lateMs === undefined) return report;
  const { since, time } = report.line;
  const programLateMs = cpuWait.take((time - since) / 1e6);
  return programLateMs === undefined ? report : { ...report, line: { ...report.line, programLateMs } };
}

interface MemberHooks {
  /** Sends it to the driver. */
  sendCommand(command: ControllerCommand): void;
  beforeStop(): void;
  hasExited(): boolean;
  /** Resolves once the exit has been reported. */
  readonly ended: Promise<void>;
}

function killOrRelease(handle: MemberHandle): void {
  if (handle.release === undefined) handle.signal('SIGKILL');
  else handle.release();
}

/** A member handle that sends signals to the process and commands to the driver. */
class SystemMember implements MemberHandle {
  readonly #process: MemberHandle;
  readonly #hooks: MemberHooks;
  readonly ended: Promise<void>;
  readonly isSilent: MemberHandle['isSilent'];
  readonly #gracefulStop: GracefulStop;
  #isLeaving = false;

  constructor(
    started: MemberHandle,
    hooks: MemberHooks,
    gracefulStop: GracefulStop,
    isSilent: MemberHandle['isSilent'],
  ) {
    this.isSilent = isSilent;
    this.#process = started;
    this.#hooks = hooks;
    this.#gracefulStop = gracefulStop;
    this.ended = hooks.ended;
  }

  get hasExited(): boolean {
    return this.#hooks.hasExited();
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  send(command: ControllerCommand): void {
    if (command.type === 'leave') this.#isLeaving = true;
    if (command.type === 'stop') this.#stop();
    // A leave signal makes the process exit immediately, which must not count as a crash. So it is sent only on `stop`.
    else if (command.type !== 'leave' || this.#gracefulStop.leaveSignal === undefined) this.#hooks.sendCommand(command);
  }

  get release(): (() => void) | undefined {
    return this.#process.release === undefined ? undefined : () => this.#process.release?.();
  }

  #stop(): void {
    this.#hooks.sendCommand({ type: 'withdraw' });
    if (!this.#isLeaving) {
      this.#hooks.beforeStop();
      killOrRelease(this.#process);
      return;
    }
    const { leaveSignal, leaveMs } = this.#gracefulStop;
    if (leaveSignal !== undefined) this.#process.signal(leaveSignal);
    setTimeout(() => this.signal('SIGKILL'), leaveMs).unref();
  }

  terminate(termination: Termination): void {
    this.#hooks.sendCommand({ type: 'withdraw' });
    const { stopSignal: signal } = this.#gracefulStop;
    if (this.#process.terminate === undefined) this.#process.signal(signal ?? 'SIGTERM');
    else this.#process.terminate({ ...termination, signal });
  }

  get watchProbes(): MemberHandle['watchProbes'] {
    return this.#process.watchProbes;
  }

  signal(signal: Signal): void {
    this.#process.signal(signal);
  }

  isStopped(): Promise<boolean> {
    return this.#process.isStopped();
  }
}
