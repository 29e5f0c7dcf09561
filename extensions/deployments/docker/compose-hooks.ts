/**
 * Runs Compose's hooks in one container, as docker/compose does (`pkg/compose/hook.go`). Compose itself can only
 * restart whole services.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type Docker from 'dockerode';
import { statusOf } from '../../../harness/clusters/docker/engine/engine.ts';
import type { LifecycleHooks } from '../attached/platform.ts';
import {
  type Hook,
  type HookName,
  type Labels,
  projectFlagsOf,
  readProjectHooks,
  type ServiceHooks,
} from './compose-file.ts';
import { COMPOSE } from './select-containers.ts';

const POLL_MS = 100;
/** Compose waits forever, but a run must get to restore the cluster. */
const TIMEOUT_MS = 300_000;
/** The exit code of a hook whose container has ended. */
const KILLED = 137;

export class ComposeHooks implements LifecycleHooks {
  readonly #engine: Docker;
  readonly #projects = new Map<string, ReturnType<typeof readProjectHooks>>();
  /** The `post_start` hooks of each container's latest start. */
  readonly #starts = new Map<string, { readonly failure: Promise<string | undefined>; hasSucceeded: boolean }>();

  constructor(engine: Docker) {
    this.#engine = engine;
  }

  /** Each project is read once. */
  async of(labels: Labels): Promise<ServiceHooks> {
    const key = projectFlagsOf(labels).join();
    const project = this.#projects.getOrInsertComputed(key, () => readProjectHooks(labels));
    return (await project)(labels[`${COMPOSE}.service`] ?? '');
  }

  async beforeStop(id: string): Promise<void> {
    await this.startFailure(id);
    const failure = await this.#run(id, 'pre_stop');
    // A hook may itself shut the server down.
    if (failure !== undefined && (await this.#engine.getContainer(id).inspect()).State.Running)
      throw new Error(failure);
  }

  /**
   * Runs `post_start` once the container has `started`. No other start waits for it, since it may wait for other
   * members.
   */
  afterStart(id: string, started: Promise<void>): void {
    const failure = started.then(
      () => this.#run(id, 'post_start'),
      () => undefined,
    );
    const start = { failure, hasSucceeded: false };
    this.#starts.set(id, start);
    void failure.then((reason) => (start.hasSucceeded = reason === undefined));
  }

  hasStarted(id: string): boolean {
    return this.#starts.get(id)?.hasSucceeded ?? true;
  }

  async startFailure(id: string): Promise<string | undefined> {
    return this.#starts.get(id)?.failure;
  }

  /** Resolves to why a hook failed. That quotes neither its command nor its output, which may have secrets. */
  async #run(id: string, name: HookName): Promise<string | undefined> {
    const container = this.#engine.getContainer(id);
    try {
      const hooks = await this.of((await container.inspect()).Config.Labels);
      for (const hook of hooks[name] ?? []) {
        const code = await execute(container, hook);
        if (code === undefined) return `its ${name} hook did not end within ${TIMEOUT_MS / 1000} s`;
        if (code === KILLED && name === 'pre_stop') return undefined;
        if (code !== 0) return `its ${name} hook exited with ${code}`;
      }
      return undefined;
    } catch (error) {
      return `its ${name} hook could not be run (engine status: ${statusOf(error) ?? 'none'})`;
    }
  }
}

/** Resolves to the hook's exit code, or to undefined on timeout. */
async function execute(container: Docker.Container, hook: Hook): Promise<number | undefined> {
  const exec = await container.exec({
    Cmd: hook.command,
    User: hook.user ?? '',
    Privileged: hook.privileged === true,
    WorkingDir: hook.working_dir ?? '',
    Env: Object.entries(hook.environment ?? {}).map(([key, value]) => (value === null ? key : `${key}=${value}`)),
  });
  (await exec.start({ Detach: true })).resume();
  for (const deadline = performance.now() + TIMEOUT_MS; performance.now() < deadline; await delay(POLL_MS)) {
    const { Running: isRunning, ExitCode: code } = await exec.inspect();
    if (!isRunning && code !== null) return code;
  }
  return undefined;
}
