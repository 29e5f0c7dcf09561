/** Finishes the work of a comparison that was killed, from the record in its scratch directory. */
import { existsSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeDirectory } from '../host/directories.ts';
import { removeAbandoned, UNDO_FILE } from '../host/scratch.ts';
import { type ContainerRecord, removeContainers } from './containers/remove-containers.ts';
import { restoreLeftTags, restoreTags, type TagRecord } from './image-tags.ts';

export async function undoAndRemove(directory: string, undoTags = restoreTags): Promise<void> {
  const file = join(directory, UNDO_FILE);
  if (existsSync(file)) {
    const record: TagRecord | ContainerRecord = JSON.parse(readFileSync(file, 'utf8'));
    if ('kept' in record) await undoTags(record);
    if ('engines' in record) await removeContainers(record);
  }
  removeDirectory(directory);
}

/** Removes what commands left that were killed together with their guardians. Never rejects. */
export async function removeLeftBuilds(log: (line: string) => void): Promise<void> {
  // If the engine is not running, a later command tries again.
  for (const directory of removeAbandoned(tmpdir()))
    await undoAndRemove(directory, (record) => restoreLeftTags(record, log)).catch(() => undefined);
}
