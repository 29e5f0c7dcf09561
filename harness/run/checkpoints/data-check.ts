/** The data of checkpoints: every member must still have the earlier values, and get new ones from every other. */

import { plannedStoredKeys, storedKeyNames } from '../../../domain/model/plans/stored-keys.ts';
import type { Form } from '../../../domain/model/properties/catalogue.ts';
import type { CheckpointFailure } from '../../../domain/model/recorded/checkpoint.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { Coroutine } from '../phases/coroutine.ts';
import { elapsedMs, sleep, waitFor } from '../steps/deadline.ts';
import type { CheckParts } from '../steps/recovery-check.ts';
import { keepReading, readValue } from './value-reader.ts';
import { ValueWriter } from './value-writer.ts';
import { isBroadcast, isMissing, type Lookup, routeOf, type Side, type Written } from './values.ts';
import { describeLost, describeUnreceived } from './wording.ts';

/** Of each kind, through each member. The next checkpoint overwrites one key, and deletes another. */
const VALUES_PER_MEMBER = 4;
/** A larger preload is sampled. The final reads cover all of it. */
const MAX_STORED_KEYS = 500;
/** The longest wait for what nothing is bound to repair: a dropped broadcast, or a key that no member has. */
export const UNREPAIRED_MS = 10_000;
const POLL_MS = 100;
const RESEND_MS = 500;

export interface DataResult {
  readonly lookups: readonly Lookup[];
  readonly failures: readonly CheckpointFailure[];
}

/** Returns how long to wait for the end of a failure of this form. */
type WaitMsOf = (form: Form) => number;

const lostForm = (lookup: Lookup): Form => (isBroadcast(lookup) ? 'lost-broadcasts' : 'lost-writes');
const unreceivedForm = (lookup: Lookup): Form => (isBroadcast(lookup) ? 'undelivered' : 'unreplicated');

export class DataCheck {
  readonly #parts: CheckParts;
  readonly #writer: ValueWriter;
  /** Each earlier value, with the members that have lacked it. A loss counts only at the checkpoint that finds it. */
  readonly #earlier = new Map<Written, Set<string>>();
  /** The routes that have carried a value. */
  readonly #working = new Set<string>();
  /** By member, while new values spread. */
  #delivered: Map<string, Set<Data>> | undefined;
  #isFirst = true;

  constructor(parts: CheckParts) {
    this.#parts = parts;
    this.#writer = new ValueWriter(parts);
  }

  delivered(member: string, value: Data): void {
    if (this.#delivered !== undefined) this.#delivered.getOrInsertComputed(member, () => new Set<Data>()).add(value);
  }

  *readEarlier(members: readonly Side[], waitMsOf: WaitMsOf): Coroutine<DataResult> {
    const { run } = this.#parts;
    if (this.#isFirst) yield* this.#adoptStoredKeys(members);
    this.#isFirst = false;
    const lookups = [...this.#earlier].flatMap(([written, lacking]) =>
      lookupsOf(written, members).filter(({ reader }) => !lacking.has(reader.name)),
    );
    let progressAt = run.now();
    const stop = keepReading(this.#parts, lookups, () => (progressAt = run.now()));
    for (let isWaiting = lookups.length > 0; isWaiting;) {
      yield* sleep(run, POLL_MS);
      const held = new Set(lookups.flatMap((one) => (one.isFound && !isBroadcast(one) ? one.written : [])));
      const limitOf = (one: Lookup) =>
        Math.min(waitMsOf(lostForm(one)), held.has(one.written) ? Infinity : UNREPAIRED_MS);
      const waitedMs = elapsedMs(run, progressAt);
      isWaiting = lookups.some((one) => isMissing(one) && waitedMs < limitOf(one));
    }
    stop();
    this.#remember(lookups);
    return { lookups, failures: failuresOf(lookups, lostForm, describeLost) };
  }

  /** `isSplit`: for `boundMs`, nothing took a route that used to work. */
  *exchange(
    members: readonly Side[],
    waitMsOf: WaitMsOf,
    boundMs: number,
  ): Coroutine<DataResult & { isSplit: boolean }> {
    const { run } = this.#parts;
    const [writer, delivered] = [this.#writer, new Map<string, Set<Data>>()];
    const lookups: Lookup[] = [];
    const expect = (written: Written): void => void lookups.push(...lookupsOf(written, members));
    this.#delivered = delivered;
    this.#changeKeys(members, expect);
    for (const kind of writer.kinds)
      for (const member of members) writer.write(kind, member, VALUES_PER_MEMBER, expect);
    yield* this.#awaitWrites();
    const since = run.now();
    let [progressAt, sentAt] = [since, since];
    const stored = lookups.filter((one) => !isBroadcast(one));
    const stop = keepReading(this.#parts, stored, () => (progressAt = run.now()));
    const limitOf = (one: Lookup) =>
      Math.min(waitMsOf(unreceivedForm(one)), isBroadcast(one) ? UNREPAIRED_MS : Infinity);
    let silent: Lookup[];
    for (;;) {
      yield* sleep(run, POLL_MS);
      for (const one of lookups.filter(isBroadcast))
        one.isFound = delivered.get(one.reader.name)?.has(one.written.value) === true;
      silent = this.#onSilentRoutes(lookups);
      const [leftMs, waitedMs] = [boundMs - elapsedMs(run, since), elapsedMs(run, progressAt)];
      const isPending = lookups.some((one) => isMissing(one) && waitedMs < limitOf(one));
      if (!isPending && writer.open === 0 && (silent.length === 0 || leftMs <= 0)) break;
      // A link may come up after the views agree, and a best-effort broadcast is not sent again.
      if (elapsedMs(run, sentAt) < RESEND_MS || leftMs < boundMs / 2) continue;
      sentAt = run.now();
      for (const kind of writer.kinds.filter(({ f }) => f === 'broadcast'))
        for (const member of members.filter((side) =>
          silent.some((one) => isBroadcast(one) && one.written.writer === side),
        ))
          writer.write(kind, member, 1, expect);
    }
    stop();
    this.#delivered = undefined;
    for (const one of lookups) if (one.isFound) this.#working.add(routeOf(one));
    this.#remember(lookups.filter(({ written }) => this.#canReadLater(written)));
    const failures = [...failuresOf(lookups, unreceivedForm, describeUnreceived), ...this.#refusals(lookups, members)];
    return { lookups, failures, isSplit: silent.length > 0 };
  }

  *#awaitWrites(): Coroutine {
    yield* waitFor(this.#parts.run, Infinity, () => (this.#writer.open > 0 ? 'writes were open' : undefined));
  }

  /** A member that never had a key also returns null, so a delete shows nothing about a route. */
  #onSilentRoutes(lookups: readonly Lookup[]): Lookup[] {
    const written = lookups.filter((one) => one.written.value !== null);
    return [...Map.groupBy(written, routeOf)].flatMap(([route, own]) =>
      this.#working.has(route) && own.every(isMissing) ? own : [],
    );
  }

  #refusals(lookups: readonly Lookup[], members: readonly Side[]): CheckpointFailure[] {
    return this.#writer.kinds
      .filter(({ channel, f }) => !lookups.some(({ written }) => written.channel === channel && written.f === f))
      .filter(({ f }) => f !== 'broadcast' || members.length > 1)
      .map(({ f }) => ({ form: 'refused', text: `no member acknowledged any ${f}`, fraction: 1 }));
  }

  /** Versions may disagree on which of two writes is later, or on tombstones. So members change each other's keys. */
  #changeKeys(members: readonly Side[], onAcknowledged: (written: Written) => void): void {
    const hasDeletes = this.#parts.run.plan.operations.some(({ f }) => f === 'delete');
    const intact = [...this.#earlier].flatMap(([written, lacking]) =>
      written.f === 'write' && written.value !== null && lacking.size === 0 ? written : [],
    );
    for (const [index, member] of members.entries()) {
      const theirs = intact.filter(({ writer }) => writer?.name === members.at(index - 1)?.name);
      for (const [order, written] of theirs.slice(hasDeletes ? -2 : -1).entries()) {
        this.#earlier.delete(written);
        this.#writer.change(written, order === 0 ? 'write' : 'delete', member, onAcknowledged);
      }
    }
  }

  /** The load overwrites the key of a member's name, and a protocol does not list what it has delivered. */
  #canReadLater({ f, key, writer }: Written): boolean {
    if (f !== 'broadcast') return key !== writer?.name;
    return this.#parts.run.quiescence.context.channels.some(({ isSystem }) => isSystem);
  }

  #remember(lookups: readonly Lookup[]): void {
    for (const { written, reader, isFound } of lookups) {
      const lacking = this.#earlier.getOrInsertComputed(written, () => new Set<string>());
      if (!isFound) lacking.add(reader.name);
    }
  }

  /** Takes the write-once and preloaded keys that the first member has now. */
  *#adoptStoredKeys([first]: readonly Side[]): Coroutine {
    const { channel } = this.#writer.kinds.find(({ f }) => f === 'write') ?? {};
    if (first === undefined || channel === undefined) return;
    const keys = storedKeyNames(plannedStoredKeys(this.#parts.run.plan));
    for (const key of keys.filter((_, index) => index % Math.ceil(keys.length / MAX_STORED_KEYS) === 0)) {
      const stored = { channel, f: 'write', key, value: null } as const;
      let value: Data | undefined;
      yield (resume) =>
        readValue(this.#parts, first.name, stored, (found) => {
          value = found;
          resume();
        });
      if (value === undefined) return;
      if (value !== null) this.#earlier.set({ ...stored, value }, new Set());
    }
  }
}

/** Many systems do not deliver a broadcast to its sender. */
const lookupsOf = (written: Written, members: readonly Side[]): Lookup[] =>
  members
    .filter(({ name }) => written.f !== 'broadcast' || name !== written.writer?.name)
    .map((reader) => ({ written, reader, isFound: false }));

function failuresOf(
  lookups: readonly Lookup[],
  formOf: (lookup: Lookup) => Form,
  describe: typeof describeLost,
): CheckpointFailure[] {
  return [...Map.groupBy(lookups, formOf)].flatMap(([form, all]) => {
    // A deleted key counts only if it is back. Otherwise a member that has lost everything would seem to have some.
    const own = all.filter((one) => isMissing(one) || one.written.value !== null);
    const fraction = own.filter(isMissing).length / own.length;
    return fraction > 0 ? { form, fraction, text: describe(own, own.some(isBroadcast) ? 'broadcast' : 'write') } : [];
  });
}
