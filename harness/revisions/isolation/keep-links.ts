import { cpSync, existsSync, symlinkSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { UserError } from '../../../util/errors.ts';
import { removeFile } from '../../host/directories.ts';
import { entriesBelow, realPathOf, statsOf, targetOf } from '../paths.ts';
import { isInside } from '../trees.ts';
import type { OutsideFiles } from './outside-files.ts';
import type { Overlay } from './overlay.ts';

/**
 * A link such as `out -> /cache/out` leads to the output of the last build, and never into an overlay. Makes such links
 * of the checkout lead to a copy of what its build saw there. Rejects with a UserError.
 */
export async function keepLinkedOutput(checkout: string, overlay: Overlay, outside: OutsideFiles): Promise<void> {
  for (const [index, link] of entriesBelow(checkout, (entry) => entry.isSymbolicLink()).entries()) {
    if (isInside(targetOf(link), checkout)) continue;
    const target = realPathOf(targetOf(link));
    const own = new Map(outside.writtenAt(target));
    if (own.size === 0) continue;
    // The shadow of an existing directory lacks the files that the build left as they were.
    const isComplete = statsOf(target)?.isDirectory() !== true && own.get(target) !== target;
    const kept = isComplete
      ? overlay.shadowOf(target)
      : join(dirname(checkout), `.linked-${index}-${basename(target)}`);
    if ((!isComplete && (await overlay.run('cp', '-RP', target, kept)).failed) || !existsSync(kept))
      throw new UserError('its output could not be copied', target, 'build it inside the repository');
    // Without an overlay, the copy lacks what a container has written to a stand-in.
    for (const [file, written] of isComplete || overlay.covers(target) ? [] : own)
      cpSync(written, join(kept, relative(target, file)), { verbatimSymlinks: true });
    removeFile(link);
    symlinkSync(kept, link);
  }
}
