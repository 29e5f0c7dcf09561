/** Packs the files of an image or a container for the engine. */
import { PassThrough, type Readable } from 'node:stream';
import { pack } from 'tar-stream';

export type TarEntry =
  | { readonly type: 'file'; readonly path: string; readonly mode: number; readonly bytes: Buffer }
  | { readonly type: 'directory'; readonly path: string; readonly mode: number; readonly owner?: number | undefined }
  | { readonly type: 'link'; readonly path: string; readonly target: string };

/** Paths are relative and use `/`. All timestamps are zero, so the archive is reproducible. */
export function tarOf(entries: Iterable<TarEntry>): Readable {
  const archive = pack();
  for (const entry of entries) {
    const header = { name: entry.path, mtime: new Date(0) };
    if (entry.type === 'file') archive.entry({ ...header, mode: entry.mode }, entry.bytes);
    else if (entry.type === 'link') archive.entry({ ...header, type: 'symlink', mode: 0o777, linkname: entry.target });
    else
      archive.entry({ ...header, type: 'directory', mode: entry.mode, uid: entry.owner ?? 0, gid: entry.owner ?? 0 });
  }
  archive.finalize();
  // The library's stream is not one of Node's.
  return archive.pipe(new PassThrough());
}
