/** Bind mounts in the private mount namespace of a build, which lead its processes to proxies and stand-ins. */
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { environmentFor } from '../../../../util/environment.ts';
import type { Overlay } from '../../isolation/overlay.ts';
import { textOf } from '../../paths.ts';

/** The shell stays, as the one process that has the right to mount there. It outlasts the command's handler of SIGTERM. */
const ENTER = `for bind in "$0"/*/; do mount -n --bind "$(readlink "$bind/from")" "$(readlink "$bind/to")"; done
trap : TERM; trap 'rm -f "$0/pid"' EXIT; echo $$ > "$0/pid"; "$@"`;

const UNSHARE = ['unshare', '--mount', '--propagation=slave'];

const run = ([file = '', ...args]: readonly string[]) =>
  execa(file, args, { reject: false, stdin: 'ignore', ...environmentFor('command') });

export class BuildNamespace {
  readonly #directory: string;
  readonly #overlay: Overlay | undefined;
  #count = 0;

  private constructor(directory: string, overlay: Overlay | undefined) {
    [this.#directory, this.#overlay] = [directory, overlay];
  }

  /** Without an overlay, only root gets one: a user namespace would break the same builds as an overlay does. */
  static async open(directory: string, overlay: Overlay | undefined): Promise<BuildNamespace | undefined> {
    if (overlay?.isOpen) return new BuildNamespace(directory, overlay);
    const works = process.platform === 'linux' && process.getuid?.() === 0 && !(await run([...UNSHARE, 'true'])).failed;
    return works ? new BuildNamespace(directory, undefined) : undefined;
  }

  /** The words before a command that runs in it. Undefined while it has no mount. */
  get prefix(): string[] | undefined {
    const enter = ['bash', '-O', 'nullglob', '-ec', ENTER, this.#directory];
    if (this.#overlay !== undefined) return this.#overlay.prefixWith(enter);
    return this.#count === 0 ? undefined : [...UNSHARE, ...enter];
  }

  get #pid(): string {
    return textOf(join(this.#directory, 'pid')).trim();
  }

  /** Whether a command runs in it now. */
  get isRunning(): boolean {
    return this.#pid !== '';
  }

  /** Returns the path at which this process sees what the running command sees at `path`. */
  viewOf(path: string): string {
    return `/proc/${this.#pid}/root${path}`;
  }

  /** Resolves to the output of a command beside the running one, or to undefined if it fails. */
  async run(...command: string[]): Promise<string | undefined> {
    const asOwner = process.getuid?.() === 0 ? [] : ['--user', '--preserve-credentials'];
    const { failed, stdout } = await run(['nsenter', '--target', this.#pid, '--mount', ...asOwner, ...command]);
    return failed ? undefined : stdout;
  }

  /** For each later command. */
  add(from: string, to: string): void {
    const bind = join(this.#directory, String(this.#count++).padStart(4, '0'));
    mkdirSync(bind, { recursive: true });
    symlinkSync(from, join(bind, 'from'));
    symlinkSync(to, join(bind, 'to'));
  }

  /** For the running command too. Resolves to whether that worked. */
  async bind(from: string, to: string): Promise<boolean> {
    if ((await this.run('mount', '-n', '--bind', from, to)) === undefined) return false;
    this.add(from, to);
    return true;
  }
}
