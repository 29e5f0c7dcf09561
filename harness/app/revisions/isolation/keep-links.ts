import { existsSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { removeFile } from '../../../host/directories.ts';
import { UserError } from '../../../model/errors.ts';
import { entriesBelow, lineageOf, realPathOf, statsOf, targetOf } from '../paths.ts';
import { isInside } from '../trees.ts';
import type { Overlay } from './overlay.ts';

/**
 * Members run outside the overlay, where a link such as `out -> /cache/out` leads to the user's output. Makes such links
 * of the checkout lead to what the build saw there. Rejects with a UserError.
 */
export async function keepLinkedOutput(checkout: string, overlay: Overlay, written: readonly string[]): Promise<void> {
  if (written.length === 0) return;
  const changed = new Set(written.flatMap(lineageOf));
  for (const [index, link] of entriesBelow(checkout, (entry) => entry.isSymbolicLink()).entries()) {
    if (isInside(targetOf(link), checkout)) continue;
    const target = realPathOf(targetOf(link));
    if (!changed.has(target) || isInside(checkout, target)) continue;
    // The shadow of an existing directory lacks the files that the build left as they were.
    const isPartial = statsOf(target)?.isDirectory() === true;
    const kept = isPartial ? join(dirname(checkout), `.linked-${index}`) : overlay.shadowOf(target);
    if ((isPartial && (await overlay.run('cp', '-RP', '--preserve=mode', target, kept)).failed) || !existsSync(kept))
      throw new UserError('its output could not be copied', target, 'build it inside the repository');
    removeFile(link);
    symlinkSync(kept, link);
  }
}
