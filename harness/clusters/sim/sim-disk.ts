/**
 * A simulated member's disk. While it is full, records are buffered, and so are the reports of the protocol steps
 * (event handlers) that wrote them. The messages of those steps are dropped, because they would otherwise go out in one
 * burst later.
 */

import type { RecordsByChannel } from '../../../impl/member/member.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { Effects } from '../../../nemesis/contract/effects.ts';
import { durableCopy } from './durable.ts';
import type { HostCounts } from './host-counts.ts';

type Action = () => void;

/** Above this many members, records are stored as JSON: slower than a copy, but a quarter of the memory. */
const JSON_THRESHOLD = 300;

const NO_ACTIONS: readonly Action[] = [];

export class SimDisk {
  readonly #counts: HostCounts;
  readonly #effects: Effects;
  /** Stored records of the current life, by protocol. They are copies, so no other code can mutate them. */
  #records = new Map<string, Data[]>();
  readonly #keepsJson: boolean;
  /** Ids of the active `disk-full` faults. */
  #faultIds: readonly string[] = [];
  #isFull = false;
  /** Whether the disk was ever full. If not, nothing can be buffered. */
  #wasFull = false;
  /** Records waiting for space, in order. `#deferredReports` are the reports that wait with them. */
  #unstored: { readonly channel: string; readonly written: Data }[] = [];
  #deferredReports: Action[] = [];
  /** Messages of the current protocol step. They are dropped if the step leaves unstored records. */
  #deferredSends: Action[] = [];

  constructor(counts: HostCounts, effects: Effects, members: number) {
    this.#keepsJson = members > JSON_THRESHOLD;
    this.#counts = counts;
    this.#effects = effects;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  /** Whether any report or message is waiting. */
  get hasDeferred(): boolean {
    return this.#wasFull && (this.#deferredReports.length > 0 || this.#deferredSends.length > 0);
  }

  /** Removes all records, for a restart without state. */
  wipe(): void {
    this.#records = new Map();
  }

  /** Discards everything that was waiting for space. Call when the process exits. */
  discardPending(): void {
    this.#unstored = [];
    this.#deferredReports = [];
    this.#deferredSends = [];
  }

  /**
   * Sets the active `disk-full` faults. If there are none, buffered records are stored and their reports become due.
   */
  setFull(faultIds: readonly string[]): void {
    this.#faultIds = faultIds;
    for (const fault of faultIds) this.#effects.enforce(fault);
    this.#isFull = faultIds.length > 0;
    this.#wasFull ||= this.#isFull;
    if (this.isFull) return;
    for (const { channel, written } of this.#unstored) this.#store(channel, written);
    this.#unstored = [];
  }

  persist(channel: string, record: Data): void {
    const written = this.#keepsJson ? JSON.stringify(record) : durableCopy(record);
    if (this.isFull) {
      for (const fault of this.#faultIds) this.#effects.add({ [fault]: [1, 1, 1] });
      this.#unstored.push({ channel, written });
    } else this.#store(channel, written);
  }

  #store(channel: string, written: Data): void {
    const list = this.#records.get(channel);
    if (list === undefined) this.#records.set(channel, [written]);
    else list.push(written);
  }

  read(): RecordsByChannel {
    // Copy again, because a boot may mutate the records that it reads.
    const copy = this.#keepsJson ? (written: Data): Data => JSON.parse(written as string) : durableCopy;
    return new Map([...this.#records].map(([channel, list]) => [channel, list.map(copy)]));
  }

  /** Emits a step's report immediately or, if the disk is full, once the step's records are stored. */
  report(action: Action): void {
    if (this.isFull) this.#deferredReports.push(action);
    else action();
  }

  /**
   * Defers a send to the end of the step, where it happens only if all records are stored. Used only while the disk is
   * full.
   */
  deferSend(action: Action): void {
    this.#deferredSends.push(action);
  }

  /** Returns the deferred reports and sends that are now due, in order. Call at the end of each step. */
  takeDue(): readonly Action[] {
    if (!this.hasDeferred) return NO_ACTIONS;
    const sends = this.#deferredSends;
    this.#deferredSends = [];
    if (this.#unstored.length > 0) {
      for (const _ of sends) this.#counts.dropped('unstored');
      return NO_ACTIONS;
    }
    const reports = this.#deferredReports;
    this.#deferredReports = [];
    return [...reports, ...sends];
  }
}
