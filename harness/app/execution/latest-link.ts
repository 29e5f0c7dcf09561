/** `runs/latest`, a symbolic link to the newest output under `runs/`. */
import { lstatSync, readlinkSync, realpathSync, renameSync, symlinkSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { attempt } from '../../../util/attempt.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { removeFile } from '../../host/directories.ts';

const LATEST = 'latest';

const STORES_NO_RUN = ['--plan-only', '--list', '--validate', '--help', '-h'];

const isLink = (path: string): boolean | undefined => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink();

/**
 * Points `ROOT/latest` at a finished output directory, and returns the link's path. Returns undefined and changes
 * nothing if the directory is outside `root`, if a real file or directory has that name, or if the file system has no
 * symbolic links.
 */
export function linkLatest(directory: string, root = 'runs'): string | undefined {
  const link = join(root, LATEST);
  const temporary = `${link}.${process.pid}.tmp`;
  try {
    // Relative, so that the link survives when `root` is moved or archived.
    const target = relative(realpathSync(root), realpathSync(directory));
    const isInside = target !== '' && target.split(sep)[0] !== '..' && !isAbsolute(target);
    if (!isInside || isLink(link) === false) return undefined;
    symlinkSync(target, temporary, 'dir');
    try {
      renameSync(temporary, link);
    } finally {
      removeFile(temporary);
    }
    return link;
  } catch {
    return undefined;
  }
}

/**
 * Runs a command that publishes results, so that the link never presents earlier ones as those of a command that has
 * failed. The link is removed at the start, in case the command is killed, unless its arguments may refer to it.
 */
export async function withoutStaleLatest(args: readonly string[], run: () => Promise<number>): Promise<number> {
  const link = resolve('runs', LATEST);
  const target = attempt(() => readlinkSync(link));
  if (target === undefined || args.some((arg) => STORES_NO_RUN.includes(arg.replace(/=.*/, '')))) return run();
  const writtenAt = () => attempt(() => lstatSync(link).ctimeMs);
  const before = writtenAt();
  const isInput = args.some((arg) => arg.includes(`${sep}${LATEST}`));
  if (!isInput) attempt(() => removeFile(link));
  const code = await run();
  // The corrected command needs its input again.
  if (isInput && code === EXIT.usage) return code;
  // This restores the link only if nothing was published, as with an --out elsewhere.
  if (code === 0) attempt(() => symlinkSync(target, link, 'dir'));
  else if (writtenAt() === before) attempt(() => removeFile(link));
  return code;
}

/**
 * Updates the link, and returns the path to print for the directory: the link, unless the user chose the name with
 * `--out`.
 */
export function publishDirectory(directory: string, out: string | undefined): string {
  const link = linkLatest(directory);
  return out ?? link ?? directory;
}

/** Replaces a `latest` link by its target, for paths that must stay right after the next run. */
export function resolveLatest(path: string): string {
  try {
    if (basename(path) !== LATEST || isLink(resolve(path)) !== true) return path;
    const resolved = join(dirname(path), relative(realpathSync(dirname(path)), realpathSync(path)));
    return realpathSync(resolved) === realpathSync(path) ? resolved : path;
  } catch {
    return path;
  }
}
