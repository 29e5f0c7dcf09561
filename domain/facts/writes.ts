/**
 * How writes to one map were acknowledged, propagated and read. Contradictions are recorded as lines arrive; everything
 * else stays in the log. workloads/checkers/data/register.ts checks both.
 */

import type { Data } from '../../impl/protocol.ts';
import { byzantineOn } from '../../nemesis/registry.ts';
import { formatTimestamp, memberInLife, truncate } from '../../util/format.ts';
import type { CheckedChannel } from '../model/claims/channel-claims.ts';
import type { CompletionLine, InvokeLine, ObserveLine, ViewLine } from '../model/history.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { fieldsOf } from './data-fields.ts';
import type { Operations } from './operations.ts';
import type { Propagated } from './propagation.ts';
import type { Receivers } from './receivers.ts';
import { Violations } from './violations.ts';
import {
  APPLIED_AS_DELETION,
  APPLIED_AS_VALUE,
  DELETE,
  finalViewReader,
  KIND_NAMES,
  NOT_APPLIED,
  READ,
  RegisterLog,
  type RegisterOpKind,
  type ReplicaState,
  WRITE,
} from './write-log.ts';
import { WritePropagation } from './write-propagation.ts';

export type Apply = Extract<ObserveLine, { kind: 'apply' }>;

export class RegisterHistory {
  readonly channel: CheckedChannel;
  readonly log: RegisterLog;
  readonly byzantineMembers: ReadonlySet<string>;
  /** Indexes of the non-Byzantine members. Only their state is checked. */
  readonly #correctMembers: ReadonlyMap<string, number>;
  readonly phantoms = new Violations();
  readonly stale = new Violations();
  readonly orderErrors = new Violations();
  /** Versions already counted in `orderErrors`, since one bug may violate two rules. */
  readonly #misordered = new Set<number>();
  readsWithValue = 0;
  readsCompleted = 0;
  finalViewsRead = 0;
  applies = 0;
  /** Reads older than a version that some member had acknowledged when they began. Measured, but not a violation. */
  laggingReads = 0;
  /** Newest acknowledged version by key. */
  readonly #acknowledged: number[] = [];
  /** By pending mutation: the version of the key that the writer had at invocation, and in which life. */
  readonly #predecessors = new Map<number, { readonly priorVersion: number; readonly life: number }>();
  /** Number of versions that members applied from other members. */
  remoteApplies = 0;
  readonly #propagation: WritePropagation | undefined;
  /** Empty if propagation is not tracked. */
  readonly stateRecoveries: StateRecoveries;

  /** Without `receivers`, propagation is not tracked. */
  constructor(plan: PlanWithoutOps, channel: CheckedChannel, operations: Operations, receivers?: Receivers) {
    const roster = plan.members.map((member) => member.name);
    this.channel = channel;
    this.log = new RegisterLog(roster, operations);
    this.byzantineMembers = byzantineOn(plan.faults, channel.name);
    this.#correctMembers = new Map([...this.log.memberIndex].filter(([name]) => !this.byzantineMembers.has(name)));
    this.#propagation = receivers && new WritePropagation(this.log, receivers, operations);
    this.stateRecoveries = new StateRecoveries(this.log);
  }

  up(memberName: string, life: number): void {
    const member = this.log.memberIndex.get(memberName);
    if (member !== undefined) this.#boot(member, life);
  }

  #boot(member: number, life: number): void {
    const before = this.log.replicas[member]?.life ?? 0;
    if (this.#propagation !== undefined && before > 0 && life > before)
      this.stateRecoveries.lose(member, before, this.#acknowledged);
    this.log.boot(member, life);
  }

  /** Returns how each acknowledged write propagated, or undefined if the members do not report what they apply. */
  outcomes(): Iterable<Propagated> | undefined {
    return this.applies > 0 && this.#propagation?.isObservable === true ? this.#propagation.outcomes() : undefined;
  }

  invoke(line: InvokeLine): void {
    const kind = KIND_NAMES.indexOf(line.f as (typeof KIND_NAMES)[number]) as RegisterOpKind | -1;
    const member = this.log.memberIndex.get(line.member);
    const fields = fieldsOf(line.value);
    if (kind < 0 || member === undefined || typeof fields.key !== 'string') return;
    const key = this.log.keys.number(fields.key);
    const slot = this.log.invoke(line.op, kind as RegisterOpKind, key, member, fields.value ?? null);
    if (kind === READ) this.log.opNewest.set(slot, this.#acknowledged[key] ?? -1);
    const replica = this.log.replicas[member];
    const priorVersion = replica?.applied.get(key) ?? -1;
    if (kind !== READ && replica !== undefined && priorVersion >= 0)
      this.#predecessors.set(line.op, { priorVersion, life: replica.life });
  }

  /** Records how an operation ended. Returns false for an operation of another protocol. */
  complete(line: CompletionLine): boolean {
    const { log } = this;
    const slot = log.slotOf(line.op);
    if (slot < 0) return false;
    const isRead = log.opKind.get(slot) === READ;
    if (line.type === 'ok') {
      const { version, value } = fieldsOf(line.value);
      if (isRead) this.#read(slot, typeof version === 'string' ? version : undefined, value, line.time);
      else if (typeof version === 'string') {
        const acknowledged = this.#acknowledge(slot, version, line.time);
        this.#checkCausality(line.op, slot, acknowledged, line.time);
      }
    }
    this.#predecessors.delete(line.op);
    if (isRead) log.forget(line.op);
    return true;
  }

  #acknowledge(slot: number, text: string, time: number): number {
    const { log } = this;
    const key = log.opKey.get(slot);
    const version = log.version(text, key, time);
    this.#bind(version, slot, time);
    this.#propagation?.acknowledge(version, time);
    const newest = this.#acknowledged[key] ?? -1;
    if (log.isOlder(newest, version)) this.#acknowledged[key] = version;
    this.#remember(log.opMember.get(slot), key, version, time);
    return version;
  }

  /**
   * Checks causality: a write must get a newer version than the writer had at invocation, or it would lose to the older
   * write.
   */
  #checkCausality(operation: number, slot: number, version: number, time: number): void {
    const { log } = this;
    const prior = this.#predecessors.get(operation);
    const writer = log.member(log.opMember.get(slot));
    if (prior === undefined || this.byzantineMembers.has(writer) || !log.isOlder(version, prior.priorVersion)) return;
    if (log.replicas[log.opMember.get(slot)]?.life !== prior.life || this.#misordered.has(version)) return;
    this.orderErrors.addAt(
      'causality',
      { members: [writer], time },
      () =>
        `${writer} had version ${log.versions.text(prior.priorVersion)} of the key when operation ${operation} was invoked, and acknowledged the operation at ${formatTimestamp(time)} as ${log.versions.text(version)}: the older write wins over its successor.`,
      () => [log.invokeLine(slot), { version: log.versions.text(version), time }],
    );
  }

  /** Checks that a version belongs to one write of one key, and that a write has one version. */
  #bind(version: number, slot: number, time: number): void {
    const { log } = this;
    const other = log.versionOp.get(version);
    const boundVersion = log.opVersion.get(slot);
    const text = log.versions.text(version);
    if ((other >= 0 && other !== slot) || log.versionKey.get(version) !== log.opKey.get(slot)) {
      this.orderErrors.addAt(
        'reused',
        { members: [log.member(log.opMember.get(slot))], time },
        () => `Version ${text} identifies more than one write (${formatTimestamp(time)}).`,
        () => [...(other < 0 ? [] : [log.invokeLine(other)]), log.invokeLine(slot), { version: text, time }],
      );
      return;
    }
    if (boundVersion >= 0 && boundVersion !== version) {
      this.orderErrors.addAt(
        'reassigned',
        { members: [log.member(log.opMember.get(slot))], time },
        () => `Operation ${log.opId.get(slot)} has two versions, ${log.versions.text(boundVersion)} and ${text}.`,
        () => [log.invokeLine(slot), { version: log.versions.text(boundVersion) }, { version: text, time }],
      );
      return;
    }
    log.versionOp.set(version, slot);
    log.opVersion.set(slot, version);
    this.#propagation?.begin(version, log.opId.get(slot), time);
  }

  /** Records that the member's current life has seen this version of the key, unless it has seen a newer one. */
  #remember(member: number, key: number, version: number, time: number): void {
    const replica = this.log.replicas[member];
    if (replica === undefined || !this.log.isOlder(replica.newestSeen.get(key), version)) return;
    replica.newestSeen.set(key, version);
    replica.newestSeenAt.set(key, time);
  }

  apply(line: Apply): void {
    const { log } = this;
    // Includes Byzantine members, as the traffic counts do.
    if (line.operation === undefined) this.remoteApplies++;
    const member = this.#correctMembers.get(line.member);
    if (member === undefined) return;
    const replica = log.replicas[member];
    if (replica === undefined) return;
    if (line.life > replica.life) this.#boot(member, line.life);
    this.applies++;
    const key = log.keys.number(line.key);
    const version = log.version(line.version, key, line.time);
    const appliedAs = line.deleted === true ? APPLIED_AS_DELETION : APPLIED_AS_VALUE;
    const appliedBeforeAs = log.appliedAs.get(version);
    if (log.versionKey.get(version) !== key || (appliedBeforeAs !== NOT_APPLIED && appliedBeforeAs !== appliedAs)) {
      this.orderErrors.addAt(
        'reused',
        { members: [line.member], time: line.time },
        () =>
          `Version ${line.version} identifies more than one write (applied by ${line.member}, ${formatTimestamp(line.time)}).`,
        () => [line as Data],
      );
      return;
    }
    log.appliedAs.set(version, appliedAs);
    if (line.operation !== undefined) {
      const slot = log.slotOf(line.operation);
      if (slot >= 0) {
        this.#bind(version, slot, line.time);
        log.opLife.set(slot, line.life);
      }
    }
    this.#propagation?.apply(version, member, line.time);
    // A line from an earlier life says nothing about the current one.
    if (line.life < replica.life) return;
    this.#recordApply(line, replica, member, key, version);
  }

  #recordApply(line: Apply, replica: ReplicaState, member: number, key: number, version: number): void {
    const { log } = this;
    const before = replica.applied.get(key);
    if (log.isOlder(version, before)) {
      this.#misordered.add(version);
      const { member: name, life } = line;
      const [time, newer] = [replica.appliedAt.get(key), log.versions.text(before)];
      const earlier = { type: 'observe', kind: 'apply', time, member: name, life, key: line.key, version: newer };
      this.orderErrors.addAt(
        'reverted',
        { members: [name], time: line.time },
        () =>
          `${memberInLife(name, life)} reverted from version ${newer} of ${line.key} to ${line.version} at ${formatTimestamp(line.time)}.`,
        () => [earlier, line as Data],
      );
    }
    replica.applied.set(key, version);
    replica.appliedAt.set(key, line.time);
    this.#remember(member, key, version, line.time);
    log.holders.set(version, member);
    this.stateRecoveries.apply(member, key, version, line.time);
  }

  #read(slot: number, text: string | undefined, value: Data | undefined, time: number): void {
    const { log } = this;
    const key = log.opKey.get(slot);
    const member = log.opMember.get(slot);
    if (this.byzantineMembers.has(log.member(member))) return;
    this.readsCompleted++;
    const version = text === undefined ? -1 : log.version(text, key, time);
    if (version >= 0 || (value !== null && value !== undefined)) {
      this.readsWithValue++;
      this.#checkReadValue(version, key, value, slot, () => `${log.member(member)} read at ${formatTimestamp(time)}`, {
        time,
      });
    }
    if (log.isOlder(version, log.opNewest.get(slot))) this.laggingReads++;
    this.#checkMonotonicRead(slot, version, key, member, time);
  }

  /** Checks monotonic reads: within a life, a member never returns an older version than it has returned or applied. */
  #checkMonotonicRead(slot: number, version: number, key: number, member: number, time: number): void {
    const { log } = this;
    const replica = log.replicas[member];
    const before = replica?.newestSeen.get(key) ?? -1;
    if (replica === undefined || !log.isOlder(version, before)) {
      this.#remember(member, key, version, time);
      return;
    }
    // A tombstone may be purged after its retention time.
    if (version < 0 && this.isDeletion(before)) return;
    const [name, keyText, newer] = [log.member(member), log.keys.text(key), log.versions.text(before)];
    const returned = version < 0 ? null : log.versions.text(version);
    const read = returned === null ? 'nothing' : `version ${returned}`;
    this.stale.addAt(
      'non-monotonic',
      { members: [name], time },
      () =>
        `${memberInLife(name, replica.life)} read ${read} of ${keyText} at ${formatTimestamp(time)}, after version ${newer} at ${formatTimestamp(replica.newestSeenAt.get(key))}.`,
      () => [
        { time: replica.newestSeenAt.get(key), member: name, life: replica.life, key: keyText, version: newer },
        log.invokeLine(slot),
        { type: 'ok', time, member: name, f: 'read', version: returned },
      ],
    );
  }

  isDeletion(version: number): boolean {
    const slot = this.log.versionOp.get(version);
    return slot >= 0 ? this.log.opKind.get(slot) === DELETE : this.log.appliedAs.get(version) === APPLIED_AS_DELETION;
  }

  /** Records that a read or a final view returned this version and value, and checks for phantom values. */
  #checkReadValue(
    version: number,
    key: number,
    value: Data | undefined,
    readBy: number,
    describeSource: () => string,
    line: { readonly [key: string]: Data },
  ): void {
    const { log } = this;
    const keyText = log.keys.text(key);
    const valueText = (): string => truncate(JSON.stringify(value ?? null));
    const lines = (): Data[] => [
      { ...line, key: keyText, value: value ?? null, version: version < 0 ? null : log.versions.text(version) },
    ];
    if (version < 0) {
      const write = log.writeOf(value);
      if (write >= 0 && log.opKey.get(write) === key && log.opKind.get(write) === WRITE) return;
      this.phantoms.add(
        'unwritten',
        () => `${describeSource()} ${valueText()} of ${keyText}, which no client wrote to it.`,
        lines,
      );
      return;
    }
    const text = log.versions.text(version);
    if (log.versionKey.get(version) !== key) {
      const other = log.keys.text(log.versionKey.get(version));
      const summary = () => `${describeSource()} version ${text} of ${keyText}, which is a version of ${other}.`;
      this.phantoms.add('wrong-version', summary, lines);
    } else if (!log.recordRead(version, value, readBy)) {
      const first = log.readValueText(version);
      const summary = () =>
        `${describeSource()} ${valueText()} as version ${text} of ${keyText}, previously seen as ${first}.`;
      this.phantoms.add('wrong-version', summary, lines);
    }
  }

  finalView(line: ViewLine): void {
    const { log } = this;
    const member = this.#correctMembers.get(line.member);
    if (member === undefined) return;
    const replica = log.replicas[member];
    if (replica === undefined || line.round < replica.finalRound) return;
    replica.final.clear();
    replica.finalRound = line.round;
    replica.finalLife = line.life;
    replica.finalAt = line.time;
    const describeSource = (): string => `${line.member}'s view at ${formatTimestamp(line.time)} contains`;
    const origin = { type: 'view', time: line.time, member: line.member };
    for (const [keyText, entry] of Object.entries(fieldsOf(line.view))) {
      if (!Array.isArray(entry) || typeof entry[0] !== 'string') continue;
      const key = log.keys.number(keyText);
      const version = log.version(entry[0], key, line.time);
      this.finalViewsRead++;
      this.#checkReadValue(version, key, entry[1] as Data | undefined, finalViewReader(member), describeSource, origin);
      replica.final.set(key, version);
    }
  }
}

interface StateRecovery {
  /** The life whose state was lost. */
  readonly life: number;
  /**
   * When a later life had all that was acknowledged before it started, or something newer, in ns. Undefined if none
   * did.
   */
  recoveredAt: number | undefined;
}

/**
 * When members that lost their state had the acknowledged writes again. Propagation (propagation.ts) does not show
 * this: there, a member has a write from its first arrival on.
 */
class StateRecoveries {
  /** By member index, in time order. */
  readonly byMember = new Map<number, StateRecovery[]>();
  /** For each member that is still recovering: the versions that it lacks, by key. */
  readonly #missing = new Map<number, Map<number, number>>();
  readonly #log: RegisterLog;

  constructor(log: RegisterLog) {
    this.#log = log;
  }

  /**
   * Records that a member starts without the state of `life`. `acknowledged` has the newest acknowledged version of
   * each key.
   */
  lose(member: number, life: number, acknowledged: readonly number[]): void {
    const missing = new Map(acknowledged.flatMap((version, key) => [[key, version] as const]));
    if (missing.size === 0) return;
    this.#missing.set(member, missing);
    this.byMember.set(member, [...(this.byMember.get(member) ?? []), { life, recoveredAt: undefined }]);
  }

  apply(member: number, key: number, version: number, time: number): void {
    const missing = this.#missing.get(member);
    const needed = missing?.get(key);
    if (missing === undefined || needed === undefined || this.#log.isOlder(version, needed)) return;
    missing.delete(key);
    if (missing.size > 0) return;
    this.#missing.delete(member);
    for (const recovery of this.byMember.get(member) ?? []) recovery.recoveredAt ??= time;
  }
}
