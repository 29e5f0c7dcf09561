/**
 * Compact register history of one protocol: operations and versions as numbers in columns, the versions that each
 * member applied and returned, and the final views. writes.ts records contradictions, and the register checker
 * evaluates them.
 */
import type { Data } from '../../impl/protocol.ts';
import { canonicalJson } from '../model/canonical-json.ts';
import { IntColumn, NumberColumn, OperationColumn, StringInterner } from './columns.ts';
import { MemberBits } from './member-bits.ts';
import { FAIL, OK, OPEN, type Operations } from './operations.ts';

export const WRITE = 0;
export const DELETE = 1;
export const READ = 2;
export type RegisterOpKind = typeof WRITE | typeof DELETE | typeof READ;

/** Sentinels for the value that a version was read with, used in place of the index of a write. */
export const NOT_READ = -1;
export const READ_AS_DELETED = -2;
export const READ_AS_UNKNOWN = -3;

/** How a version was applied. `NOT_APPLIED` is the default of an `IntColumn`. */
export const NOT_APPLIED = -1;
export const APPLIED_AS_VALUE = 1;
export const APPLIED_AS_DELETION = 2;

/**
 * Sentinels for the reader of a version, used in place of the index of a read. Final views count down, one per member.
 */
export const NO_READER = -1;
const FIRST_FINAL_VIEW = -2;

/** Returns the reader that stands for a member's final view. */
export function finalViewReader(member: number): number {
  return FIRST_FINAL_VIEW - member;
}

/** The inverse of `finalViewReader`. */
export function memberOfFinalView(reader: number): number {
  return FIRST_FINAL_VIEW - reader;
}

/** One member's state, by key. Cleared when the member's life ends. */
export class ReplicaState {
  life = 0;
  /** The version last applied in this boot. */
  readonly applied = new IntColumn();
  readonly appliedAt = new NumberColumn();
  /** The newest version that this life has applied, acknowledged or read. */
  readonly newestSeen = new IntColumn();
  readonly newestSeenAt = new NumberColumn();
  /** The version in the member's last full view. */
  readonly final = new IntColumn();
  finalRound = -1;
  finalLife = 0;
  finalAt = Number.NaN;
}

export class RegisterLog {
  readonly roster: readonly string[];
  readonly memberIndex: ReadonlyMap<string, number>;
  readonly replicas: readonly ReplicaState[];
  readonly keys = new StringInterner();

  // Operations, indexed by slot: their position in this log, in order of invocation.
  readonly #slots = new IntColumn();
  operations = 0;
  readonly opId = new IntColumn();
  readonly opKind = new IntColumn();
  readonly opKey = new IntColumn();
  readonly opMember: OperationColumn;
  readonly opLife = new IntColumn();
  readonly opOutcome: OperationColumn;
  readonly opVersion = new IntColumn();
  readonly opInvokedAt: OperationColumn;
  readonly opEndedAt: OperationColumn;
  /** For reads: the newest version of the key that any member had acknowledged when the read began. */
  readonly opNewest = new IntColumn();
  /** The interned values of all writes. */
  readonly #values = new StringInterner();
  /** The index of the last write of each value, and the value of each write. */
  readonly #valueWrite = new IntColumn();
  readonly #opValue = new IntColumn();

  // Versions, numbered in order of first appearance.
  readonly versions = new StringInterner();
  readonly versionKey = new IntColumn();
  /**
   * The newest version so far, and a 1 for each version that once was the newest: it needs no string comparison with
   * earlier ones.
   */
  #newest = -1;
  readonly #wasNewest = new IntColumn();
  /** The last version looked up, by key. Saves lookups, since all members apply the same write in succession. */
  readonly #latest = new IntColumn();
  readonly versionOp = new IntColumn();
  /** When it was first seen anywhere, ns. */
  readonly versionAt = new NumberColumn();
  /**
   * The index of the write whose value the version was read with, or `NOT_READ`, `READ_AS_DELETED` or
   * `READ_AS_UNKNOWN`.
   */
  readonly readAs = new IntColumn();
  /** The index of the read that first returned the version, a `finalViewReader`, or `NO_READER`. */
  readonly firstReadBy = new IntColumn();
  readonly #unknownTexts = new Map<number, string>();
  /** `APPLIED_AS_VALUE`, `APPLIED_AS_DELETION` or `NOT_APPLIED`. */
  readonly appliedAs = new IntColumn();
  /** Which members have applied each version in their current life. */
  readonly holders: MemberBits;

  constructor(roster: readonly string[], { member, outcome, invokedAt, endedAt }: Operations) {
    this.opMember = new OperationColumn(this.opId, member);
    this.opOutcome = new OperationColumn(this.opId, outcome);
    this.opInvokedAt = new OperationColumn(this.opId, invokedAt);
    this.opEndedAt = new OperationColumn(this.opId, endedAt);
    this.roster = roster;
    this.memberIndex = new Map(roster.map((name, i) => [name, i]));
    this.replicas = roster.map(() => new ReplicaState());
    this.holders = new MemberBits(roster.length);
  }

  /** Records a boot, which may apply old versions again. A new life also forgets all that the old one knew. */
  boot(member: number, life: number): void {
    const replica = this.replicas[member];
    if (replica === undefined) return;
    replica.applied.clear();
    if (replica.life !== life) {
      if (replica.life !== 0) this.holders.clearMember(member);
      replica.newestSeen.clear();
      replica.life = life;
    }
  }

  invoke(id: number, kind: RegisterOpKind, key: number, member: number, value: Data): number {
    const slot = this.operations++;
    this.#slots.set(id, slot);
    this.opId.set(slot, id);
    this.opKind.set(slot, kind);
    this.opKey.set(slot, key);
    this.opLife.set(slot, this.replicas[member]?.life ?? 0);
    if (kind === WRITE) {
      const text = this.#values.number(valueText(value));
      this.#valueWrite.set(text, slot);
      this.#opValue.set(slot, text);
    }
    return slot;
  }

  /** Returns the operation's index in this log, or -1 if it belongs to another protocol. */
  slotOf(id: number): number {
    return this.#slots.get(id);
  }

  /** Drops the id-to-index mapping of a read that has completed. */
  forget(id: number): void {
    this.#slots.set(id, -1);
  }

  /** Interns a version. It belongs to the key that it first appeared with. */
  version(text: string, key: number, time: number): number {
    const latest = this.#latest.get(key);
    const version = latest >= 0 && this.versions.text(latest) === text ? latest : this.versions.number(text);
    if (version !== latest) this.#latest.set(key, version);
    if (this.versionKey.get(version) < 0) {
      this.versionKey.set(version, key);
      if (this.isOlder(this.#newest, version)) {
        this.#newest = version;
        this.#wasNewest.set(version, 1);
      }
    }
    if (!(this.versionAt.get(version) <= time)) this.versionAt.set(version, time);
    return version;
  }

  /** Whether version `a` is older than `b`. The absent version, -1, is older than any other. */
  isOlder(a: number, b: number): boolean {
    if (a === b || b < 0) return false;
    const later = Math.max(a, b);
    if (this.#wasNewest.get(later) === 1) return later === b;
    return a < 0 || this.versions.text(a) < this.versions.text(b);
  }

  /** Returns the index of the write of this value, or READ_AS_DELETED, or READ_AS_UNKNOWN. */
  writeOf(value: Data | undefined): number {
    if (value === null || value === undefined) return READ_AS_DELETED;
    return this.#writeOf(valueText(value));
  }

  #writeOf(text: string): number {
    const value = this.#values.find(text);
    return value < 0 ? READ_AS_UNKNOWN : this.#valueWrite.get(value);
  }

  /** Records the value that a version was read with. Returns false if it was read with a different value before. */
  recordRead(version: number, value: Data | undefined, readBy: number): boolean {
    const write = this.writeOf(value);
    const before = this.readAs.get(version);
    if (before === NOT_READ) {
      this.readAs.set(version, write);
      this.firstReadBy.set(version, readBy);
      if (write === READ_AS_UNKNOWN) this.#unknownTexts.set(version, valueText(value));
      return true;
    }
    if (before !== write) return false;
    return write !== READ_AS_UNKNOWN || this.#unknownTexts.get(version) === valueText(value);
  }

  /** Returns the write whose value the version was first read with, looked up again now that all writes are known. */
  resolveReadValue(version: number): number {
    const write = this.readAs.get(version);
    if (write !== READ_AS_UNKNOWN) return write;
    return this.#writeOf(this.#unknownTexts.get(version) ?? '');
  }

  /** Returns the value that a version was first read with, as text. */
  readValueText(version: number): string {
    const write = this.resolveReadValue(version);
    if (write === READ_AS_DELETED) return 'null';
    return write === READ_AS_UNKNOWN ? (this.#unknownTexts.get(version) ?? '?') : this.valueOf(write);
  }

  /** Returns the value that the operation wrote, as text. */
  valueOf(slot: number): string {
    const value = this.#opValue.get(slot);
    return value < 0 ? 'null' : this.#values.text(value);
  }

  member(index: number): string {
    return this.roster[index] ?? '?';
  }

  // --- history lines, rebuilt for witnesses

  invokeLine(slot: number): Data {
    const kind = this.opKind.get(slot);
    const key = this.keys.text(this.opKey.get(slot));
    return {
      type: 'invoke',
      time: this.opInvokedAt.get(slot),
      op: this.opId.get(slot),
      member: this.member(this.opMember.get(slot)),
      f: KIND_NAMES[kind] ?? '?',
      value: kind === WRITE ? { key, value: this.valueOf(slot) } : { key },
    };
  }

  completionLine(slot: number): Data | undefined {
    const outcome = this.opOutcome.get(slot);
    if (outcome === OPEN) return undefined;
    const version = this.opVersion.get(slot);
    return {
      type: outcome === OK ? 'ok' : outcome === FAIL ? 'fail' : 'info',
      time: this.opEndedAt.get(slot),
      op: this.opId.get(slot),
      member: this.member(this.opMember.get(slot)),
      f: KIND_NAMES[this.opKind.get(slot)] ?? '?',
      ...(version < 0 ? {} : { value: { version: this.versions.text(version) } }),
    };
  }

  /** Returns one key of a member's final view as a history line. */
  finalLine(member: number, key: number): Data {
    const replica = this.replicas[member];
    const version = replica?.final.get(key) ?? -1;
    const entry = version < 0 ? null : [this.versions.text(version), this.readValueText(version)];
    const time = replica === undefined || Number.isNaN(replica.finalAt) ? null : replica.finalAt;
    return { type: 'view', time, member: this.member(member), view: { [this.keys.text(key)]: entry } };
  }
}

export const KIND_NAMES = ['write', 'delete', 'read'] as const;

/** Returns strings unchanged and prefixes other values, so that the number 1 differs from the string "1". */
function valueText(value: Data | undefined): string {
  return typeof value === 'string' ? value : `json:${canonicalJson(value)}`;
}
