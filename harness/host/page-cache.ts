/**
 * A page fault maps the whole folio that the page cache has of a file, and its size depends on how the file was last
 * written or read. So the same executable can be resident with 10 MB after linking, and with 40 MB after a copy.
 */
import { open } from 'node:fs/promises';
import { execa } from 'execa';
import { environmentFor } from '../../util/environment.ts';

/** Makes the next process read these files from disk, whatever made them. Never rejects. */
export async function dropFromPageCache(files: readonly string[]): Promise<void> {
  if (process.platform !== 'linux') return;
  for (const file of files) {
    // The kernel keeps pages that it has yet to write.
    const handle = await open(file).catch(() => undefined);
    await handle?.datasync().catch(() => undefined);
    await handle?.close();
    // Node.js has no posix_fadvise. This is the example for it in the manual of coreutils.
    await execa('dd', [`if=${file}`, 'iflag=nocache', 'count=0'], { ...environmentFor('command'), reject: false });
  }
}
