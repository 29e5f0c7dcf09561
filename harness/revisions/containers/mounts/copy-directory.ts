/** Fills the stand-in for a directory that a container mounts. It must have the user's settings, and no server's data. */
import { chmodSync, chownSync, cpSync, mkdirSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { execa } from 'execa';
import { attempt } from '../../../../util/attempt.ts';
import { environmentFor } from '../../../../util/environment.ts';
import { isSettingName, isSmallText } from '../../local-settings.ts';
import { entriesUpTo, statsOf } from '../../paths.ts';

export const MAX_COPY_BYTES = 256 * 2 ** 20;
const MAX_COPY_ENTRIES = 20_000;

/** A copy of these would make a server take itself for a second one. */
const LOCK = /(^|\.)(pid|lock)$/i;

/**
 * Resolves to whether `to` has everything. Of a large directory, and of one in which a container of the user's keeps
 * more than text, it gets only the settings at the top.
 */
export async function fillStandIn(from: string, to: string, isInUse: boolean): Promise<boolean> {
  if (statsOf(from) === undefined) return mkdirSync(to, { recursive: true }) !== undefined;
  const entries = entriesUpTo(from, MAX_COPY_ENTRIES);
  const files = entries?.filter((path) => statsOf(path)?.isDirectory() === false) ?? [];
  const bytes = files.reduce((sum, path) => sum + (statsOf(path)?.size ?? 0), 0);
  const isData = isInUse && files.some((path) => !isSmallText(path) || LOCK.test(basename(path)));
  const hasSpecialFiles = files.some((path) => !statsOf(path)?.isFile() && !statsOf(path)?.isSymbolicLink());
  mkdirSync(dirname(to), { recursive: true });
  if (entries !== undefined && bytes <= MAX_COPY_BYTES && !isData && !hasSpecialFiles) {
    // Unlike Node, cp keeps the owners. It fails after the copy if it may not.
    await execa('cp', ['-pRP', from, to], { reject: false, ...environmentFor('command') });
    if (statsOf(to) && entriesUpTo(to, MAX_COPY_ENTRIES)?.length === entries.length) return true;
  }
  if (statsOf(from)?.isFile()) return false;
  mkdirSync(to, { recursive: true });
  for (const name of attempt(() => readdirSync(from)) ?? [])
    if (isSettingName(name) && isSmallText(join(from, name))) cpSync(join(from, name), join(to, name));
  const { mode = 0o755, uid = -1, gid = -1 } = statsOf(from) ?? {};
  // A server may insist on the owner and the mode of its directory. Only root can give one away.
  chmodSync(to, process.getuid?.() === 0 || uid === process.getuid?.() ? mode : 0o777);
  attempt(() => chownSync(to, uid, gid));
  return false;
}
