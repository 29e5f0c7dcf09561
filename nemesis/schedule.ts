/** Combinators that give faults their times, like Jepsen's generators. The flags and `steps` are written in them. */
import type { FaultBase } from './contract/fault.ts';
import type { TimeWindow } from './contract/nemesis.ts';

type Precondition = Pick<FaultBase, 'after' | 'gate' | 'minReadyMs'>;

/** The earliest time of what comes next, and what else the next fault waits for. */
interface Cursor {
  readonly atMs: number;
  readonly precondition?: Precondition;
  /** The index of what its sequence planned last. */
  readonly last?: number;
}

/** Adds what it plans to `planned`, and returns the cursor after that. */
export type Schedule<Item> = (cursor: Cursor, planned: Item[]) => Cursor;

/** One fault or step. */
export const lasting =
  <Item>(forMs: number, make: (times: TimeWindow & Precondition) => NoInfer<Item>): Schedule<Item> =>
  ({ atMs, precondition }, planned) => {
    planned.push(make({ atMs, untilMs: atMs + forMs, ...precondition }));
    return { atMs: atMs + forMs, last: planned.length - 1 };
  };

export const sleep =
  <Item>(forMs: number): Schedule<Item> =>
  (cursor) => ({ ...cursor, atMs: cursor.atMs + forMs });

export const notBefore =
  <Item>(atMs: number): Schedule<Item> =>
  (cursor) => ({ ...cursor, atMs: Math.max(cursor.atMs, atMs) });

/** The next fault waits for the members of the one before it in its sequence, if there is one. */
export const untilReady =
  <Item>(idOf: (index: number) => string, options?: Omit<Precondition, 'after'>): Schedule<Item> =>
  (cursor) =>
    cursor.last === undefined ? cursor : { ...cursor, precondition: { after: idOf(cursor.last), ...options } };

export const sequence =
  <Item>(parts: readonly Schedule<Item>[]): Schedule<Item> =>
  (cursor, planned) =>
    parts.reduce((at, part) => part(at, planned), cursor);

/** Starts all parts at once, and lasts as long as the longest. */
export const together =
  <Item>(parts: readonly Schedule<Item>[]): Schedule<Item> =>
  (cursor, planned) => ({ atMs: parts.reduce((end, part) => Math.max(end, part(cursor, planned).atMs), cursor.atMs) });

export const repeat = <Item>(count: number, partOf: (index: number) => Schedule<Item>): Schedule<Item> =>
  sequence(Array.from({ length: count }, (_, index) => (cursor, planned) => partOf(index)(cursor, planned)));

/** Puts `gap` between the parts. */
export const separated = <Item>(gap: Schedule<Item>, parts: readonly Schedule<Item>[]): Schedule<Item> =>
  sequence(parts.flatMap((part, index) => (index === 0 ? [part] : [gap, part])));

/** Runs a schedule from the start of each window. */
export const inWindows = <Item>(
  windows: readonly TimeWindow[],
  partOf: (window: TimeWindow, index: number) => Schedule<Item>,
): Schedule<Item> =>
  together(windows.map((window, index) => sequence([notBefore(window.atMs), partOf(window, index)])));

export function compile<Item>(schedule: Schedule<Item>, atMs = 0): Item[] {
  const planned: Item[] = [];
  schedule({ atMs }, planned);
  return planned;
}
