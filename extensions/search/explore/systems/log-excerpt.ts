/** Extracts the lines that members logged within a time window of a run. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { targetsOf } from '../../../../harness/model/fault.ts';
import type { Plan } from '../../../../harness/model/plan.ts';
import { kindOf } from '../../../../nemesis/registry.ts';

/** Timestamp formats in logs: Redis, Go's log package, and ISO 8601. */
const TIMESTAMP_PATTERNS = [
  /\b\d{1,2} [A-Z][a-z]{2} \d{4} \d{2}:\d{2}:\d{2}(?:\.\d+)?/,
  /\b\d{4}[-/]\d{2}[-/]\d{2}[T ]\d{2}:\d{2}:\d{2}(?:[.,]\d+)?(?:Z|[+-]\d{2}:?\d{2})?/,
];
const MAX_LINES = 15;

export interface LogWindow {
  /** The run's start, in ms since the Unix epoch. */
  readonly zeroMs: number;
  /** ms since the run's start. */
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Returns each member's log lines within the window. A line without a timestamp belongs to the preceding line. */
export function logsAround(runDir: string, plan: Plan, window: LogWindow): ReadonlyMap<string, readonly string[]> {
  const dir = join(runDir, 'members');
  const logs = existsSync(dir) ? readdirSync(dir).filter((name) => name.endsWith('.log')) : [];
  const found = new Map<string, readonly string[]>();
  for (const log of logs.sort()) {
    const member = log.slice(0, -'.log'.length);
    const lines = linesWithin(readFileSync(join(dir, log), 'utf8'), member, plan, window);
    if (lines.length > 0) found.set(member, lines);
  }
  return found;
}

/** Returns the lines of one log within the window, truncated to `MAX_LINES`. Exported for tests. */
export function linesWithin(text: string, member: string, plan: Plan, window: LogWindow): string[] {
  const { zeroMs, fromMs, untilMs } = window;
  let isWithin = false;
  const lines = text.split('\n').filter((line) => {
    const stamp = timestampOf(line);
    if (stamp === undefined) return isWithin && line.trim() !== '';
    const loggedMs = stamp - zeroMs;
    // Clock skew shifts the member's log timestamps, so try each offset that the plan applied.
    isWithin = [0, ...clockOffsetsOf(plan, member)].some((offsetMs) => {
      const atMs = loggedMs - offsetMs;
      return atMs >= fromMs && atMs <= untilMs && Math.abs(clockOffsetAt(plan, member, atMs) - offsetMs) < 1000;
    });
    return isWithin;
  });
  if (lines.length <= MAX_LINES) return lines;
  return [...lines.slice(0, MAX_LINES), `(${lines.length - MAX_LINES} more lines)`];
}

function timestampOf(line: string): number | undefined {
  const head = line.slice(0, 120);
  const text = TIMESTAMP_PATTERNS.map((pattern) => pattern.exec(head)?.[0]).find((match) => match !== undefined);
  const time =
    text === undefined ? Number.NaN : Date.parse(text.replace(',', '.').replace(/^(\d{4})\/(\d\d)\//, '$1-$2-'));
  return Number.isNaN(time) ? undefined : time;
}

const skewsOf = (plan: Plan, member: string) =>
  plan.faults.filter((fault) => kindOf(fault).clock?.wallErrorMs !== undefined && targetsOf(fault).includes(member));

const clockOffsetsOf = (plan: Plan, member: string): number[] =>
  skewsOf(plan, member).map((fault) => clockOffsetAt(plan, member, fault.atMs));

/** Returns how far the member's wall clock is ahead at `atMs`, in ms. */
function clockOffsetAt(plan: Plan, member: string, atMs: number): number {
  return skewsOf(plan, member)
    .filter((fault) => fault.atMs <= atMs && atMs < fault.untilMs)
    .reduce((sum, fault) => sum + (kindOf(fault).clock?.wallErrorMs?.(fault, (atMs - fault.atMs) * 1e6) ?? 0), 0);
}
