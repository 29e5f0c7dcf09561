/**
 * Sets TCP's congestion control in a member's network namespace, as an attribute of its routes. The namespace's sysctl
 * would not do: it takes only the algorithms on the host's allowed list, and older kernels add to that list instead.
 */
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { UnavailableError } from '../../../util/errors.ts';
import SCRIPT from './congestion-control.sh?raw' with { type: 'text' };

/** The default of Linux. */
const DEFAULT = 'cubic';

/** Returns the algorithm that a namespace has from its host, or undefined if it cannot be read. */
export async function inheritedCongestionControl(shell: NamespaceShell): Promise<string | undefined> {
  return (await shell.run(['cat', '/proc/sys/net/ipv4/tcp_congestion_control'], '').catch(() => undefined))?.trim();
}

export class CongestionControl {
  readonly #chosen: string | undefined;
  readonly #used = new Set<string>();

  /** Without a `chosen` algorithm, a kernel that lacks the default keeps its own. */
  constructor(chosen: string | undefined) {
    this.#chosen = chosen;
  }

  /** Whether a namespace that inherits this algorithm from its host must be changed before its member connects. */
  differsFrom(inherited: string | undefined): boolean {
    return inherited !== undefined && inherited !== (this.#chosen ?? DEFAULT);
  }

  /** Affects only later connections. Rejects with an UnavailableError if the kernel lacks the chosen algorithm. */
  async set(shell: NamespaceShell): Promise<void> {
    const output = await shell.run(['sh', '-c', SCRIPT, this.#chosen ?? DEFAULT], '');
    const [used = '', ...available] = output.trim().split(/\s+/);
    if (this.#chosen !== undefined && used !== this.#chosen) {
      const hint = `load its module, or set --congestion-control to one of: ${available.join(', ') || used}`;
      throw new UnavailableError("the members' kernel lacks this TCP congestion control", this.#chosen, hint);
    }
    if (used !== '') this.#used.add(used);
  }

  /** The algorithm of the members. Hosts with different kernels can have several, as in `bbr, cubic`. */
  get used(): string | undefined {
    return [...this.#used].sort().join(', ') || undefined;
  }
}
