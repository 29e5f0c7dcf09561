/** The files that a server would see. Their paths are those of its machine or container, which may not be this one. */
import { readdirSync, statSync } from 'node:fs';
import { posix, resolve } from 'node:path';
import type { ServerFiles } from '../../../../../domain/model/systems/command-line.ts';
import { readText } from '../../../execution/files.ts';

export const MAX_FILE_BYTES = 1_000_000;

export const NO_FILES: ServerFiles = { read: () => undefined, list: () => undefined };

/**
 * Looks for ever shorter ends of a path in `directory`. `absolute` says when an absolute path itself is tried. The file
 * `given` is skipped.
 */
export function filesBeside(directory: string, absolute: 'first' | 'last', given?: string): ServerFiles {
  const find = <T>(path: string, open: (path: string) => T | undefined): T | undefined => {
    const ends = path
      .split('/')
      .filter(Boolean)
      .map((_, index, parts) => parts.slice(index).join('/'));
    for (const candidate of absolute === 'first' ? [path, ...ends] : [...ends, path]) {
      if (given !== undefined && resolve(directory, candidate) === resolve(given)) continue;
      try {
        const found = open(resolve(directory, candidate));
        if (found !== undefined) return found;
      } catch {
        // The caller reports a file that cannot be read anywhere.
      }
    }
    return undefined;
  };
  const options = { maxBytes: MAX_FILE_BYTES, allowsInvalidUtf8: true };
  return {
    read: (path) => find(path, (file) => (statSync(file).isFile() ? readText(file, 'the file', options) : undefined)),
    list: (path) => find(path, (file) => readdirSync(file)),
  };
}

/** The files of an image may be beside the given file, but are never this machine's own. */
export const filesOfImage = (host: ServerFiles): ServerFiles => ({
  ...NO_FILES,
  read: (path) => host.read(`./${path}`),
});

export const subtree = (files: ServerFiles, root: string): ServerFiles => ({
  read: (path) => files.read(posix.join(root, path)),
  list: (path) => files.list(posix.join(root, path)),
});

/** Returns `path` relative to `directory`, or undefined if it is outside. */
function within(directory: string, path: string): string | undefined {
  const relative = posix.relative(posix.resolve('/', directory), posix.resolve('/', path));
  return relative.startsWith('..') ? undefined : relative;
}

/** Mounts a directory or a single file. */
export function withMount(files: ServerFiles, target: string, source: ServerFiles): ServerFiles {
  return {
    read(path) {
      const inner = within(target, path);
      return inner === undefined ? files.read(path) : source.read(inner);
    },
    list(path) {
      const inner = within(target, path);
      if (inner !== undefined)
        return source.list(inner) ?? (inner === '' && !/\.\w{3,}$/.test(target) ? ['*'] : undefined);
      const name = within(path, target)?.split('/')[0];
      return name === undefined ? files.list(path) : [...new Set(files.list(path)).add(name)];
    },
  };
}

export const withFile = (files: ServerFiles, path: string, text: string | undefined): ServerFiles =>
  withMount(files, path, { ...NO_FILES, read: (inner) => (inner === '' ? text : undefined) });

/** Copies as `cp` and a Dockerfile's `COPY` do. */
export function withCopy(files: ServerFiles, target: string, from: ServerFiles, source: string): ServerFiles {
  const text = from.read(source);
  if (text === undefined && posix.extname(source) === '')
    return withMount(files, target, subtree(from, source.replace(/\*$/, '')));
  const isDirectory = target.endsWith('/') || /^(\.d)?$/.test(posix.extname(target));
  return withFile(files, isDirectory ? posix.join(target, posix.basename(source)) : target, text);
}
