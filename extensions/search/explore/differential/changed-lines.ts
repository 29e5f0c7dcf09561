/** Which of the changed lines a search has run. */
import type { CodeChange } from '../../../go/services/change/code-change.ts';

export interface ChangedLines {
  /** Lines with code. A deletion, and each deleted branch, counts as the line after it. */
  readonly total: number;
  readonly ran: number;
  /** By import path and file name. */
  readonly neverRan: Readonly<Record<string, readonly number[]>>;
  /** The builds differ at most in comments, layout, tests and the places of functions. */
  readonly isUnchanged: boolean;
  /** Inputs without coverage counters differ too. Their lines are not counted. */
  readonly hasOtherChanges: boolean;
  readonly otherChanges: readonly string[];
}

/** `reached` has the changed blocks that ran. */
export function changedLinesOf(
  { lines, guards, words, uncovered = [] }: CodeChange,
  reached: ReadonlySet<number>,
): ChangedLines {
  const missed = lines.filter((line) => line.blocks.every((block) => !reached.has(block)));
  const neverRan = new Map<string, number[]>();
  for (const { file, line } of missed)
    if (neverRan.get(file)?.at(-1) !== line) neverRan.getOrInsertComputed(file, () => []).push(line);
  return {
    total: lines.length,
    ran: lines.length - missed.length,
    neverRan: Object.fromEntries(neverRan),
    isUnchanged: lines.length === 0 && guards?.length === 0,
    hasOtherChanges: words === undefined,
    otherChanges: uncovered,
  };
}

const [MAX_FILES, MAX_RANGES] = [20, 12];

/** Returns a text such as `example.org/list/state.go: 12, 40-43` for each file. */
export function neverRanTexts({ neverRan }: ChangedLines): string[] {
  const texts = Object.entries(neverRan).map(([file, lines]) => {
    const starts = lines.filter((line, at) => lines[at - 1] !== line - 1);
    const ends = lines.filter((line, at) => lines[at + 1] !== line + 1);
    const ranges = starts.map((start, at) => (start === ends[at] ? `${start}` : `${start}-${ends[at]}`));
    return `${file}: ${[...ranges.slice(0, MAX_RANGES), ...(ranges.length > MAX_RANGES ? ['...'] : [])].join(', ')}`;
  });
  const hidden = texts.length - MAX_FILES;
  return hidden > 0 ? [...texts.slice(0, MAX_FILES), `and ${hidden} more; differential.json has all`] : texts;
}
