/** Lets one thread at a time, of any process, build in a directory. */
import { readFileSync, readlinkSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { removeFile } from '../../../../harness/host/directories.ts';
import { attempt } from '../../../../util/attempt.ts';

const POLL_MS = 50;
/**
 * For a lock whose owner cannot be checked: it is in another container, or its id has been reused. No build takes this
 * long.
 */
const MAX_LOCK_MS = 30 * 60_000;
/** A lock is empty only between its creation and the write of its owner. */
const MAX_EMPTY_MS = 5000;

export function withLock<T>(directory: string, build: () => T): T {
  const lock = join(directory, 'lock');
  while (!tryLock(lock)) {
    if (isAbandoned(lock)) removeAbandoned(lock);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
  }
  try {
    return build();
  } finally {
    removeFile(lock);
  }
}

/**
 * Checks again under a second lock: of two waiters, the slower one would otherwise remove the faster one's new lock.
 */
function removeAbandoned(lock: string): void {
  const guard = `${lock}.removal`;
  const isOurs = tryLock(guard);
  if (isOurs && isAbandoned(lock)) removeFile(lock);
  if (isOurs || isAbandoned(guard)) removeFile(guard);
}

function tryLock(lock: string): boolean {
  try {
    writeFileSync(lock, `${ownerId()} ${hostname()}`, { flag: 'wx' });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

/** The thread's id where Linux has one, because a terminated worker thread does not release its lock. */
function ownerId(): string {
  return attempt(() => basename(readlinkSync('/proc/thread-self'))) ?? String(process.pid);
}

function isAbandoned(lock: string): boolean {
  try {
    const [id, host] = readFileSync(lock, 'utf8').split(' ');
    if (Date.now() - statSync(lock).mtimeMs > (id === '' ? MAX_EMPTY_MS : MAX_LOCK_MS)) return true;
    // Signal 0 only tests whether the owner exists.
    if (host === hostname()) process.kill(Number(id), 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}
