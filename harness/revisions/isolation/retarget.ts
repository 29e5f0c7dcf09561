import { isUtf8 } from 'node:buffer';
import { readFileSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { attempt } from '../../../util/attempt.ts';
import { removeFile } from '../../host/directories.ts';
import { statsOf, targetOf } from '../paths.ts';
import { isInside, type Trees } from '../trees.ts';

const MAX_TEXT_BYTES = 10_000_000;

/**
 * A build can leave the path of its temporary checkout elsewhere: in a link, an editable install or a list of
 * prerequisites. Makes those among `paths` lead to the working tree, which outlasts it.
 */
export function retarget(paths: readonly string[], { working, old }: Trees): void {
  for (const path of paths)
    attempt(() => {
      const stats = statsOf(path);
      if (stats?.isSymbolicLink() && isInside(targetOf(path), old)) {
        const target = working + targetOf(path).slice(old.length);
        removeFile(path);
        symlinkSync(target, path);
      }
      const content = stats?.isFile() && stats.size <= MAX_TEXT_BYTES ? readFileSync(path) : undefined;
      if (stats === undefined || !content?.includes(old) || content.includes(0) || !isUtf8(content)) return;
      writeFileSync(path, String(content).split(old).join(working));
      utimesSync(path, stats.atimeMs / 1000, stats.mtimeMs / 1000);
    });
}
