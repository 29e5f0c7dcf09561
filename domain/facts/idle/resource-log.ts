/** The resources that Go processes reported, and how much data they have reason to keep. */

import type { HistoryLine, ResourcesLine } from '../../model/history.ts';
import type { ResourceUsage } from '../../model/plans/idle.ts';
import { isMutation } from '../../model/workload.ts';

export class ResourceLog {
  /** By member, before the first fault and operation. */
  readonly idle = new Map<string, ResourceUsage>();
  /** By member, the reports after the final read. */
  readonly final = new Map<string, ResourcesLine[]>();
  /** The members whose process has ended since it reported its idle level. */
  readonly restarted = new Set<string>();
  /** How many changes and API calls succeeded, and how many payloads were received. */
  successes = 0;
  /** By protocol, when a client first changed its data, in ns. */
  readonly firstChangeAt = new Map<string, number>();
  #changes = 0;
  #payloads = 0;
  /** By key, its writer and the members that hold a value. */
  readonly #holders = new Map<string, Set<string>>();
  #isFinal = false;

  line(line: HistoryLine): void {
    if (line.type === 'phase') this.#isFinal ||= line.phase === 'final';
    else if (line.type === 'invoke' && isMutation(line.f)) {
      this.#changes++;
      this.firstChangeAt.getOrInsertComputed(line.channel, () => line.time);
    } else if (line.type === 'ok' && isMutation(line.f)) this.successes++;
    else if (line.type === 'member' && line.event === 'up' && this.idle.has(line.member))
      this.restarted.add(line.member);
    else if (line.type === 'resources') this.#report(line);
    else if (line.type === 'observe') {
      if (line.kind === 'write') this.#store(line.key, '', line.value);
      else if (line.kind === 'send') this.#payloads += line.payloads.length;
      else if (line.kind === 'hold') this.#store(line.key, line.member, line.value);
      else if (line.kind === 'receive' || (line.kind === 'return' && line.outcome === 'ok')) this.successes++;
    }
  }

  #report(line: ResourcesLine): void {
    if (this.#isFinal) this.final.getOrInsertComputed(line.member, () => []).push(line);
    else if (line.usage !== undefined) this.idle.set(line.member, line.usage);
  }

  #store(key: string, holder: string, value: string): void {
    const holders = this.#holders.getOrInsertComputed(key, () => new Set<string>());
    if (value === '') holders.delete(holder);
    else holders.add(holder);
  }

  /** An upper bound of the items that members still store. */
  storedItems(includesExpired: boolean): number {
    if (includesExpired) return this.#changes + this.#holders.size + this.#payloads;
    return this.#changes + [...this.#holders.values()].filter(({ size }) => size > 0).length;
  }
}
