/** Watches, pauses and kills a member's server through the injector on its host. */
import { setTimeout as delay } from 'node:timers/promises';
import type { HostProcess } from '../../../harness/clusters/agents/container-processes.ts';
import type { InjectionTarget } from '../../../harness/clusters/agents/injector-client.ts';
import { agentUsageReader } from '../../../harness/clusters/usage/agent-usage.ts';
import type { UsageSource } from '../../../harness/clusters/usage/usage-reader.ts';
import { MAX_GRACE_MS } from '../../../nemesis/restart.ts';
import type { InjectorPool } from './injector-pool.ts';
import type { Container, MemberContainer, Platform, ProcessHandle, Server, ServerControl } from './platform.ts';

/** Kubernetes backs off between container restarts, by up to 5 minutes. */
const RESTART_TIMEOUT_MS = 330_000;
const POLL_MS = 200;
/** A container exits shortly after its server, unless a supervisor keeps it alive. */
const CONTAINER_EXIT_MS = 1000;

/** Returns the first match, which is the oldest: a fork has the same command line as its parent. */
const findServerProcess = (processes: readonly HostProcess[], server: Server): HostProcess | undefined =>
  processes.find(({ command }) => server.isServer(command));

/**
 * Returns the processes to stop for a pause, parents first: the server, its descendants, and its ancestors in the
 * container. A start script with job control (`fg`, as in Bitnami's images) would exit on seeing the server stop,
 * taking the container down.
 */
export function processesToPause(all: readonly HostProcess[], server: HostProcess, withAncestors: boolean) {
  const parentOf = ({ parent }: HostProcess) =>
    all.find((candidate) => candidate.pid === parent && candidate.container === server.container);
  const lineage = (candidate: HostProcess | undefined): number[] =>
    candidate ? [candidate.pid, ...lineage(parentOf(candidate))] : [];
  const ancestors = withAncestors ? lineage(server) : [];
  return all
    .filter((candidate) => ancestors.includes(candidate.pid) || lineage(candidate).includes(server.pid))
    .sort((a, b) => lineage(a).length - lineage(b).length);
}

/** A member is its server's container, without the rest of a pod. In a shared container, it is only the server. */
export function usageSourceOf(all: readonly HostProcess[], server: HostProcess, isShared: boolean): UsageSource {
  if (isShared) return { pid: server.pid };
  const [first = server] = processesToPause(all, server, true);
  return { pid: first.pid, container: server.container, countsVolumes: true };
}

export function injectorControl(platform: Platform, injectors: InjectorPool): ServerControl {
  return {
    isRunning: async (server) => findServerProcess(await injectors.processes(server.id), server)?.state === 'running',
    async acquire(server) {
      const target = await injectors.target(server.id);
      const all = (await target?.injector.call('processes', { scope: target.scope })) ?? [];
      const process = findServerProcess(all, server);
      if (target === undefined || process === undefined) throw new Error('its server is not running');
      const readUsage = agentUsageReader(target.injector, usageSourceOf(all, process, server.sharesContainer === true));
      return Object.assign(new ServerHandle(platform, target, server, process), { readUsage });
    },
  };
}

class ServerHandle implements ProcessHandle {
  readonly exited: Promise<string>;
  readonly #platform: Platform;
  readonly #target: InjectionTarget;
  readonly #server: Server;
  readonly #process: HostProcess;
  readonly #released = new AbortController();
  #paused: readonly HostProcess[] = [];
  #wasKilled = false;

  constructor(platform: Platform, target: InjectionTarget, server: Server, process: HostProcess) {
    this.#platform = platform;
    this.#target = target;
    this.#server = server;
    this.#process = process;
    this.exited = new Promise((resolve) => {
      // Losing the injector reveals nothing about the member, and reporting an exit would count as a crash.
      this.#awaitExit().then(resolve, () => undefined);
    });
  }

  async signal(signal: NodeJS.Signals): Promise<void> {
    if (signal === 'SIGSTOP') await this.#pause();
    else if (signal === 'SIGCONT') await this.#resume();
    else if (signal === 'SIGKILL') await this.#kill();
    else await this.#send([this.#process], signal);
  }

  async isStopped(): Promise<boolean> {
    return (await this.#target.injector.call('stateOf', this.#process)) === 'stopped';
  }

  async release(): Promise<void> {
    this.#released.abort();
    await this.#resume();
  }

  async #awaitExit(): Promise<string> {
    const { signal } = this.#released;
    const containerExit = this.#platform.awaitExit?.(this.#server.id, signal);
    while (!(await this.#target.injector.call('awaitExit', this.#process))) signal.throwIfAborted();
    if (this.#wasKilled) return Promise.resolve(containerExit).then(() => 'SIGKILL');
    const reason = 'its process ended';
    return containerExit === undefined ? reason : Promise.race([containerExit, delay(CONTAINER_EXIT_MS, reason)]);
  }

  async #pause(): Promise<void> {
    const all = await this.#list();
    const running = processesToPause(all, this.#process, this.#server.sharesContainer !== true);
    this.#paused = running.filter(({ state }) => state === 'running');
    await this.#send(this.#paused, 'SIGSTOP');
  }

  async #resume(): Promise<void> {
    const paused = this.#paused;
    this.#paused = [];
    if (paused.length > 0) await this.#send(paused.toReversed(), 'SIGCONT');
  }

  /** Kills the whole container. If only the server were killed, a start script might keep the container alive. */
  async #kill(): Promise<void> {
    this.#wasKilled = true;
    if (this.#platform.kill !== undefined) await this.#platform.kill(this.#server.id);
    else {
      const others = (await this.#list()).filter(({ container }) => container === this.#process.container);
      await this.#send([this.#process, ...others], 'SIGKILL');
    }
    await Promise.race([this.exited, this.#target.injector.lost]);
  }

  #list(): Promise<readonly HostProcess[]> {
    return this.#target.injector.call('processes', { scope: this.#target.scope });
  }

  #send(processes: readonly HostProcess[], signal: NodeJS.Signals): Promise<void> {
    return this.#target.injector.call('signal', { scope: this.#target.scope, processes, signal });
  }
}

/** Starts the member's container if the platform will not. Resolves to whether a start was needed. */
export async function startIfNeeded(platform: Platform, member: MemberContainer): Promise<boolean> {
  if ((await platform.inspect(member.id))?.needsStart !== true) return false;
  await platform.start?.(member);
  return true;
}

/**
 * Waits for the server to run; start scripts can be slow. Rejects on timeout, if it cannot come back, or if
 * `shouldGiveUp`.
 */
export async function awaitServer(
  platform: Platform,
  control: ServerControl,
  server: Server & Pick<Container, 'lifecycle'>,
  shouldGiveUp: () => boolean = () => false,
): Promise<void> {
  const timeoutMs = RESTART_TIMEOUT_MS + Math.min(server.lifecycle?.graceMs ?? 0, MAX_GRACE_MS);
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const container = await platform.inspect(server.id);
    if (container?.state === 'running' && (await control.isRunning(server))) return;
    if (container?.needsStart === true) throw new Error('it exited immediately after the restart');
    if (container === undefined && platform.replace === undefined) throw new Error('it was removed');
    if (shouldGiveUp()) throw new Error('its server is not running');
    if (performance.now() > deadline) throw new Error(`its server did not start within ${timeoutMs / 1000} s`);
    await delay(POLL_MS);
  }
}
