/**
 * The node:fs functions available to a JavaScript program, backed by its in-memory disk. Their names omit the `Sync`
 * suffix.
 */
import { posix } from 'node:path';
import { DiskError, type DiskFile, isDir, type MemoryDisk, type OpenFlags } from '../memory-disk.ts';

type FileOptions = { readonly encoding?: BufferEncoding | null; readonly flag?: string };
type Encoding = BufferEncoding | FileOptions | null | undefined;
type Content = string | Uint8Array;

const encodingOf = (options: Encoding): BufferEncoding | null | undefined =>
  typeof options === 'string' ? options : options?.encoding;

const bytesOf = (content: Content, encoding: Encoding): Uint8Array =>
  typeof content === 'string' ? Buffer.from(content, encodingOf(encoding) ?? 'utf8') : content;

export function scriptFiles(disk: MemoryDisk) {
  const resolvePath = (path: string | URL): string => posix.resolve('/', String(path).replace(/^file:\/\//, ''));
  const fileAt = (path: string, flags: OpenFlags): DiskFile => {
    const entry = disk.open(path, flags);
    if (isDir(entry)) throw new DiskError('EISDIR', path);
    return entry;
  };
  const append = (path: string, content: Content, encoding?: Encoding): void => {
    const file = fileAt(resolvePath(path), { creates: true });
    disk.write(file, file.length, bytesOf(content, encoding));
  };
  const makeDirectory = (path: string, isRecursive: boolean): void => {
    if (isRecursive) {
      const existing = disk.find(path);
      if (existing !== undefined && isDir(existing)) return;
      makeDirectory(posix.dirname(path), true);
    }
    disk.makeDirectory(path);
  };
  const remove = (path: string): void => {
    const entry = disk.open(path, {});
    if (isDir(entry)) {
      for (const name of [...entry.entries.keys()]) remove(posix.join(path, name));
      disk.removeDirectory(path);
    } else disk.removeFile(path);
  };
  return {
    readFile(path: string, encoding?: Encoding): Content {
      const file = fileAt(resolvePath(path), {});
      const bytes = Buffer.alloc(file.length);
      disk.read(file, 0, bytes);
      const wanted = encodingOf(encoding);
      return wanted == null ? bytes : bytes.toString(wanted);
    },
    writeFile(path: string, content: Content, encoding?: Encoding): void {
      if (typeof encoding === 'object' && encoding?.flag?.startsWith('a') === true) append(path, content, encoding);
      else disk.write(fileAt(resolvePath(path), { creates: true, truncates: true }), 0, bytesOf(content, encoding));
    },
    appendFile: append,
    exists: (path: string): boolean => disk.find(resolvePath(path)) !== undefined,
    access: (path: string): void => void disk.open(resolvePath(path), {}),
    mkdir: (path: string, options?: { readonly recursive?: boolean }): void =>
      makeDirectory(resolvePath(path), options?.recursive === true),
    readdir(path: string): string[] {
      const entry = disk.open(resolvePath(path), {});
      if (!isDir(entry)) throw new DiskError('ENOTDIR', path);
      return [...entry.entries.keys()].sort();
    },
    stat(path: string) {
      const entry = disk.open(resolvePath(path), {});
      const isDirectory = isDir(entry);
      const size = isDirectory ? 0 : entry.length;
      return { size, isDirectory: () => isDirectory, isFile: () => !isDirectory };
    },
    unlink: (path: string): void => disk.removeFile(resolvePath(path)),
    rmdir: (path: string): void => disk.removeDirectory(resolvePath(path)),
    rm(path: string, options?: { readonly force?: boolean; readonly recursive?: boolean }): void {
      const entry = disk.find(resolvePath(path));
      if (entry === undefined && options?.force === true) return;
      if (options?.recursive === true) remove(resolvePath(path));
      else disk.removeFile(resolvePath(path));
    },
    rename: (from: string, to: string): void => disk.rename(resolvePath(from), resolvePath(to)),
  };
}
