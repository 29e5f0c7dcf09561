/**
 * The disk of one simulated member. While it is full, records wait for room, and all reports of their steps wait with them.
 * Messages of such steps are lost, because later they would all be sent at once.
 */
import type { Records } from '../../../impl/member/member.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { Effects } from '../../model/effects.ts';
import { durableCopy } from './durable.ts';
import type { HostCounts } from './host-counts.ts';

type Action = () => void;

/** Above so many members records are kept as JSON, which takes longer than a copy, and a quarter of its memory. */
const MANY_MEMBERS = 300;

const NOTHING: readonly Action[] = [];

export class SimDisk {
  readonly #counts: HostCounts;
  readonly #effects: Effects;
  /** Stored records of the current life, by channel; they are copies, so no other code can change them. */
  #records = new Map<string, Data[]>();
  readonly #keepsJson: boolean;
  /** Ids of the faults that fill the disk. */
  #fullBy: readonly string[] = [];
  #isFull = false;
  /** If it never was, nothing waits. */
  #wasFull = false;
  /** Records that wait for room, in order. `#held`: the reports that wait with them. */
  #unstored: { readonly channel: string; readonly written: Data }[] = [];
  #held: Action[] = [];
  /** Messages of the current step; they are lost if the step leaves unstored records. */
  #departing: Action[] = [];

  constructor(counts: HostCounts, effects: Effects, members: number) {
    this.#keepsJson = members > MANY_MEMBERS;
    this.#counts = counts;
    this.#effects = effects;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  /** Removes all records, for a new life. */
  wipe(): void {
    this.#records = new Map();
  }

  /** Drops everything that waited for room, because the process has ended. */
  forget(): void {
    this.#unstored = [];
    this.#held = [];
    this.#departing = [];
  }

  /** Sets the faults that fill the disk. If there is room again, waiting records are stored, and their reports are due. */
  setFull(fullBy: readonly string[]): void {
    this.#fullBy = fullBy;
    this.#isFull = fullBy.length > 0;
    this.#wasFull ||= this.#isFull;
    if (this.isFull) return;
    for (const { channel, written } of this.#unstored) this.#store(channel, written);
    this.#unstored = [];
  }

  persist(channel: string, record: Data): void {
    const written = this.#keepsJson ? JSON.stringify(record) : durableCopy(record);
    if (this.isFull) {
      for (const fault of this.#fullBy) this.#effects.count(fault, true);
      this.#unstored.push({ channel, written });
    } else this.#store(channel, written);
  }

  #store(channel: string, written: Data): void {
    const list = this.#records.get(channel);
    if (list === undefined) this.#records.set(channel, [written]);
    else list.push(written);
  }

  read(): Records {
    // Copies again, because a boot may change the records that it has read.
    const copy = this.#keepsJson ? (written: Data): Data => JSON.parse(written as string) : durableCopy;
    return new Map([...this.#records].map(([channel, list]) => [channel, list.map(copy)]));
  }

  /** Runs a step's report: at once, or, if the disk is full, when the step's records are stored. */
  effect(action: Action): void {
    if (this.isFull) this.#held.push(action);
    else action();
  }

  /** Sends a message at the end of the step, if all records are stored then. Used only while the disk is full. */
  depart(action: Action): void {
    this.#departing.push(action);
  }

  /** Returns the actions that are due now, in order. Call it at the end of each step. */
  takeDue(): readonly Action[] {
    if (!this.#wasFull || (this.#held.length === 0 && this.#departing.length === 0)) return NOTHING;
    const departing = this.#departing;
    this.#departing = [];
    if (this.#unstored.length > 0) {
      for (const _ of departing) this.#counts.dropped('unstored');
      return NOTHING;
    }
    const held = this.#held;
    this.#held = [];
    return [...held, ...departing];
  }
}
