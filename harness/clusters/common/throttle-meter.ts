/**
 * Counts, from outside, the periods in which a CPU quota throttled a member, and the CPU that the member used under it.
 */

import { Effects } from '../../../nemesis/contract/effects.ts';
import type { CpuUsage } from '../../../nemesis/linux/cpu.ts';
import type { cpuQuotaOf } from '../../../nemesis/registry.ts';

type Quota = ReturnType<typeof cpuQuotaOf>;

/** Resolves to undefined while the member has no cgroup. Never rejects. */
export type ReadCpuUsage = () => Promise<CpuUsage | undefined>;

export class ThrottleMeter {
  readonly effects = new Effects();
  readonly #read: ReadCpuUsage;
  #quota: Quota;
  #last: (CpuUsage & { readonly atMs: number }) | undefined;
  #queue: Promise<void> = Promise.resolve();

  constructor(read: ReadCpuUsage) {
    this.#read = read;
  }

  /** Does not wait for the counters, which a Docker engine may take a second to report. */
  setQuota(quota: Quota): void {
    if (quota?.fault === this.#quota?.fault) return;
    // The kernel counts periods only under a quota, so none are from before the first one.
    this.#quota ??= quota;
    void this.sample();
    this.#quota = quota;
  }

  sample(): Promise<void> {
    const quota = this.#quota;
    if (quota !== undefined) this.#queue = this.#queue.then(() => this.#count(quota));
    return this.#queue;
  }

  async #count({ fault, fraction }: NonNullable<Quota>): Promise<void> {
    const usage = await this.#read();
    if (usage === undefined) return;
    const before = this.#last?.cgroup === usage.cgroup ? this.#last : undefined;
    const atMs = performance.now();
    this.#last = { ...usage, atMs };
    const periods = usage.periods - (before?.periods ?? 0);
    const throttled = usage.throttled - (before?.throttled ?? 0);
    if (periods <= 0) return;
    this.effects.add({ [fault]: [periods, throttled] });
    if (before === undefined) return;
    const used = (usage.usedNs - before.usedNs) / 1e6 / (atMs - before.atMs);
    // An interval that is no whole number of periods can exceed the quota.
    this.effects.add({ [fault]: [0, 0, Math.min(fraction, used)] });
  }
}
