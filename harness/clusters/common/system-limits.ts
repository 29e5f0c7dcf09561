/**
 * CPU quotas and full disks for a real system. Unlike hearsay's own members it does not count their effects, so they
 * are sampled here.
 */

import { type EffectCounts, Effects } from '../../../nemesis/contract/effects.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { cpuQuotaOf, fillsDisk, fullDisksOf, type PlannedFault } from '../../../nemesis/registry.ts';
import type { FaultInjector } from './deployment.ts';
import { type LimitedMember, MemberLimits } from './member-limits.ts';
import { type InspectedDisk, SystemDisk } from './system-disk.ts';
import { type ReadCpuUsage, ThrottleMeter } from './throttle-meter.ts';

const SAMPLE_INTERVAL_MS = 500;

export interface MeteredMember extends LimitedMember {
  readonly cpuUsage: ReadCpuUsage;
  readonly disk?: InspectedDisk | undefined;
}

export class SystemLimits implements FaultInjector {
  readonly disks: ReadonlyMap<string, SystemDisk>;
  readonly #quotas: MemberLimits;
  readonly #throttling: ReadonlyMap<string, ThrottleMeter>;
  readonly #meters: readonly (SystemDisk | ThrottleMeter)[];
  #timer: NodeJS.Timeout | undefined;

  constructor(members: readonly MeteredMember[]) {
    this.disks = new Map(members.flatMap(({ name, disk }) => (disk ? [[name, new SystemDisk(name, disk)]] : [])));
    this.#quotas = new MemberLimits(members.map((member) => ({ ...member, disk: undefined })));
    this.#throttling = new Map(members.map(({ name, cpuUsage }) => [name, new ThrottleMeter(cpuUsage)]));
    this.#meters = [...this.disks.values(), ...this.#throttling.values()];
  }

  handles(fault: PlannedFault): boolean {
    return fillsDisk(fault) ? targetsOf(fault).every((name) => this.disks.has(name)) : this.#quotas.handles(fault);
  }

  async apply(active: readonly PlannedFault[]): Promise<void> {
    for (const [name, meter] of this.#throttling) meter.setQuota(cpuQuotaOf(active, name));
    await this.#quotas.apply(active);
    await Promise.all([...this.disks].map(([name, disk]) => disk.setFaults(fullDisksOf(active, name))));
  }

  restarted(member: string, active: readonly PlannedFault[]): Promise<void> {
    return this.#quotas.restarted(member, active);
  }

  /** Starts sampling, whose failures go to `failed`. */
  onFailure(failed: (error: Error) => void): void {
    const sample = () => Promise.all(this.#meters.map((meter) => meter.sample()));
    this.#timer = setTimeout(() => sample().then(() => this.#timer?.refresh(), failed), SAMPLE_INTERVAL_MS).unref();
  }

  async effects(): Promise<EffectCounts> {
    this.close();
    const total = new Effects();
    for (const meter of this.#meters) {
      await meter.sample();
      total.add(meter.effects.take());
    }
    return total.take();
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
