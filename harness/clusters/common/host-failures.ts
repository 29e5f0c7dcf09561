/**
 * Host failures of real members. A kernel closes the connections of a killed process, so the member is isolated by the
 * packet filter before it is killed, and until just before its next process starts.
 */
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { linksBetween } from '../../../nemesis/targets.ts';
import type { Deployment } from './deployment.ts';

export interface HostFailureOptions extends Pick<Deployment, 'setHostDown'> {
  readonly members: readonly string[];
  /** Injects the active faults together with `partitions`, and resolves once they are in effect. */
  applyFaults(): Promise<void>;
  onError(error: Error): void;
}

export class HostFailures {
  readonly #options: HostFailureOptions;
  readonly #down = new Set<string>();
  readonly #partitions = new Map<string, PlannedFault>();
  /** By member: its last step, while any is unfinished. */
  readonly #pending = new Map<string, Promise<void>>();
  #isClosed = false;

  constructor(options: HostFailureOptions) {
    this.#options = options;
  }

  /** The faults that isolate the failed hosts. */
  get partitions(): readonly PlannedFault[] {
    return [...this.#partitions.values()];
  }

  fail(member: string, atMs: number): void {
    if (this.#down.has(member)) return;
    this.#down.add(member);
    const { members, applyFaults, setHostDown } = this.#options;
    const others = members.filter((name) => name !== member);
    const window = { id: `host:${member}`, atMs, untilMs: Number.MAX_SAFE_INTEGER };
    this.#enqueue(member, async () => {
      this.#partitions.set(member, {
        type: 'partition',
        ...window,
        shape: 'chosen',
        cuts: linksBetween([member], others),
      });
      await Promise.all([applyFaults(), setHostDown?.(member, true)]);
    });
  }

  /** Reconnects the member's host, if it has failed. */
  recover(member: string): void {
    if (!this.#down.delete(member)) return;
    this.#enqueue(member, async () => {
      await this.#options.setHostDown?.(member, false);
      this.#partitions.delete(member);
      await this.#options.applyFaults();
    });
  }

  /**
   * Runs a command for the member once its host's failure or recovery has taken effect, which is immediately if there
   * is none.
   */
  whenSettled(member: string, command: () => void): void {
    if (this.#pending.has(member)) this.#enqueue(member, command);
    else command();
  }

  /** Resolves once the steps in progress are done. Later ones are dropped. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#pending.values());
  }

  #enqueue(member: string, step: () => void | Promise<void>): void {
    const done: Promise<void> = (this.#pending.get(member) ?? Promise.resolve())
      .then(() => (this.#isClosed ? undefined : step()))
      .catch(this.#options.onError)
      .finally(() => this.#pending.get(member) === done && this.#pending.delete(member));
    this.#pending.set(member, done);
  }
}

/**
 * Drops a namespace's TCP connections from or to an address, such as those that a killed member left, as a reboot does.
 * A kernel without CONFIG_INET_DIAG_DESTROY keeps them, and may send their FINs after the restart.
 */
export async function dropConnections(
  shell: NamespaceShell,
  address: string,
  end: 'src' | 'dst' = 'src',
): Promise<void> {
  await shell.run(['ss', '--kill', '--tcp', end, address], '').catch(() => undefined);
}
