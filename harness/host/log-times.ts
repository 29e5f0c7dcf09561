/**
 * Writes and reads `members/times.jsonl`, which says when each line of the members' logs arrived, whatever its format.
 * It is not in the history, which must not depend on whether a run is stored.
 */
import { appendFileSync, closeSync, lstatSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs';
import { join } from 'node:path';
import type { TimedLine, TimedLog, TimedLogs } from '../../domain/model/recorded/timed-logs.ts';
import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { attempt } from '../../util/attempt.ts';

const FILE = 'times.jsonl';
/** A line that begins in a range is read this far beyond it. */
const MAX_OVERHANG_BYTES = 4096;

/** The size of a stored log at a time of the run. */
export type LogMark = readonly [ms: number, bytes: number];

type TimesLine = { readonly startedAt: string } | { readonly log: string; readonly marks: readonly LogMark[] };

/** `logs` is the directory of the logs. */
export function appendLogTimes(logs: string, lines: readonly TimesLine[]): void {
  appendFileSync(join(logs, FILE), lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
}

/** Skips what is damaged. A downloaded run may have links to the user's files, so only plain files are logs. */
export function readTimedLogs(runDirectory: string): TimedLogs {
  const directory = join(runDirectory, 'members');
  const marks = new Map<unknown, LogMark[]>();
  let startedAt: string | undefined;
  for (const text of attempt(() => readFileSync(join(directory, FILE), 'utf8').split('\n')) ?? []) {
    const line = Object(attempt(() => JSON.parse(text)));
    if (typeof line.startedAt === 'string') startedAt = line.startedAt;
    const known = marks.get(line.log) ?? [];
    marks.set(line.log, known);
    for (const mark of Array.isArray(line.marks) ? line.marks : []) if (follows(mark, known.at(-1))) known.push(mark);
  }
  const logs = (attempt(() => readdirSync(directory)) ?? []).flatMap((name) => {
    const stats = name.endsWith('.log') ? attempt(() => lstatSync(join(directory, name))) : undefined;
    return stats?.isFile() ? timedLog(runDirectory, name, stats.size, marks.get(name) ?? []) : [];
  });
  return { logs: logs.sort((a, b) => a.member.localeCompare(b.member, 'en', { numeric: true })), startedAt };
}

const follows = (mark: LogMark, [ms, bytes]: LogMark = [-Infinity, 0]): boolean =>
  Number.isFinite(mark?.[0]) && Number.isSafeInteger(mark[1]) && mark[0] >= ms && mark[1] > bytes;

function timedLog(runDirectory: string, name: string, bytes: number, marks: readonly LogMark[]): TimedLog {
  const path = `members/${name}`;
  const markAt = (index: number): LogMark => marks[Math.min(index, marks.length - 1)] ?? [0, 0];
  const timeOf = (end: number): number => markAt(countBefore(marks.length, (index) => markAt(index)[1] < end))[0];
  return {
    member: name.slice(0, -'.log'.length),
    path,
    bytes,
    isTimed: marks.length > 0,
    offsetAt: (ms) => Math.min(bytes, markAt(countBefore(marks.length, (index) => markAt(index)[0] <= ms) - 1)[1]),
    lines(from, until) {
      // The byte before the range shows whether a line begins with it.
      const [first, last] = [Math.max(0, from - 1), Math.min(bytes, until)];
      if (marks.length === 0 || last <= first) return [];
      const read = readRange(join(runDirectory, path), first, Math.min(bytes, last + MAX_OVERHANG_BYTES));
      const endOfLine = (index: number): number => read.indexOf('\n', index) + 1 || read.length;
      const lines: TimedLine[] = [];
      for (let index = from > 0 ? endOfLine(0) : 0; index < Math.min(read.length, last - first);) {
        const [start, end] = [first + index, first + endOfLine(index)];
        lines.push({ ms: timeOf(end), text: read.toString('utf8', index, end - first).trimEnd(), start, end });
        index = end - first;
      }
      return lines;
    },
  };
}

function readRange(path: string, from: number, until: number): Buffer {
  const [file, buffer] = [openSync(path, 'r'), Buffer.allocUnsafe(until - from)];
  try {
    return buffer.subarray(0, readSync(file, buffer, 0, buffer.length, from));
  } finally {
    closeSync(file);
  }
}
