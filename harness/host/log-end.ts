import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs';

/** Enough for a crash report with the stacks of all threads. */
const MAX_BYTES = 1 << 20;

/** Returns the end of a log of any size, from `offset` at the earliest. Undefined if the log is gone. */
export function readLogEnd(path: string, offset = 0, maxBytes = MAX_BYTES): string | undefined {
  if (!existsSync(path)) return undefined;
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    const start = Math.max(offset, size - maxBytes);
    const buffer = Buffer.allocUnsafe(Math.max(0, size - start));
    const text = buffer.toString('utf8', 0, readSync(file, buffer, 0, buffer.length, start));
    // Half a secret would not be masked.
    return start > offset ? text.replace(/^\S+/, '') : text;
  } finally {
    closeSync(file);
  }
}
