/** A run's injectors: one per host that has members, started on first use. */
import type { HostProcess, ProcessId } from '../../../harness/clusters/agents/container-processes.ts';
import type { InjectionTarget, Injector } from '../../../harness/clusters/agents/injector-client.ts';
import type { ContainerLocation, Platform } from './platform.ts';

export class InjectorPool {
  readonly #loss = Promise.withResolvers<string>();
  /** Resolves to a message when the first injector is lost. That injector's faults end then, so the run must abort. */
  readonly lost = this.#loss.promise;
  /** Processes that were already stopped before the run. Set this before the first call to `target`. */
  alreadyStopped: readonly ProcessId[] = [];
  readonly #platform: Pick<Platform, 'locate' | 'startInjector'>;
  readonly #injectors = new Map<string, Promise<Injector>>();
  readonly #isSuccessor: boolean;
  #hasLost = false;
  #isEnded = false;

  /** `isSuccessor` means that this pool cleans up after another process's injectors. */
  constructor(platform: Pick<Platform, 'locate' | 'startInjector'>, { isSuccessor = false } = {}) {
    this.#isSuccessor = isSuccessor;
    this.#platform = platform;
  }

  get hasLost(): boolean {
    return this.#hasLost;
  }

  /**
   * Returns the injector on the container's host, for read-only use. Undefined if the container is gone or has no host
   * yet.
   */
  async targetOf(id: string): Promise<(InjectionTarget & ContainerLocation) | undefined> {
    const location = await this.#platform.locate(id);
    return location && { ...location, injector: await this.#injectorOn(location.host) };
  }

  async processes(id: string): Promise<readonly HostProcess[]> {
    const target = await this.targetOf(id);
    return target === undefined ? [] : target.injector.call('processes', { scope: target.scope });
  }

  /**
   * Like `targetOf`, and registers the container with the injector, which may then inject faults and restores it on
   * exit.
   */
  async target(id: string): Promise<InjectionTarget | undefined> {
    const target = await this.targetOf(id);
    if (target === undefined) return undefined;
    const { injector, scope, hasOwnNetwork } = target;
    const alreadyStopped = this.#isSuccessor || this.#hasLost ? this.alreadyStopped : undefined;
    await injector.call('addTarget', { scope, hasOwnNetwork, paused: [], alreadyStopped });
    return target;
  }

  /** Shuts down all injectors. Never rejects. */
  async end(): Promise<void> {
    this.#isEnded = true;
    await Promise.allSettled([...this.#injectors.values()].map(async (injector) => (await injector).end()));
  }

  /** Returns the host's injector, starting a new one if there is none or the last was lost or failed to start. */
  #injectorOn(host: string): Promise<Injector> {
    if (this.#isEnded) return Promise.reject(new Error('the run has ended'));
    const existing = this.#injectors.get(host);
    if (existing !== undefined) return existing;
    const started = this.#platform.startInjector(host);
    this.#injectors.set(host, started);
    started.then(
      async ({ lost }) => {
        await lost;
        this.#injectors.delete(host);
        this.#hasLost = true;
        this.#loss.resolve(`lost the connection to the injector on ${host}`);
      },
      () => this.#injectors.delete(host),
    );
    return started;
  }
}
