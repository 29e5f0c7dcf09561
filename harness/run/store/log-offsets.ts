/**
 * The sizes of a run's masked logs at the end of each check, which say when a line was logged whatever its format. They
 * are not in the history, which must not depend on whether a run is stored.
 */
import { appendFileSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { HistoryLine } from '../../model/history.ts';
import { attempt } from '../../util/attempt.ts';
import { NS_PER_MS } from '../../util/time-units.ts';

const FILE = 'offsets.jsonl';

export interface LogOffsets {
  readonly atMs: number;
  /** By the name of the log file. */
  readonly bytes: Readonly<Record<string, number>>;
}

export function recordLogOffsets(runDirectory: string, line: HistoryLine): void {
  if (line.type !== 'step' || line.kind !== 'check' || line.event === 'start') return;
  const logs = join(runDirectory, 'members');
  // A simulated run has no such directory before its first log line, and the history reports a full disk.
  attempt(() => {
    const sizes = readdirSync(logs).flatMap((name) => (name === FILE ? [] : [[name, statSync(join(logs, name)).size]]));
    const offsets: LogOffsets = { atMs: Math.floor(line.time / NS_PER_MS), bytes: Object.fromEntries(sizes) };
    appendFileSync(join(logs, FILE), `${JSON.stringify(offsets)}\n`);
  });
}

/** Skips damaged lines. */
export function readLogOffsets(runDirectory: string): LogOffsets[] {
  const text = attempt(() => readFileSync(join(runDirectory, 'members', FILE), 'utf8')) ?? '';
  return text
    .split('\n')
    .flatMap((line) => attempt((): LogOffsets => JSON.parse(line)) ?? [])
    .filter((each) => each?.bytes && Object.values(each.bytes).every(Number.isSafeInteger));
}
