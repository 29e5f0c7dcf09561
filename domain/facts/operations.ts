/**
 * Client operations: kind, member, times, active faults and outcome of each. They are stored in columns indexed by
 * operation id, so that each of a million takes only tens of bytes.
 */
import type { Data } from '../../impl/protocol.ts';
import type { CompletionLine, InvokeLine } from '../model/history.ts';
import { isMutation } from '../model/workload.ts';
import { IntColumn, NumberColumn, PairInterner, StringInterner } from './columns.ts';
import { type NamedSteps, partsWhileMixed } from './named-steps.ts';

export const OPEN = -1;
export const OK = 0;
export const FAIL = 1;
export const INFO = 2;
const OUTCOMES = { ok: OK, fail: FAIL, info: INFO } as const;

/** Upper bound on the distinct sets of active faults in one run. */
const MAX_FAULT_SETS = 2 ** 20;
/** Maximum number of distinct error messages to keep. */
const MAX_ERRORS = 40;

/** Counts operations of one workload and name (`f`). */
export interface OperationKind {
  readonly workload: string;
  readonly f: string;
  invoked: number;
  ok: number;
  fail: number;
  info: number;
}

export class Operations {
  /** One more than the highest id. */
  size = 0;
  readonly kinds: OperationKind[] = [];
  /** Number of operations other than reads, by protocol. */
  readonly changes = new Map<string, number>();
  /** When the last mutating operation was invoked, in ns, by protocol. */
  readonly lastChangeAt = new Map<string, number>();
  /** How often each error ended an operation. */
  readonly errors = new Map<string, number>();
  readonly #errorTexts = new StringInterner();
  readonly #error = new IntColumn();
  readonly #noOps = new Set<number>();
  readonly #keys = new PairInterner();
  /** The interned key that each operation reads or writes. */
  readonly key = new IntColumn();
  readonly #kindNames = new PairInterner();
  readonly #faults: readonly (readonly string[])[];
  readonly #members: ReadonlyMap<string, number>;
  readonly #names: readonly string[];
  /** Index into `kinds`; -1 for an unused id. */
  readonly kind = new IntColumn();
  /** Index into the plan's members. */
  readonly member = new IntColumn();
  /** Index into the plan's protocols. */
  readonly channel = new IntColumn();
  readonly outcome = new IntColumn();
  /** The planned time, in ns. */
  readonly plannedAt = new NumberColumn();
  /** When the request was sent. Every latency is measured from here. */
  readonly invokedAt = new NumberColumn();
  readonly endedAt = new NumberColumn();
  /** The faults that were active at invocation, as an index into `FaultSets`. */
  readonly #faultSet = new IntColumn();

  /** Names the phase of the run at a time, for metrics by phase. Set it before the first line. */
  phaseAt: ((time: number) => string | undefined) | undefined;
  readonly #phaseScopes = new Map<readonly string[], Map<string, readonly string[]>>();
  readonly #stepScopes = new Map<readonly string[], Map<string, readonly string[]>>();
  readonly #scopes = new Map<number, readonly string[]>();
  readonly #channels: readonly string[];
  readonly #steps: NamedSteps | undefined;

  constructor(members: readonly string[], channels: readonly string[], faults: FaultSets, steps?: NamedSteps) {
    this.#steps = steps;
    this.#channels = channels;
    this.#names = members;
    this.#members = new Map(members.map((name, i) => [name, i]));
    this.#faults = faults.sets;
  }

  invoke(line: InvokeLine, faultSet: number): void {
    const { op } = line;
    this.size = Math.max(this.size, op + 1);
    const kind = this.#kindNames.number(line.workload, line.f);
    this.kinds[kind] ??= { workload: line.workload, f: line.f, invoked: 0, ok: 0, fail: 0, info: 0 };
    this.kinds[kind].invoked++;
    if (line.f !== 'read' && line.f !== 'members')
      this.changes.set(line.channel, (this.changes.get(line.channel) ?? 0) + 1);
    this.kind.set(op, kind);
    if (isMutation(line.f)) this.lastChangeAt.set(line.channel, line.time);
    this.member.set(op, this.#members.get(line.member) ?? -1);
    this.channel.set(op, this.#channels.indexOf(line.channel));
    this.key.set(op, this.#keys.number(line.channel, keyOf(line.value)));
    this.plannedAt.set(op, line.planned);
    this.invokedAt.set(op, line.time);
    this.#faultSet.set(op, faultSet);
  }

  /** Records how an operation ended. Does nothing if it was never invoked or has already ended. */
  complete({ op, type, time, error, value }: CompletionLine): void {
    const counts = this.kinds[this.kind.get(op)];
    if (counts === undefined || this.outcome.get(op) !== OPEN) return;
    counts[type]++;
    this.outcome.set(op, OUTCOMES[type]);
    this.endedAt.set(op, time);
    if (type !== 'ok') {
      const text = `${type}: ${error ?? 'no reason given'}`;
      const key = this.errors.has(text) || this.errors.size < MAX_ERRORS ? text : 'other errors';
      this.errors.set(key, (this.errors.get(key) ?? 0) + 1);
      this.#error.set(op, this.#errorTexts.number(key));
      // The adapters' contract prescribes this answer for a store without deletes.
      const isUnsupported = counts.f === 'delete' && error === 'unsupported';
      if (type === 'fail' && (isNoOp(value) || isUnsupported)) this.#noOps.add(op);
    }
  }

  /** Returns the operation's error message, without the `fail: ` or `info: ` prefix. */
  errorOf(op: number): string {
    return this.#errorTexts.text(this.#error.get(op)).replace(/^(fail|info): /, '');
  }

  /** Returns the names of a protocol's keys, by their numbers in `key`. */
  keysOf(channel: string): ReadonlyMap<number, string> {
    return this.#keys.secondsOf(channel);
  }

  /** Whether the operation failed only because it was a no-op, which has no client impact. */
  wasNoOp(op: number): boolean {
    return this.#noOps.has(op);
  }

  /** Whether the operation changes nothing, such as a read or a membership query. */
  isRead(op: number): boolean {
    return !isMutation(this.kinds[this.kind.get(op)]?.f ?? 'read');
  }

  /** Returns the member that the operation was sent to. */
  memberOf(op: number): string {
    return this.#names[this.member.get(op)] ?? '?';
  }

  workload(op: number): string {
    return this.kinds[this.kind.get(op)]?.workload ?? '?';
  }

  /**
   * Returns the operation's metric scopes: protocol (unless `channel` is -1), workload, active faults and earlier
   * steps. Equal lists are the same object. An operation that was sent in a phase also has `PHASE` and `PHASE/SCOPE`.
   */
  scopes(op: number, channel: number): readonly string[] {
    return this.withPhase(this.#ownScopes(op, channel), this.invokedAt.get(op));
  }

  /** Adds the scopes that depend only on the time. */
  withPhase(given: readonly string[], time: number): readonly string[] {
    const own = this.#steps?.isEmpty === false ? this.#withSteps(given, this.#steps.scopesOf(time, time)) : given;
    const phase = this.phaseAt?.(time);
    if (phase === undefined) return own;
    const byPhase = this.#phaseScopes.getOrInsertComputed(own, () => new Map());
    return byPhase.getOrInsertComputed(phase, () => [...own, phase, ...own.map((scope) => `${phase}/${scope}`)]);
  }

  #withSteps(own: readonly string[], steps: readonly string[]): readonly string[] {
    const bySteps = this.#stepScopes.getOrInsertComputed(own, () => new Map());
    return bySteps.getOrInsertComputed(steps.join(), () => [...own, ...steps, ...partsWhileMixed(own, steps)]);
  }

  #ownScopes(op: number, channel: number): readonly string[] {
    const cacheKey =
      (this.kind.get(op) * (this.#channels.length + 1) + channel + 1) * MAX_FAULT_SETS + this.#faultSet.get(op);
    const known = this.#scopes.get(cacheKey);
    if (known !== undefined) return known;
    const faults = this.faultsDuring(op).map((fault) => `during:${fault}`);
    const scopes = [...(channel < 0 ? [] : [this.#channels[channel] ?? '?']), this.workload(op), ...faults];
    this.#scopes.set(cacheKey, scopes);
    return scopes;
  }

  /** Returns the kinds of fault that were active when the operation was invoked. */
  faultsDuring(op: number): readonly string[] {
    return this.#faults[this.#faultSet.get(op)] ?? [];
  }
}

function keyOf(value: Data): string {
  const key = typeof value === 'object' && value !== null && 'key' in value ? value.key : undefined;
  return typeof key === 'string' ? key : '';
}

function isNoOp(value: Data | undefined): boolean {
  return typeof value === 'object' && value !== null && 'nothingToDo' in value && value.nothingToDo === true;
}

/** Interns the sets of fault kinds that are active together. There are only a few, even with many operations. */
export class FaultSets {
  readonly sets: (readonly string[])[] = [[]];
  readonly #numbers = new StringInterner();
  /** Index of the set that is active now. */
  now = 0;
  readonly #active = new Map<string, string>();

  constructor() {
    this.#numbers.number('');
  }

  change(fault: string, kind: string, event: 'start' | 'end'): void {
    if (event === 'start') this.#active.set(fault, kind);
    else this.#active.delete(fault);
    const kinds = [...new Set(this.#active.values())].sort();
    this.now = this.#numbers.number(kinds.join(' '));
    this.sets[this.now] = kinds;
  }
}
