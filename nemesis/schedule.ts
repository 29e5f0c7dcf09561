/** Combinators that give faults their times, like Jepsen's generators. The flags and `steps` are written in them. */
import type { FaultBase } from '../harness/model/fault.ts';
import type { TimeWindow } from '../harness/model/nemesis.ts';

export type Gate = Pick<FaultBase, 'after' | 'gate' | 'minReadyMs'>;

/** The earliest time of what comes next, and what else the next fault waits for. */
export interface Cursor {
  readonly atMs: number;
  readonly gate?: Gate;
}

/** Adds what it plans to `planned`, and returns the cursor after that. */
export type Schedule<Item> = (cursor: Cursor, planned: Item[]) => Cursor;

/** One fault, or several with the same window. */
export const lasting =
  <Item>(forMs: number, make: (times: TimeWindow & Gate) => Item | Item[]): Schedule<Item> =>
  ({ atMs, gate }, planned) => {
    const made = make({ atMs, untilMs: atMs + forMs, ...gate });
    planned.push(...(Array.isArray(made) ? made : [made]));
    return { atMs: atMs + forMs };
  };

export const sleep =
  <Item>(forMs: number): Schedule<Item> =>
  (cursor) => ({ ...cursor, atMs: cursor.atMs + forMs });

export const notBefore =
  <Item>(atMs: number): Schedule<Item> =>
  (cursor) => ({ ...cursor, atMs: Math.max(cursor.atMs, atMs) });

/** The next fault waits for the members of an earlier one. `gateOf` gets the index of the last one. */
export const untilReady =
  <Item>(gateOf: (last: number) => Gate): Schedule<Item> =>
  ({ atMs }, planned) => ({ atMs, gate: gateOf(planned.length - 1) });

export const sequence =
  <Item>(parts: readonly Schedule<Item>[]): Schedule<Item> =>
  (cursor, planned) =>
    parts.reduce((at, part) => part(at, planned), cursor);

/** Starts all parts at once, and lasts as long as the longest. */
export const together =
  <Item>(parts: readonly Schedule<Item>[]): Schedule<Item> =>
  (cursor, planned) => ({ atMs: parts.reduce((end, part) => Math.max(end, part(cursor, planned).atMs), cursor.atMs) });

export const repeat = <Item>(count: number, partOf: (index: number) => Schedule<Item>): Schedule<Item> =>
  sequence(Array.from({ length: count }, (_, index) => partOf(index)));

/** Starts the parts this far apart, however long they last. */
export const every = <Item>(periodMs: number, parts: readonly Schedule<Item>[]): Schedule<Item> =>
  together(parts.map((part, index) => sequence([sleep(index * periodMs), part])));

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
