/**
 * Keeps a run going until each restarted or added process of a foreign program has run long enough to crash. A service
 * often fails only after its startup retries are used up, and its view may be correct until then.
 */

import type { CheckContext } from '../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../domain/model/claims/channel-claims.ts';
import { addedBy } from '../../nemesis/registry.ts';

/**
 * For a subject without `restartMs`. It covers the common startup timeout of 10 s, a start delay of up to 1 s, and the
 * exit.
 */
export const RESTART_WATCH_MS = 12_000;

/** Whether members run code that hearsay did not write, and that the simulator can run. */
export const isForeignProgram = (channel: CheckedChannel, cluster: string): boolean =>
  channel.isProgram === true || (channel.isSystem === true && cluster === 'sim');

export class RestartWatch {
  readonly #watchNs: number;
  /** The members whose next start is watched. */
  readonly #watched: Set<string>;
  readonly #untilNs = new Map<string, number>();

  constructor({ plan, channels, cluster }: CheckContext) {
    const programs = channels.filter((channel) => isForeignProgram(channel, cluster));
    this.#watchNs = 1e6 * Math.max(0, ...programs.map(({ restartMs = RESTART_WATCH_MS }) => restartMs));
    this.#watched = new Set(addedBy(plan.faults).keys());
  }

  onBoot(member: string, time: number): void {
    if (this.#watchNs === 0) return;
    if (this.#watched.has(member)) this.#untilNs.set(member, time + this.#watchNs);
    else this.#watched.add(member);
  }

  /** Whether any of the running members has yet to be watched at `time` (ns). */
  isPending(time: number, running: readonly string[]): boolean {
    return running.some((member) => time < (this.#untilNs.get(member) ?? 0));
  }
}
