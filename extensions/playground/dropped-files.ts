/** Reads the run files that a user drops onto the playground. Each error is one sentence for the user. */

import { HISTORY_FORMAT, type HistoryLine } from '../../domain/model/history.ts';
import { PLAN_FORMAT, type Plan } from '../../domain/model/plan.ts';
import { type RunVerdict, VERDICT_FORMAT } from '../../domain/model/verdict.ts';
import { READABLE_HISTORY_VERSIONS } from '../../harness/migrations/history.ts';
import { HistoryHash } from '../../harness/run/store/history-hash.ts';
import { lineProblem } from '../../harness/run/store/history-validation.ts';
import { attempt } from '../../util/attempt.ts';
import { formatNumber } from '../../util/format.ts';
import { MAX_MEMBERS } from './view/link.ts';
import type { Recording } from './view/recording.ts';
import { namesIn, PlaybackLineFilter, recordingOf, type StoredPlayback } from './view/stored-run.ts';

/** The browser holds a whole file as one string, plus all lines that it plays. */
const MAX_MEGABYTES = 200;
export const MAX_LINES = 1_000_000;
/** A file's `format` field is within this many leading bytes. */
const HEAD_BYTES = 400;

/** Builds a recording from a history and an optional plan and verdict. Rejects with a user-facing error. */
export async function playFiles(files: readonly Blob[]): Promise<Recording> {
  const heads = await Promise.all(files.map((file) => textOf(file.slice(0, HEAD_BYTES)).catch(() => '')));
  const fileOf = (format: string): Blob | undefined =>
    files[heads.findIndex((head) => /^\s*\{[\s\S]*?"format": *"([a-z-]+)"/.exec(head)?.[1] === format)];
  const history = fileOf(HISTORY_FORMAT);
  if (history === undefined) throw new Error('No history found. Choose history.jsonl from the run’s directory.');
  const text = await textOf(history);
  const plan = await parseJson<Plan>(fileOf(PLAN_FORMAT), 'plan.json');
  const verdict = await parseJson<RunVerdict>(fileOf(VERDICT_FORMAT), 'verdict.json');
  if (verdict !== undefined && verdict.historyHash !== hashOf(text))
    throw new Error('This verdict.json belongs to a different history.');
  return playStoredRun({ lines: linesOf(text), plan, verdict });
}

/** Builds a recording of a stored run. Throws a user-facing error. */
export function playStoredRun(stored: StoredPlayback): Recording {
  const { lines, plan } = stored;
  const names = namesIn(lines);
  if (names.length < 2) throw new Error('Fewer than two members start in this history: there is nothing to play.');
  if (names.length > MAX_MEMBERS) throw new Error(`This page plays at most ${formatNumber(MAX_MEMBERS)} members.`);
  try {
    const planned = plan?.members.map(({ name }) => name) ?? names;
    const faults = plan?.faults.map(({ id }) => id);
    const isPlanned = (line: HistoryLine): boolean => line.type !== 'fault' || (faults?.includes(line.fault) ?? true);
    if (names.every((name) => planned.includes(name)) && lines.every(isPlanned)) return recordingOf(stored);
  } catch (error) {
    // The history is validated but the plan is not, so blame the plan if there is one.
    if (plan === undefined) throw error;
  }
  throw new Error('This plan.json is invalid, or belongs to a different run.');
}

/** Reads a file as an editor may have saved it: with a byte-order mark, in UTF-16, or with any line endings. */
async function textOf(file: Blob): Promise<string> {
  if (file.size > MAX_MEGABYTES * 1e6)
    throw new Error(`This page opens files of at most ${MAX_MEGABYTES} MB. Try: hearsay play RUN`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[bytes.subarray(0, 2).join()];
  return new TextDecoder(encoding).decode(bytes).replace(/\r\n?/g, '\n');
}

async function parseJson<T>(file: Blob | undefined, name: string): Promise<T | undefined> {
  if (file === undefined) return undefined;
  const text = await textOf(file);
  try {
    return JSON.parse(text);
  } catch {
    throw new Error(`This ${name} is invalid.`);
  }
}

function hashOf(history: string): string {
  const hash = new HistoryHash();
  hash.addBytes(new TextEncoder().encode(`${history.slice(history.indexOf('\n') + 1).trimEnd()}\n`));
  return hash.end();
}

function linesOf(history: string): HistoryLine[] {
  const filter = new PlaybackLineFilter(MAX_LINES);
  // Drop the text after the last newline, which is empty or a truncated line.
  for (const [index, text] of history.split('\n').slice(0, -1).entries()) {
    const line = attempt((): HistoryLine => JSON.parse(text));
    if (index === 0 && line?.type === 'environment' && !READABLE_HISTORY_VERSIONS.includes(line.version))
      throw new Error('This history is from another version of hearsay, and its format is not supported.');
    if (line === undefined || lineProblem(line) !== undefined)
      throw new Error(`Line ${index + 1} of the history is invalid.`);
    filter.add(line);
  }
  if (filter.isTruncated) throw new Error(`This page plays at most ${formatNumber(MAX_LINES)} view changes.`);
  return filter.lines;
}
