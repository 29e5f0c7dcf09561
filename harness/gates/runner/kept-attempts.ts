/** Keeps the attempts that were discarded, in `discarded/` beside the runs that replaced them. */
import { existsSync, readdirSync, renameSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { type DiscardedRun, discardedRunSchema } from '../../../domain/slo/summary-schema.ts';
import { UserError } from '../../../util/errors.ts';
import { readText } from '../../app/execution/files.ts';
import { removeResults } from '../../app/execution/remove-results.ts';
import { makeDirectories, removeEmptyDirectories, removeFile } from '../../host/directories.ts';
import { FILES, MARKERS, writeAtomically } from '../../run/store/store.ts';
import type { Arm } from './arm.ts';

const DISCARDED = 'discarded';

/** Moves an attempt out of the way of the next one. A failed start may have left no directory. */
export function keepAttempt({ build }: Arm, from: string, attempt: Omit<DiscardedRun, 'directory'>) {
  const nameOf = (number: number): string => `${DISCARDED}/${basename(from)}.${number}`;
  let number = 1;
  while (existsSync(join(dirname(from), nameOf(number)))) number++;
  const record: DiscardedRun = { ...attempt, directory: nameOf(number) };
  const path = join(dirname(from), record.directory);
  makeDirectories(path);
  if (existsSync(from)) renameSync(from, path);
  // The verdict names its directory, so it is written again with the report.
  removeFile(join(path, FILES.verdict));
  removeCiFiles(path);
  writeAtomically(join(path, MARKERS.discarded), `${JSON.stringify({ ...record, build }, null, 1)}\n`);
  return { record, path };
}

/** CI collects these by a pattern, and would take them for those of the run that counts. */
export function removeCiFiles(path: string): void {
  for (const file of [FILES.junit, FILES.openMetrics]) removeFile(join(path, file));
}

/** Returns what earlier calls discarded of this build in `dir`, and removes what they discarded of another. */
export function resumeAttempts({ build }: Arm, dir: string): DiscardedRun[] {
  const parent = join(dir, DISCARDED);
  const records = (existsSync(parent) ? readdirSync(parent).sort() : []).flatMap((name) => {
    const file = join(parent, name, MARKERS.discarded);
    if (!existsSync(file)) return [];
    const { build: storedBuild, record } = readRecord(file);
    if (build !== undefined && storedBuild === build) return record;
    removeResults(dirname(file));
    return [];
  });
  removeEmptyDirectories([parent]);
  return records;
}

function readRecord(file: string): { readonly build: unknown; readonly record: DiscardedRun } {
  const text = readText(file, 'the record of a discarded run');
  try {
    const { build, ...record } = JSON.parse(text);
    return { build, record: discardedRunSchema.parse(record) };
  } catch {
    throw new UserError('the record of a discarded run is corrupt', file, 'choose a new directory with --out');
  }
}
