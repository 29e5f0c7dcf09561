/** Starts a guardian (programs/guardian.ts), and tells it what to clean up if this process dies. */
import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { environmentFor } from '../../util/environment.ts';
import type { GuardianMessage } from './guardian-messages.ts';
import { programPath } from './program-path.ts';

/** Collects the messages until the pipe closes, and only then starts the guardian. */
const STAND_BY = `trap '' HUP INT TERM
messages=
while read -r line; do messages="$messages$line
"; done
printf %s "$messages" | "$0" "$1"`;

export class GuardianClient {
  readonly #process: ChildProcess;
  readonly #exited: Promise<unknown>;
  #isCleanupForced = false;

  /**
   * With `standsBy`, a shell waits in the guardian's place. That costs far less than Node, and does not keep this
   * process alive. It cannot serve `watch` and `watchNetworks`, for which the guardian must see the living process.
   */
  constructor({ standsBy = false } = {}) {
    const guardian = [process.execPath, programPath('guardian.js')];
    const [file = '', ...args] = standsBy ? ['/bin/sh', '-c', STAND_BY, ...guardian] : guardian;
    // A separate session, so that signals to this process's group do not reach it.
    const child = spawn(file, args, {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
      ...environmentFor('cleaner'),
    });
    this.#process = child;
    this.#exited = new Promise((resolve) => child.on('exit', resolve).on('error', resolve));
    child.stdin?.on('error', () => undefined);
    if (standsBy) for (const handle of [child, child.stdin as Socket | null]) handle?.unref();
  }

  /** Has the guardian kill the process group of `pid` at the end, if that process still runs. */
  watch(pid: number): void {
    this.#send({ type: 'watch', pid });
  }

  /** As `watch`, but also if the group has outlived its leader. Release it before its id can be reused. */
  watchGroup(pid: number): void {
    this.#send({ type: 'group', pid });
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

  /** Has the guardian kill the processes of a scratch directory at the end, undo what it records, and remove it. */
  removeScratchOnExit(path: string): void {
    this.#send({ type: 'scratch', path });
  }

  /** Registers a `hearsay` command for the guardian to run if this process dies. It does not run after `end`. */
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
    this.#process.stdin?.end();
    await this.#exited;
  }

  /** Ends the guardian without any cleanup. */
  dismiss(): void {
    this.#process.kill('SIGKILL');
  }

  #send(message: GuardianMessage): void {
    this.#process.stdin?.write(`${JSON.stringify(message)}\n`);
  }
}
