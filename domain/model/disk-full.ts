/** A full disk is neither a usage error nor a bug in hearsay, so it has its own error and exit code. */

import { UserError } from '../../util/errors.ts';
import { EXIT } from '../../util/exit-codes.ts';

const CAUSES: Readonly<Record<string, string>> = { ENOSPC: 'the disk is full', EDQUOT: 'the disk quota is exceeded' };

export class DiskFullError extends UserError {
  constructor(code: string, path: string | undefined) {
    const hint = 'free some space, or use another disk: --out for results, TMPDIR for temporary files';
    const where = path === undefined ? '' : `cannot write ${path}: `;
    super(`${where}${CAUSES[code]} (${code})`, undefined, hint, EXIT.diskFull);
    this.name = 'DiskFullError';
  }
}

/** Converts ENOSPC and EDQUOT to a DiskFullError, or returns undefined. `path` defaults to the path in the error. */
export function asDiskFull(error: unknown, path?: string): DiskFullError | undefined {
  if (error instanceof DiskFullError) return error;
  const { code = '', dest, path: errorPath } = (error ?? {}) as Partial<Record<'code' | 'dest' | 'path', string>>;
  return Object.hasOwn(CAUSES, code) ? new DiskFullError(code, path ?? dest ?? errorPath) : undefined;
}

/** Ignores a full disk, for logs that no verdict depends on. The next essential write will report it. */
export function ignoreDiskFull(write: () => void): void {
  try {
    write();
  } catch (error) {
    if (asDiskFull(error) === undefined) throw error;
  }
}
