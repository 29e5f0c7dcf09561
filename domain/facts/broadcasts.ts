/**
 * The broadcasts of one protocol. Each instance (origin, life, sequence) gets a number, under which its value and
 * deliveries are stored. The `delivery` and `broadcast-safety` checkers read this log.
 */

import type { Data } from '../../impl/protocol.ts';
import { canonicalJson } from '../model/canonical-json.ts';
import { UNKNOWN_ORIGIN } from '../model/claims/broadcast-claims.ts';
import type { CompletionLine, InvokeLine, ObserveLine } from '../model/history.ts';
import { IntColumn, NumberColumn, OperationColumn, StringInterner } from './columns.ts';
import { fieldsOf } from './data-fields.ts';
import { MemberBits } from './member-bits.ts';
import { FAIL, OK, type Operations } from './operations.ts';
import type { Propagation } from './propagation.ts';

export type Deliver = Extract<ObserveLine, { kind: 'deliver' }>;
export type Accept = Extract<ObserveLine, { kind: 'broadcast' }>;

/** A polled delivery may have happened at any time since the poll before. */
export const earliestTimeOf = ({ time, withinMs = 0 }: Deliver): number => time - withinMs * 1e6;

/** A delivery that contradicts an earlier one. */
export interface ConflictingDelivery {
  readonly instance: number;
  readonly line: Deliver;
}

export class BroadcastLog {
  readonly roster: readonly string[];
  readonly memberIndex: ReadonlyMap<string, number>;

  // Operations, indexed by slot: their position in this log, in order of invocation.
  operations = 0;
  readonly #slots = new IntColumn();
  readonly opId = new IntColumn();
  readonly opMember: OperationColumn;
  readonly opValue = new IntColumn();
  readonly opOutcome: OperationColumn;
  readonly opInvokedAt: OperationColumn;
  readonly opInstance = new IntColumn();
  /** Indeterminate operations with no known instance, by member and value. */
  #indeterminate: Map<string, number[]> | undefined;
  readonly #matches = new Map<number, number>();
  /** Values as canonical JSON, so that the number 1 differs from the string "1". */
  readonly values = new StringInterner();

  // Instances, numbered in order of first appearance.
  instances = 0;
  /** Instance numbers by origin, life and sequence. */
  readonly #byOrigin = new Map<string, Map<number, Map<number, number>>>();
  readonly origin: string[] = [];
  readonly originLife = new IntColumn();
  readonly sequence = new NumberColumn();
  /** Index (slot) of the operation that started each instance; -1 while unknown. */
  readonly instanceOp = new IntColumn();
  readonly acceptedAt = new NumberColumn();
  /** The first delivery of each instance: value, member and time. */
  readonly firstValue = new IntColumn();
  /** The first value, unserialized. Nearly every delivery repeats it, and can then skip serialization. */
  readonly #firstData: Data[] = [];
  readonly firstMember = new IntColumn();
  readonly firstAt = new NumberColumn();
  readonly lastAt = new NumberColumn();
  /** Which members have delivered each instance: in their current life, and in any life. */
  readonly delivered: MemberBits;
  readonly everDelivered: MemberBits;
  readonly lives: number[];
  /** Operations that were reported as two different instances: the second report of each, in history order. */
  readonly conflicts: { readonly slot: number; readonly instance: number }[] = [];

  /** Duplicate deliveries within one life, and deliveries whose value differs from the first one. */
  readonly repeated: ConflictingDelivery[] = [];
  readonly differing: ConflictingDelivery[] = [];
  /** By instance: the first delivery of each member that came more than `slowAfterNs` after the broadcast. */
  readonly slow = new Map<number, Deliver[]>();
  slowAfterNs = Infinity;
  deliveries = 0;
  /** Number of deliveries at members other than the origin. Includes ignored members, as the traffic counts do. */
  remoteDeliveries = 0;
  readonly #ignored: ReadonlySet<string>;
  /** For metrics: only the members that stay correct to the end. */
  readonly ofCorrect = { deliveries: 0, duplicates: 0 };
  readonly #faultyLater: readonly string[];
  /** Undefined if propagation is not tracked. */
  readonly propagation: Propagation | undefined;

  /** Deliveries by `ignored` members, such as Byzantine ones, do not count, except in life 1 of `faultyLater`. */
  constructor(
    roster: readonly string[],
    ignored: ReadonlySet<string>,
    ops: Operations,
    propagation?: Propagation,
    faultyLater: readonly string[] = [],
  ) {
    this.#faultyLater = faultyLater;
    this.opMember = new OperationColumn(this.opId, ops.member);
    this.opOutcome = new OperationColumn(this.opId, ops.outcome);
    this.opInvokedAt = new OperationColumn(this.opId, ops.invokedAt);
    this.#ignored = ignored;
    this.propagation = propagation;
    this.roster = roster;
    this.memberIndex = new Map(roster.map((name, i) => [name, i]));
    this.delivered = new MemberBits(roster.length);
    this.everDelivered = new MemberBits(roster.length);
    this.lives = roster.map(() => 0);
  }

  /** Records a boot. A new life starts with nothing delivered. */
  boot(member: number, life: number): void {
    const before = this.lives[member] ?? 0;
    if (before === life) return;
    if (before !== 0) this.delivered.clearMember(member);
    this.lives[member] = life;
  }

  up(memberName: string, life: number): void {
    const member = this.memberIndex.get(memberName);
    if (member !== undefined) this.boot(member, life);
  }

  invoke(line: InvokeLine): void {
    const slot = this.operations++;
    this.#slots.set(line.op, slot);
    this.opId.set(slot, line.op);
    this.opValue.set(slot, this.values.number(canonicalJson(line.value)));
  }

  /** Records a completion. Returns false if the operation belongs to another protocol. */
  complete(line: CompletionLine): boolean {
    const slot = this.#slots.get(line.op);
    if (slot < 0) return false;
    if (line.type !== 'ok') return true;
    const { origin, life, sequence } = fieldsOf(line.value);
    if (typeof origin === 'string' && typeof life === 'number' && typeof sequence === 'number') {
      this.#bind(this.instance(origin, life, sequence), slot, line.time);
    }
    return true;
  }

  accept(line: Accept): void {
    const slot = this.#slots.get(line.operation);
    if (slot >= 0) this.#bind(this.instance(line.member, line.life, line.sequence), slot, line.time);
  }

  #bind(instance: number, slot: number, time: number): void {
    if (this.instanceOp.get(instance) < 0) {
      this.instanceOp.set(instance, slot);
      this.acceptedAt.set(instance, time);
      this.propagation?.begin(instance, this.opId.get(slot));
      this.propagation?.acknowledge(instance, time);
    }
    const boundInstance = this.opInstance.get(slot);
    if (boundInstance < 0) this.opInstance.set(slot, instance);
    if ((boundInstance >= 0 && boundInstance !== instance) || this.instanceOp.get(instance) !== slot)
      this.conflicts.push({ slot, instance });
  }

  /**
   * Matches an instance that no history line attributes to an operation with an indeterminate one: a broadcast of the
   * same value, invoked at the origin before the first delivery. Returns that operation's index, or -1. Each operation
   * is matched at most once. Call this after the last line.
   */
  matchIndeterminate(instance: number): number {
    return this.#matches.getOrInsertComputed(instance, () => this.#takeIndeterminate(instance));
  }

  #takeIndeterminate(instance: number): number {
    if (this.#indeterminate === undefined) {
      this.#indeterminate = new Map();
      for (let slot = 0; slot < this.operations; slot++) {
        const outcome = this.opOutcome.get(slot);
        if (this.opInstance.get(slot) >= 0 || outcome === OK || outcome === FAIL) continue;
        this.#indeterminate
          .getOrInsertComputed(`${this.opMember.get(slot)} ${this.opValue.get(slot)}`, () => [])
          .push(slot);
      }
    }
    const origin = this.memberIndex.get(this.origin[instance] ?? '') ?? -1;
    const slots = this.#indeterminate.get(`${origin} ${this.firstValue.get(instance)}`);
    // The candidates are in order of invocation: if the first is too late, all are.
    const [slot] = slots ?? [];
    if (slot === undefined || this.opInvokedAt.get(slot) > this.firstAt.get(instance)) return -1;
    slots?.shift();
    return slot;
  }

  /** Whether the member has delivered the broadcast in any life. */
  hasDelivered(member: number, origin: string, life: number, sequence: number): boolean {
    const instance = this.#byOrigin.get(origin)?.get(life)?.get(sequence);
    return instance !== undefined && this.everDelivered.has(instance, member);
  }

  instance(origin: string, life: number, sequence: number): number {
    const lives = this.#byOrigin.getOrInsertComputed(origin, () => new Map());
    const numbers = lives.getOrInsertComputed(life, () => new Map());
    const known = numbers.get(sequence);
    if (known !== undefined) return known;
    const instance = this.instances++;
    numbers.set(sequence, instance);
    this.origin.push(origin);
    this.originLife.set(instance, life);
    this.sequence.set(instance, sequence);
    return instance;
  }

  deliver(line: Deliver): void {
    const member = this.memberIndex.get(line.member);
    if (member === undefined) return;
    if (line.origin !== line.member) this.remoteDeliveries++;
    if (this.#ignored.has(line.member) && !(line.life === 1 && this.#faultyLater.includes(line.member))) return;
    this.deliveries++;
    const instance = this.instance(line.origin, line.originLife, line.sequence);
    if (line.life > (this.lives[member] ?? 0)) this.boot(member, line.life);
    const isCurrentLife = line.life === this.lives[member];
    const first = this.firstValue.get(instance);
    const isFirst = first >= 0 && line.value === this.#firstData[instance];
    const value = isFirst ? first : this.values.number(canonicalJson(line.value));
    const isDuplicate = isCurrentLife && !this.delivered.set(instance, member);
    const earliest = earliestTimeOf(line);
    if (this.everDelivered.set(instance, member) && earliest - this.dueFrom(instance) > this.slowAfterNs)
      this.slow.getOrInsertComputed(instance, () => []).push(line);
    this.propagation?.arrive(instance, member, line.time, earliest);
    if (first < 0) {
      this.firstValue.set(instance, value);
      this.#firstData[instance] = line.value;
      this.firstMember.set(instance, member);
      this.firstAt.set(instance, line.time);
    } else if (first === value && line.time < this.firstAt.get(instance)) {
      this.firstMember.set(instance, member);
      this.firstAt.set(instance, line.time);
    }
    const last = this.lastAt.get(instance);
    if (Number.isNaN(last) || line.time > last) this.lastAt.set(instance, line.time);
    if (!this.#ignored.has(line.member)) {
      this.ofCorrect.deliveries++;
      this.ofCorrect.duplicates += Number(isDuplicate);
    }
    if (isDuplicate) this.repeated.push({ instance, line });
    else if (first >= 0 && first !== value) this.differing.push({ instance, line });
  }

  /** When the broadcast was accepted, or else first delivered. NaN before both. */
  dueFrom(instance: number): number {
    return this.instanceOp.get(instance) < 0 ? this.firstAt.get(instance) : this.acceptedAt.get(instance);
  }

  /** Number of successful operations that no line links to an instance. */
  get unmatchedCount(): number {
    let count = 0;
    for (let slot = 0; slot < this.operations; slot++) {
      if (this.opOutcome.get(slot) === OK && this.opInstance.get(slot) < 0) count++;
    }
    return count;
  }

  /** Whether a member delivered the broadcast more than `marginMs` before the client invoked it. */
  wasDeliveredEarly(instance: number, marginMs: number): boolean {
    return this.firstAt.get(instance) + marginMs * 1e6 < this.opInvokedAt.get(this.instanceOp.get(instance));
  }

  /** Describes a conflict, such as `operation 7 is broadcast 3 of n1, and broadcast 4 of n1 as well`. */
  conflictText({ slot, instance }: { readonly slot: number; readonly instance: number }): string {
    const boundInstance = this.opInstance.get(slot);
    const other = this.instanceOp.get(instance);
    const id = this.opId.get(slot);
    if (boundInstance !== instance)
      return `operation ${id} is both ${this.name(boundInstance)} and ${this.name(instance)}`;
    return `${this.name(instance)} identifies both operation ${this.opId.get(other)} and operation ${id}`;
  }

  /** Returns a label such as `broadcast 3 of n1 (life 2)`. */
  name(instance: number): string {
    if (this.origin[instance] === UNKNOWN_ORIGIN) return 'an unknown message';
    const life = this.originLife.get(instance);
    return `broadcast ${this.sequence.get(instance)} of ${this.origin[instance]}${life === 1 ? '' : ` (life ${life})`}`;
  }

  /** Ends the description of a delivery for which there is no operation. */
  neverSentText(instance: number): string {
    return this.origin[instance] === UNKNOWN_ORIGIN ? ', which nobody broadcast' : ', which its origin never broadcast';
  }

  member(index: number): string {
    return this.roster[index] ?? '?';
  }

  /** Returns the given members that have not delivered the instance in their current life. */
  notDeliveredBy(instance: number, members: readonly number[]): number[] {
    return members.filter((member) => !this.delivered.has(instance, member));
  }

  invokeLine(slot: number): Data {
    return {
      type: 'invoke',
      time: this.opInvokedAt.get(slot),
      op: this.opId.get(slot),
      member: this.member(this.opMember.get(slot)),
      f: 'broadcast',
      value: JSON.parse(this.values.text(this.opValue.get(slot))) as Data,
    };
  }

  /** Returns the first delivery of an instance as a history line. */
  firstLine(instance: number): Data | undefined {
    const value = this.firstValue.get(instance);
    if (value < 0) return undefined;
    return {
      type: 'observe',
      kind: 'deliver',
      time: this.firstAt.get(instance),
      member: this.member(this.firstMember.get(instance)),
      origin: this.origin[instance] ?? '?',
      originLife: this.originLife.get(instance),
      sequence: this.sequence.get(instance),
      value: JSON.parse(this.values.text(value)) as Data,
    };
  }
}
