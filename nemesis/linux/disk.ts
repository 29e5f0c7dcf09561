/**
 * Fills one member's disk: its state lives on a small private tmpfs, which a ballast file fills. The shell runs
 * commands in the member's mount namespace.
 */
import { BALLAST } from './disk-usage.ts';
import { CommandError, type NamespaceShell } from './shell.ts';

const SOURCE = 'hearsay-state';

export function mountCommand(directory: string, bytes: number): string[] {
  return ['mount', '-t', 'tmpfs', '-o', `size=${bytes},mode=700,nosuid,nodev`, SOURCE, directory];
}

export class SmallDisk {
  readonly #shell: NamespaceShell;
  readonly #directory: string;

  private constructor(shell: NamespaceShell, directory: string) {
    this.#shell = shell;
    this.#directory = directory;
  }

  /** Mounts the disk on the directory, hiding its files until unmounted. Throws CommandError. */
  static async mount(shell: NamespaceShell, directory: string, bytes: number): Promise<SmallDisk> {
    await shell.run(mountCommand(directory, bytes), '');
    return new SmallDisk(shell, directory);
  }

  /** Fills the disk, so that every write that needs space fails with ENOSPC. Idempotent. */
  async fill(): Promise<void> {
    // cat is expected to fail, so ignore its exit code and check the free space instead.
    await this.#shell.run(['sh', '-c', 'cat /dev/zero >>"$1" 2>/dev/null || true', 'sh', this.#ballast()], '');
    const free = await this.freeBytes();
    if (free > 0) throw new CommandError(['fill', this.#directory], `${free} bytes are still free`);
  }

  /** Frees the space again. Idempotent. */
  async free(): Promise<void> {
    await this.#shell.run(['rm', '-f', this.#ballast()], '');
  }

  async freeBytes(): Promise<number> {
    const output = await this.#shell.run(['df', '--output=avail', '-B1', this.#directory], '');
    return Number(output.trim().split('\n').at(-1));
  }

  /** Unmounts the disk, discarding its contents. */
  async unmount(): Promise<void> {
    await this.#shell.run(['umount', this.#directory], '');
  }

  #ballast(): string {
    return `${this.#directory}/${BALLAST}`;
  }
}
