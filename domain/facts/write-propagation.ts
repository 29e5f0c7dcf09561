/** The propagation of writes. A member has a write once it has applied its version or a newer one of the same key. */
import { IntColumn } from './columns.ts';
import type { Operations } from './operations.ts';
import { type Propagated, Propagation } from './propagation.ts';
import type { Receivers } from './receivers.ts';
import type { RegisterLog } from './write-log.ts';

/** The shares of the receivers to which a write is timed, apart from all of them. */
export const WRITE_SHARES = [
  { metric: 'write_p50_ms', share: 0.5 },
  { metric: 'write_p95_ms', share: 0.95 },
] as const;

export class WritePropagation {
  readonly #log: RegisterLog;
  readonly #propagation: Propagation;
  /** Each key's versions as a linked list, newest first. A member that has a version has all that follow it. */
  readonly #newestOfKey = new IntColumn();
  readonly #older = new IntColumn();
  readonly #isListed = new IntColumn();

  constructor(log: RegisterLog, receivers: Receivers, operations: Operations) {
    const shares = WRITE_SHARES.map(({ share }) => share);
    this.#log = log;
    this.#propagation = new Propagation(receivers, operations, { includesOrigin: true, shares });
  }

  /** Links a version to the operation that wrote it. */
  begin(version: number, op: number, time: number): void {
    this.#propagation.begin(version, op);
    this.#list(version, time);
  }

  acknowledge(version: number, time: number): void {
    this.#propagation.acknowledge(version, time);
  }

  apply(version: number, member: number, time: number): void {
    this.#list(version, time);
    let next = version;
    while (next >= 0 && this.#propagation.arrive(next, member, time)) next = this.#older.get(next);
  }

  #list(version: number, time: number): void {
    if (this.#isListed.get(version) === 1) return;
    this.#isListed.set(version, 1);
    const key = this.#log.versionKey.get(version);
    let [newer, older] = [-1, this.#newestOfKey.get(key)];
    while (this.#log.isOlder(version, older)) [newer, older] = [older, this.#older.get(older)];
    this.#older.set(version, older);
    if (newer < 0) {
      this.#newestOfKey.set(key, version);
      return;
    }
    // The write lost to a concurrent one, which some members have already.
    this.#older.set(newer, version);
    for (let member = 0; member < this.#log.roster.length; member++) {
      if (this.#propagation.has(newer, member)) this.#propagation.arrive(version, member, time);
    }
  }

  /**
   * Whether members report what they apply. They do not if a final view holds a client's write that its member never
   * reported.
   */
  get isObservable(): boolean {
    const { replicas, keys, versionOp } = this.#log;
    return replicas.every(({ final }, member) => {
      for (let key = 0; key < keys.size; key++) {
        const version = final.get(key);
        if (versionOp.get(version) >= 0 && !this.#propagation.has(version, member)) return false;
      }
      return true;
    });
  }

  outcomes(): Iterable<Propagated> {
    return this.#propagation.outcomes();
  }
}
