/**
 * Members write their own state and logs. On a full disk they stall or crash, which would be misreported as their
 * failure, so the run checks free space even if none of its own writes has failed.
 */
import { statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { asDiskFull } from '../../../domain/model/disk-full.ts';
import { removeFile } from '../../host/directories.ts';

/** A disk with less free space counts as full. */
const MIN_FREE_BYTES = 64 * 1024;
/** Below this, only a test write is reliable: file systems reserve blocks, some of them for root. */
const PROBE_BELOW_BYTES = 16 * 1024 * 1024;

/** Throws only DiskFullError. Other problems with the directory are reported by the code that uses it. */
export function checkFreeSpace(directory: string): void {
  try {
    const { bavail, bsize, files, ffree } = statfsSync(directory);
    const hasInodes = files === 0 || ffree > 0;
    if (bavail * bsize < PROBE_BELOW_BYTES || !hasInodes) probe(join(directory, '.free-space'));
  } catch (error) {
    const diskFull = asDiskFull(error, directory);
    if (diskFull !== undefined) throw diskFull;
  }
}

function probe(path: string): void {
  try {
    writeFileSync(path, Buffer.alloc(MIN_FREE_BYTES, 1));
  } finally {
    removeFile(path);
  }
}
