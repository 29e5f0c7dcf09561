/**
 * Tells whether a system repairs a key only once it is read, which would make hearsay's own reads the cause of the
 * convergence that they measure. A few keys are written under each fault that separates members, and nothing reads them
 * until the workload's keys agree. Then they are read one after the other.
 */

import { isBlocking } from '../../../domain/facts/recovery/schedule.ts';
import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import { PROBE_VALUE } from '../../../impl/member/dry-run.ts';
import type { Data } from '../../../impl/protocol.ts';
import { isPermanent, type PlannedFault } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';

export const UNREAD_KEYS = ['unread0', 'unread1', 'unread2'] as const;
const RETRY_MS = 20;
/** A repair that a read has caused is this prompt. */
const REPAIR_MS = 500;
/**
 * A key may also arrive just after its read by chance. So the next one is left alone for several times as long, and must
 * still differ then.
 */
const PAUSE = { factor: 10, minMs: 1000, maxMs: 2000 } as const;

export interface Replica {
  /** Resolves to undefined if the key cannot be read. Neither of the two rejects. */
  readKey(key: string): Promise<Data | undefined>;
  writeKey(key: string, value: Data): Promise<unknown>;
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export class ReadRepairTest {
  /** The running members. */
  readonly replicas = new Set<Replica>();
  hasWritten = false;
  readonly #now: () => number;
  /** The ids of the active faults that separate members. */
  #faults = '';
  #state: 'idle' | 'due' | 'written' | 'found' = 'idle';
  #writes = 0;
  #test: Promise<void> | undefined;

  constructor(now: () => number) {
    this.#now = now;
  }

  setFaults(active: readonly PlannedFault[]): void {
    const faults = active
      .filter((fault) => isBlocking(fault) && !isPermanent(fault))
      .map(({ id }) => id)
      .join();
    if (faults === this.#faults || this.#state === 'found') return;
    if (faults !== '') this.#state = 'due';
    else if (this.#state === 'due') this.#state = 'idle';
    this.#faults = faults;
  }

  /** Call when a member has acknowledged a client's write. It then probably takes these too. */
  acknowledged(replica: Replica): void {
    if (this.#state !== 'due') return;
    [this.#state, this.hasWritten] = ['written', true];
    const value = `${PROBE_VALUE}${++this.#writes}`;
    for (const key of UNREAD_KEYS) void replica.writeKey(key, value);
  }

  /** Call when all keys are compared. The keys are tested once for each fault; other calls wait for that test. */
  test(onFound: () => void): Promise<void> | undefined {
    if (this.#state !== 'written' || this.#faults !== '') return this.#test;
    this.#state = 'idle';
    this.#test = this.#areRepairedByReads().then((isFound) => {
      this.#test = undefined;
      if (!isFound || this.#state !== 'idle' || this.#faults !== '') return;
      this.#state = 'found';
      onFound();
    });
    return this.#test;
  }

  async #areRepairedByReads(): Promise<boolean> {
    let [limitMs, pauseMs] = [REPAIR_MS, 0];
    for (const key of UNREAD_KEYS) {
      if (pauseMs > 0) await sleep(pauseMs);
      const readAt = this.#now();
      const elapsedMs = (): number => (this.#now() - readAt) / NS_PER_MS;
      if (!(await this.#differs(key))) return false;
      do {
        if (elapsedMs() > limitMs) return false;
        await sleep(RETRY_MS);
      } while (await this.#differs(key));
      pauseMs = Math.min(PAUSE.maxMs, Math.max(PAUSE.minMs, PAUSE.factor * elapsedMs()));
      limitMs = Math.min(REPAIR_MS, pauseMs / 5);
    }
    return true;
  }

  async #differs(key: string): Promise<boolean> {
    const values = await Promise.all([...this.replicas].map((replica) => replica.readKey(key)));
    return new Set(values.flatMap((value) => (value === undefined ? [] : canonicalJson(value)))).size > 1;
  }
}
