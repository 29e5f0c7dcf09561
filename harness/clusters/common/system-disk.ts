/**
 * The state disk of a real system's member: keeps it full during a fault, and counts the writes that the member tried
 * and that failed.
 */
import { createReadStream, statSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { Effects } from '../../../nemesis/contract/effects.ts';
import type { DiskUsage } from '../../../nemesis/linux/disk-usage.ts';
import { UnavailableError } from '../../../util/errors.ts';
import { diskErrorsIn } from './disk-errors.ts';
import type { Disk } from './member-limits.ts';

const MIB = 1024 * 1024;
/** Holds a few preallocated segments of a write-ahead log. It takes this much memory only while it is full. */
export const SYSTEM_DISK_BYTES = 256 * MIB;
/** How long after a fault a member may still be exiting because of it. */
const EXIT_MS = 2000;

export interface InspectedDisk extends Disk {
  usage(): Promise<DiskUsage>;
}

export class SystemDisk {
  readonly effects = new Effects();
  readonly #member: string;
  readonly #disk: InspectedDisk;
  #log: string | undefined;
  #logOffset = 0;
  #modifiedMs: DiskUsage['modifiedMs'] = {};
  #faults: readonly string[] = [];
  #freedAtMs = Number.NEGATIVE_INFINITY;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(member: string, disk: InspectedDisk) {
    this.#member = member;
    this.#disk = disk;
  }

  get wasRecentlyFull(): boolean {
    return this.#isFull || performance.now() - this.#freedAtMs < EXIT_MS;
  }

  /** Replaces the IDs of the faults that fill the disk. */
  setFaults(faults: readonly string[]): Promise<void> {
    return this.#enqueue(async () => {
      if (faults.join() === this.#faults.join()) return;
      if (faults.length === 0) {
        await this.#disk.free();
        this.#freedAtMs = performance.now();
      }
      await this.#count();
      this.#faults = faults;
      if (this.#isFull) await this.#fill();
    });
  }

  /** Runs `putFiles` with free space, before a process starts whose output goes to `log`. */
  prepare(log: string, putFiles: () => Promise<unknown>): Promise<void> {
    this.#log = log;
    return this.#enqueue(async () => {
      await this.#count();
      if (this.#isFull) await this.#disk.free();
      await putFiles();
      this.#modifiedMs = (await this.#disk.usage()).modifiedMs;
      if (this.#isFull) await this.#fill();
    });
  }

  /** Counts, and takes the space that the member has released. Rejects if the disk is full without a fault. */
  sample(): Promise<void> {
    return this.#enqueue(async () => {
      const { freeBytes } = await this.#count();
      if (this.#isFull && freeBytes > 0) await this.#fill();
      if (this.#isFull || freeBytes > 0) return;
      const what = `a member's state outgrew the disk of ${SYSTEM_DISK_BYTES / MIB} MiB that --disk-full gives it`;
      throw new UnavailableError(what, this.#member, 'store less, or remove --disk-full');
    });
  }

  get #isFull(): boolean {
    return this.#faults.length > 0;
  }

  /** Tries twice, because the member may delete a file just before the free space is verified. */
  #fill(): Promise<void> {
    return this.#disk.fill().catch(() => this.#disk.fill());
  }

  async #count(): Promise<DiskUsage> {
    const usage = await this.#disk.usage();
    const changed = Object.entries(usage.modifiedMs).filter(([path, ms]) => this.#modifiedMs[path] !== ms).length;
    this.#modifiedMs = usage.modifiedMs;
    const failed = diskErrorsIn(await this.#newOutput()).length;
    const writes = Math.max(changed, failed);
    for (const fault of this.#faults) this.effects.add({ [fault]: [writes, failed, writes] });
    return usage;
  }

  async #newOutput(): Promise<string> {
    if (this.#log === undefined) return '';
    const start = this.#logOffset;
    this.#logOffset = statSync(this.#log, { throwIfNoEntry: false })?.size ?? 0;
    if (!this.#isFull || this.#logOffset <= start) return '';
    return text(createReadStream(this.#log, { start, end: this.#logOffset - 1 }));
  }

  #enqueue(action: () => Promise<void>): Promise<void> {
    const done = this.#queue.then(action);
    this.#queue = done.catch(() => undefined);
    return done;
  }
}
