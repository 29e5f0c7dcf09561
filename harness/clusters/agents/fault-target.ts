/** A container or pod that the injector may inject faults into, and the logic that restores it. */
import { setTimeout as delay } from 'node:timers/promises';
import { findFaults, removeFaults } from '../../../nemesis/linux/fault-removal.ts';
import { readProcessStat } from '../../host/process-stat.ts';
import type { ChildPrograms } from './child-programs.ts';
import { type HostProcess, listProcesses, type ProcessId, type Scope } from './container-processes.ts';
import { NetworkNamespace } from './network-namespace.ts';

/** Everything needed to restore a target. Journalled before the first fault, so that any injector can restore it. */
export interface FaultTargetSpec {
  readonly scope: Scope;
  /** False if the target uses the host's network namespace, which the injector never enters. */
  readonly hasOwnNetwork: boolean;
  /** Processes that this injector sent SIGSTOP. Tracked here because a pending stop does not show in /proc yet. */
  readonly paused: ProcessId[];
  /**
   * Set if an earlier injector was lost, along with its list of paused processes. All stopped processes are then
   * resumed except these, which were already stopped before the run.
   */
  readonly alreadyStopped?: readonly ProcessId[] | undefined;
}

/** The state of a target, read back after restoring it. */
export interface RestoredState {
  /** False if the target has no process, so its network namespace could not be found. */
  readonly isReachable: boolean;
  /** Faults that are still in place, such as `nft table ip hearsay`. */
  readonly leftovers: readonly string[];
}

const RESUME_TIMEOUT_MS = 2000;
/** For all processes of one pause. The injector is blocked meanwhile, so this is well below its heartbeat timeout. */
const STOP_TIMEOUT_MS = 1000;
const POLL_MS = 20;

const includesProcess = (ids: readonly ProcessId[], { pid, startTime }: ProcessId): boolean =>
  ids.some((id) => id.pid === pid && id.startTime === startTime);

function signalIfAlive(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

export class FaultTarget {
  readonly spec: FaultTargetSpec;
  readonly #programs: ChildPrograms;
  #network: NetworkNamespace | undefined;
  #restoring: Promise<RestoredState> | undefined;

  constructor(spec: FaultTargetSpec, programs: ChildPrograms) {
    this.spec = spec;
    this.#programs = programs;
  }

  /** Signals the given processes in order, skipping any that do not belong to the target. */
  signal(processes: readonly ProcessId[], signal: NodeJS.Signals): void {
    this.#assertNotRestored();
    const targetProcesses = listProcesses(this.spec.scope);
    const deadline = performance.now() + STOP_TIMEOUT_MS;
    for (const { pid } of processes.filter((id) => includesProcess(targetProcesses, id))) {
      signalIfAlive(pid, signal);
      // A shell whose SIGSTOP is still pending can see its child stop, and exits once it is resumed. The wait blocks,
      // so that no resume or restore runs between two signals.
      while (signal === 'SIGSTOP' && readProcessStat(pid)?.state === 'running' && performance.now() < deadline)
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  }

  /**
   * Opens the target's network namespace and returns its id. A pod keeps it across restarts; a Docker container gets a
   * new one.
   */
  async enter(): Promise<number> {
    this.#assertNotRestored();
    const previous = this.#network;
    const current = this.#openNetwork();
    if (current === undefined && previous !== undefined && 'pod' in this.spec.scope) return previous.id;
    if (current === undefined) throw new Error('it has no process or no network namespace');
    if (current.id === previous?.id) current.close();
    else {
      this.#network = current;
      if (previous !== undefined) {
        await this.#quiesce(previous);
        previous.close();
      }
    }
    return current.id;
  }

  /** Whether the target's processes are still in network namespace `id`. */
  isInUse(id: number): boolean {
    const current = this.#openNetwork();
    current?.close();
    return current?.id === id;
  }

  /** Returns the open namespace with the `id` that `enter` returned. Throws if it has been replaced. */
  network(id: number): NetworkNamespace {
    this.#assertNotRestored();
    if (this.#network?.id !== id) throw new Error('the network namespace no longer exists');
    return this.#network;
  }

  /**
   * Resumes processes, removes rules and qdiscs, then reads the state back. Can be repeated; later faults are rejected.
   */
  restore(): Promise<RestoredState> {
    const previous = this.#restoring?.catch(() => undefined);
    this.#restoring = Promise.resolve(previous).then(() => this.#restore());
    return this.#restoring;
  }

  async #restore(): Promise<RestoredState> {
    const stopped = await this.#resume();
    const leftovers = stopped.map(({ pid, command }) => `stopped process ${pid} (${command.split(' ')[0]})`);
    const entered = this.#network;
    this.#network = undefined;
    if (entered !== undefined) await this.#quiesce(entered);
    const network = this.#openNetwork() ?? entered;
    if (network !== entered) entered?.close();
    if (network === undefined) return { isReachable: listProcesses(this.spec.scope).length > 0, leftovers };
    try {
      const run = (command: readonly string[]) => network.run(command);
      await removeFaults(run);
      return { isReachable: true, leftovers: [...leftovers, ...(await findFaults(run))] };
    } finally {
      network.close();
    }
  }

  /** Sends SIGCONT to paused processes. Returns those still stopped after the timeout. */
  async #resume(): Promise<readonly HostProcess[]> {
    const { scope, paused, alreadyStopped } = this.spec;
    const wasPausedEarlier = (hostProcess: HostProcess): boolean =>
      alreadyStopped !== undefined && hostProcess.state === 'stopped' && !includesProcess(alreadyStopped, hostProcess);
    const candidates = () =>
      listProcesses(scope).filter(
        (hostProcess) => includesProcess(paused, hostProcess) || wasPausedEarlier(hostProcess),
      );
    // Children first: a shell with job control exits if it resumes and finds its foreground job stopped.
    for (const { pid } of candidates().reverse()) signalIfAlive(pid, 'SIGCONT');
    const deadline = performance.now() + RESUME_TIMEOUT_MS;
    for (;;) {
      const stopped = candidates().filter(({ state }) => state === 'stopped');
      if (stopped.length === 0 || performance.now() > deadline) return stopped;
      await delay(POLL_MS);
    }
  }

  #openNetwork(): NetworkNamespace | undefined {
    if (!this.spec.hasOwnNetwork) return undefined;
    // The oldest process is the container's init or the pod's sandbox. Younger ones may have created their own
    // namespaces.
    for (const { pid } of listProcesses(this.spec.scope)) {
      try {
        return new NetworkNamespace(pid);
      } catch (error) {
        if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
      }
    }
    return undefined;
  }

  async #quiesce(network: NetworkNamespace): Promise<void> {
    await this.#programs.kill(network.programs);
    await network.drain();
  }

  #assertNotRestored(): void {
    if (this.#restoring !== undefined) throw new Error('it was already restored and accepts no more faults');
  }
}
