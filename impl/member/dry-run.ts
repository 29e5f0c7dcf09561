/**
 * Answers availability probes by a dry run: the protocol handles them on a copy of its state, and its messages, records
 * and observations are discarded. A probe therefore cannot change a run. It also cannot reach other members, so it is
 * inconclusive where they are needed.
 */
import type { AnyProtocol, Context, Data, Outcome, Probe } from '../protocol.ts';

export const PROBE_VALUE = 'probe';

export interface ProbeAnswer {
  readonly id: number;
  readonly outcome: Outcome;
  /** How long the protocol's timers delayed the answer. */
  readonly afterMs: number;
}

/** The outcome of a probe that shows neither availability nor its lack. */
export const INCONCLUSIVE: Outcome = { type: 'fail', error: 'inconclusive', nothingToDo: true };
/** Bounds the cost of timers that keep setting new ones. */
const MAX_TIMERS_PER_PROBE = 200;

/** Returns the argument of a probe's operation, as in the `register` workload. */
export function probeArgument(f: Probe['f'], key: string): Data {
  return f === 'write' ? { key, value: PROBE_VALUE } : { key };
}

/** Returns one answer for each probe. `context` must have its own random streams, and is not used for effects. */
export function dryRun(
  protocol: AnyProtocol,
  original: unknown,
  context: Context<unknown>,
  probes: readonly Probe[],
): ProbeAnswer[] {
  const answers = new Map<number, ProbeAnswer>();
  const unanswered = new Set(probes.map(({ id }) => id));
  const timers: { readonly atMs: number; readonly timer: Data }[] = [];
  let elapsedMs = 0;
  let hasSent = false;
  /**
   * Whether an answer that a timer causes may be due to the discarded messages, such as a timeout while waiting for a
   * quorum.
   */
  let isCutOff = false;
  const discard = (): void => undefined;
  const send = (): void => {
    hasSent = true;
  };
  const isolated: Context<unknown> = {
    ...context,
    now: () => context.now() + elapsedMs,
    monotonic: () => context.monotonic() + elapsedMs,
    send,
    stream: send,
    setTimer: (delayMs, timer) => void timers.push({ atMs: elapsedMs + Math.max(0, delayMs), timer }),
    persist: discard,
    emit: discard,
    announce: discard,
    reach: discard,
    lookUpSeeds: () => 'pending',
    reply(id, outcome) {
      if (unanswered.delete(id)) answers.set(id, { id, outcome, afterMs: elapsedMs });
    },
  };
  try {
    const state = copyState(original);
    for (const { id, f, key } of probes) {
      hasSent = false;
      protocol.handle(state, { type: 'operation', id, f, value: probeArgument(f, `k${key}`) }, isolated);
      isCutOff ||= hasSent && unanswered.has(id);
    }
    for (let left = MAX_TIMERS_PER_PROBE * probes.length; left > 0 && unanswered.size > 0 && !isCutOff; left--) {
      const next = timers.sort((a, b) => a.atMs - b.atMs).shift();
      if (next === undefined) break;
      const waiting = unanswered.size;
      [elapsedMs, hasSent] = [next.atMs, false];
      protocol.handle(state, { type: 'timer', timer: next.timer }, isolated);
      isCutOff = hasSent && unanswered.size === waiting;
    }
  } catch {
    // The state cannot be copied, or the protocol cannot work on the copy.
    answers.clear();
  }
  return probes.map(({ id }) => answers.get(id) ?? { id, outcome: INCONCLUSIVE, afterMs: 0 });
}

// Deep copy of a protocol's state. Unlike `structuredClone`, it keeps prototypes, so that the copy still has its
// methods.

/** Bounds the cost of one copy. */
const MAX_OBJECTS = 10_000;

/** Throws if the state is too large or holds a function, whose closure could reach the original. */
function copyState<State>(state: State): State {
  const copies = new Map<object, unknown>();
  const remember = <T>(original: object, empty: T): T => {
    if (copies.size >= MAX_OBJECTS) throw new RangeError('the state is too large to copy');
    copies.set(original, empty);
    return empty;
  };
  const copy = (value: unknown): unknown => {
    if (typeof value === 'function') throw new TypeError('a function cannot be copied');
    if (typeof value !== 'object' || value === null) return value;
    const known = copies.get(value);
    if (known !== undefined) return known;
    if (ArrayBuffer.isView(value)) return remember(value, structuredClone(value));
    const prototype = Object.getPrototypeOf(value);
    if (prototype === Array.prototype) {
      const items = remember<unknown[]>(value, []);
      for (const item of value as unknown[]) items.push(copy(item));
      return items;
    }
    if (prototype === Map.prototype) {
      const entries = remember(value, new Map());
      for (const [key, item] of value as Map<unknown, unknown>) entries.set(copy(key), copy(item));
      return entries;
    }
    if (prototype === Set.prototype) {
      const items = remember(value, new Set());
      for (const item of value as Set<unknown>) items.add(copy(item));
      return items;
    }
    // Private fields and internal slots are not copied, so using them throws.
    const fields = remember(value, prototype === Object.prototype ? {} : Object.create(prototype));
    for (const key of Object.keys(value)) fields[key] = copy((value as Record<string, unknown>)[key]);
    return fields;
  };
  return copy(state) as State;
}
