/** The controller's client for the guardian: registers what to clean up, and stops the guardian after the run. */
import { execa } from 'execa';
import { environmentFor } from '../../host/environment.ts';
import { programPath } from '../../host/program-path.ts';
import type { GuardianMessage } from './guardian-messages.ts';

const OPTIONS = {
  stdin: 'pipe',
  stdout: 'ignore',
  stderr: 'ignore',
  buffer: false,
  reject: false,
  cleanup: false,
  // A separate session, so that signals to the controller's process group do not reach the guardian.
  detached: true,
} as const;

const startGuardian = () =>
  execa(process.execPath, [programPath('guardian.js')], { ...OPTIONS, ...environmentFor('cleaner') });

export class GuardianClient {
  readonly #process: ReturnType<typeof startGuardian>;
  #isCleanupForced = false;

  constructor() {
    this.#process = startGuardian();
    this.#process.stdin.on('error', () => undefined);
  }

  watch(pid: number): void {
    this.#send({ type: 'watch', pid });
  }

  release(pid: number): void {
    this.#send({ type: 'release', pid });
  }

  /**
   * Has the guardian kill, at the end, all processes in the network namespaces that process `pid` keeps alive, even
   * ones still starting.
   */
  watchNetworks(pid: number): void {
    this.#send({ type: 'networks', pid });
  }

  /** Has the guardian remove a cgroup at the end, once no watched process is left in it. */
  removeCgroupOnExit(path: string): void {
    this.#send({ type: 'cgroup', path });
  }

  /** Registers a `hearsay` command for the guardian to run if the controller dies. It does not run after `end`. */
  runOnCrash(args: readonly string[]): void {
    this.#send({ type: 'command', args });
  }

  /** Makes the commands from `runOnCrash` run after a normal end too. */
  forceCleanup(): void {
    this.#isCleanupForced = true;
  }

  /** Makes the guardian kill all processes that it still watches, and exit. */
  async end(): Promise<void> {
    if (!this.#isCleanupForced) this.#send({ type: 'done' });
    this.#process.stdin.end();
    await this.#process;
  }

  #send(message: GuardianMessage): void {
    this.#process.stdin.write(`${JSON.stringify(message)}\n`);
  }
}
