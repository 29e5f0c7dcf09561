/**
 * Removes a stored run or comparison. An earlier command may have written it, so the user may have added files, and
 * these stay.
 */
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { SUMMARY_FILE } from '../../../domain/slo/summary.ts';
import { adoptDirectory, removeDirectory, removeEmptyDirectories, removeFile } from '../../host/directories.ts';
import { FILES, MARKERS } from '../../run/store/store.ts';

const RESULT_FILES: readonly string[] = [...Object.values(MARKERS), ...Object.values(FILES), SUMMARY_FILE];
/** What an interrupted write or probe leaves. */
const TEMPORARY_FILE = /\.\d+\.tmp$|^\.(probe|hearsay-probe|free-space)$/;
/** What backends create beside the plan. */
const SUBDIRECTORIES = ['members', 'state', 'clocks', 'resolver'];

/** Returns the names that stay, and that a new run in the same directory does not use. */
export function removeResults(directory: string): string[] {
  const stats = lstatSync(directory, { throwIfNoEntry: false });
  if (stats?.isSymbolicLink()) removeFile(directory);
  if (!stats?.isDirectory()) return [];
  const isRun = existsSync(join(directory, FILES.plan));
  const entries = readdirSync(directory, { withFileTypes: true });
  const files = entries.filter((entry) => !entry.isDirectory()).map(({ name }) => name);
  // First what says that the run is finished, and last the plan, so that an interrupted removal can be repeated.
  const order = [
    ...RESULT_FILES.filter((name) => name !== FILES.plan),
    ...files.filter((name) => TEMPORARY_FILE.test(name)),
  ];
  for (const name of order.filter((each) => files.includes(each))) removeFile(join(directory, name));
  if (isRun) {
    for (const { name } of entries.filter((entry) => entry.isDirectory() && SUBDIRECTORIES.includes(entry.name))) {
      adoptDirectory(join(directory, name));
      removeDirectory(join(directory, name));
    }
    removeFile(join(directory, FILES.plan));
  }
  const left = readdirSync(directory);
  removeEmptyDirectories([directory]);
  return left.filter((name) => !SUBDIRECTORIES.includes(name));
}
