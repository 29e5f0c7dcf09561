/** The in-memory file system of a simulated node. It survives a kill of the node. */
import type { PageCache } from './page-cache.ts';

/**
 * Limit on what a node's files store. Space that a file only reserves at its end, as a write-ahead log does, is free.
 */
const MAX_MIB = 64;
const [SECTOR_BYTES, BLOCK_BYTES] = [512, 4096];
/** See path_resolution(7). */
const MAX_SYMLINKS = 40;

const MESSAGES = {
  ENOENT: 'no such file or directory',
  EEXIST: 'file already exists',
  ENOTDIR: 'not a directory',
  EISDIR: 'illegal operation on a directory',
  ENOTEMPTY: 'directory not empty',
  EINVAL: 'invalid argument',
  ELOOP: 'too many symbolic links encountered',
  EPERM: 'operation not permitted',
  EMFILE: 'too many open files',
  ENOSPC: 'no space left on device',
  EIO: 'i/o error',
};

export type DiskCode = keyof typeof MESSAGES;

/** A file system error with a POSIX code, as the program sees it. */
export class DiskError extends Error {
  readonly code: DiskCode;

  constructor(code: DiskCode, path: string) {
    super(`${code}: ${MESSAGES[code]}, '${path}'`);
    this.code = code;
  }
}

interface Inode {
  readonly id: number;
  /** How many names it has. */
  links: number;
  modifiedNs: number;
}

/** What is not a regular file. `null` is /dev/null. */
type Special = { readonly type: 'socket' | 'null' } | { readonly type: 'symlink'; readonly target: string };

export interface DiskFile extends Inode {
  readonly special: Special | undefined;
  /** Backing buffer, which may be larger than `stored` to leave room for growth. */
  bytes: Uint8Array;
  /** The end of what was written. From there up to `length` the file reads as zeros. */
  stored: number;
  length: number;
}

export interface DiskDirectory extends Inode {
  readonly entries: Map<string, DiskFile | DiskDirectory>;
}

export const isDir = (entry: DiskFile | DiskDirectory): entry is DiskDirectory => 'entries' in entry;

export interface OpenFlags {
  readonly creates?: boolean;
  /** Fail if the file exists (O_EXCL). */
  readonly isExclusive?: boolean;
  readonly truncates?: boolean;
}

export type DiskCall = 'open' | 'write' | 'fsync' | 'rename' | 'mkdir';

/** The machine of a disk that behaves as on Linux. */
export interface DiskHost {
  readonly cache: PageCache;
  wallNs(): number;
  /** Returns the error that a fault gives this call, if any. */
  errorOf(call: DiskCall, needsSpace: boolean): DiskCode | undefined;
}

type Entry = DiskFile | DiskDirectory;
type Place = readonly [dir: DiskDirectory, name: string];

export class MemoryDisk {
  /**
   * Without a host, changes are durable at once and never fail, files have no times, and missing directories are
   * created.
   */
  host: DiskHost | undefined;
  readonly #root: DiskDirectory = { id: 0, links: 1, modifiedNs: 0, entries: new Map() };
  #lastId = 0;
  #used = 0;

  constructor() {
    this.makeDirectory('/tmp');
  }

  /**
   * Looks up a path relative to the root. Undefined if it does not exist. `follows` applies to a symbolic link at its
   * end.
   */
  find(path: string, follows = true): Entry | undefined {
    return this.#resolve(path, follows).entry;
  }

  /** Like `find`, but throws if the path does not exist. */
  existing(path: string, follows = true): Entry {
    const { entry, parent } = this.#resolve(path, follows);
    if (entry === undefined) throw new DiskError(this.host && parent && !isDir(parent) ? 'ENOTDIR' : 'ENOENT', path);
    return entry;
  }

  open(path: string, { creates = false, isExclusive = false, truncates = false }: OpenFlags): Entry {
    const found = creates ? this.find(path) : this.existing(path);
    if (creates) this.#attempt('open', found === undefined);
    if (found === undefined) return this.makeFile(this.#resolve(path, !isExclusive).path);
    if (creates && isExclusive) throw new DiskError('EEXIST', path);
    if (truncates) this.resize(this.#fileOf(found, path), 0);
    return found;
  }

  makeFile(path: string, special?: Special): DiskFile {
    if (this.host === undefined) this.makeDirectories(`${path}/..`);
    const file: DiskFile = { ...this.#newInode(), special, bytes: new Uint8Array(), stored: 0, length: 0 };
    this.#change([this.#vacant(path), file]);
    return file;
  }

  makeDirectory(path: string): void {
    const place = this.#vacant(path);
    this.#attempt('mkdir', true);
    this.#change([place, { ...this.#newInode(), entries: new Map() }]);
  }

  /** As `mkdir -p`. */
  makeDirectories(path: string): void {
    if (this.find(path) !== undefined) return;
    this.makeDirectories(`${path}/..`);
    this.makeDirectory(path);
  }

  link(from: string, to: string): void {
    const entry = this.existing(from, false);
    if (isDir(entry)) throw new DiskError('EPERM', from);
    this.#change([this.#vacant(to), entry]);
  }

  removeFile(path: string): void {
    this.#fileOf(this.existing(path, false), path);
    this.#change([this.#placeOf(path), undefined]);
  }

  removeDirectory(path: string): void {
    this.#checkEmpty(this.existing(path, false), path);
    this.#change([this.#placeOf(path), undefined]);
  }

  rename(from: string, to: string): void {
    const entry = this.existing(from, false);
    const { entry: replaced, path: target } = this.#resolve(to, false);
    if (replaced === entry) return;
    if (target.startsWith(`${this.#resolve(from, false).path}/`)) throw new DiskError('EINVAL', to);
    if (replaced !== undefined && isDir(entry)) this.#checkEmpty(replaced, to);
    else if (replaced !== undefined) this.#fileOf(replaced, to);
    this.#attempt('rename', false);
    this.#change([this.#placeOf(to), entry], [this.#placeOf(from), undefined]);
  }

  sync(entry: Entry): void {
    this.#attempt('fsync', false);
    this.host?.cache.sync(entry);
  }

  /** Reads from offset `at` into the buffer, and returns the number of bytes read. */
  read({ bytes, stored, length }: DiskFile, at: number, buffer: Uint8Array): number {
    const count = Math.max(0, Math.min(buffer.length, length - at));
    const part = bytes.subarray(at, Math.min(stored, at + count));
    buffer.set(part);
    buffer.fill(0, part.length, count);
    return count;
  }

  /** Returns the number of bytes written. Without space, that is what fits into the file's last block. */
  write(file: DiskFile, at: number, all: Uint8Array): number {
    if (file.special !== undefined) return all.length;
    const room = Math.ceil(file.length / BLOCK_BYTES) * BLOCK_BYTES - at;
    const code = this.host?.errorOf('write', all.length > room);
    const isShort = code === 'ENOSPC' && room > 0 && room < all.length;
    if (code !== undefined && !isShort) throw new DiskError(code, 'write');
    const bytes = isShort ? all.subarray(0, room) : all;
    this.#beforeChange(file, at, at + bytes.length, bytes.length);
    if (at + bytes.length > file.stored) this.#store(file, at + bytes.length);
    file.length = Math.max(file.length, file.stored);
    file.bytes.set(bytes, at);
    return bytes.length;
  }

  resize(file: DiskFile, length: number): void {
    this.#beforeChange(file, length, file.stored, 0);
    if (length < file.stored) this.#store(file, length);
    file.length = length;
  }

  /** Keeps the bytes that a change replaces, for a power loss. */
  #beforeChange(file: DiskFile, from: number, until: number, writtenBytes: number): void {
    if (this.host === undefined) return;
    const { stored, length } = file;
    const old = file.bytes.slice(from, Math.min(until, stored));
    file.modifiedNs = this.host.wallNs();
    this.host.cache.record((keptFraction) => {
      const tornAt = Math.floor((from + keptFraction * writtenBytes) / SECTOR_BYTES) * SECTOR_BYTES;
      const kept = Math.max(0, tornAt - from);
      this.#store(file, kept > 0 ? Math.max(stored, tornAt) : stored);
      file.length = Math.max(length, file.stored);
      if (kept < old.length) file.bytes.set(old.subarray(kept), from + kept);
    }, file);
  }

  #store(file: DiskFile, stored: number): void {
    if (file.links > 0) this.#used += stored - file.stored;
    if (stored > file.bytes.length && Math.max(this.#used, stored) > MAX_MIB * 1024 * 1024)
      throw new RangeError(`its files have more than ${MAX_MIB} MiB, which the simulator does not keep`);
    if (stored > file.bytes.length) {
      const larger = new Uint8Array(Math.max(stored, 2 * file.bytes.length));
      larger.set(file.bytes.subarray(0, file.stored));
      file.bytes = larger;
    } else file.bytes.fill(0, stored, file.stored);
    file.stored = stored;
  }

  #attempt(call: DiskCall, needsSpace: boolean): void {
    const code = this.host?.errorOf(call, needsSpace);
    if (code !== undefined) throw new DiskError(code, call);
  }

  #newInode(): Inode {
    return { id: ++this.#lastId, links: 0, modifiedNs: this.host?.wallNs() ?? 0 };
  }

  /** Returns the path without symbolic links, and what it and its parent name. */
  #resolve(
    path: string,
    follows: boolean,
    depth = 0,
  ): { path: string; entry: Entry | undefined; parent: Entry | undefined } {
    if (depth > MAX_SYMLINKS) throw new DiskError('ELOOP', path);
    const segments = pathSegments(path);
    let entry: Entry | undefined = this.#root;
    let parent: Entry | undefined;
    for (const [index, name] of segments.entries()) {
      parent = entry;
      entry = parent !== undefined && isDir(parent) ? parent.entries.get(name) : undefined;
      const target = entry && symlinkTarget(entry);
      if (target === undefined || (!follows && index === segments.length - 1)) continue;
      const base = target.startsWith('/') ? [] : segments.slice(0, index);
      return this.#resolve([...base, target, ...segments.slice(index + 1)].join('/'), follows, depth + 1);
    }
    return { path: `/${segments.join('/')}`, entry, parent };
  }

  #checkEmpty(dir: Entry, path: string): void {
    if (!isDir(dir)) throw new DiskError('ENOTDIR', path);
    if (dir.entries.size > 0) throw new DiskError('ENOTEMPTY', path);
  }

  #fileOf(entry: DiskFile | DiskDirectory, path: string): DiskFile {
    if (isDir(entry)) throw new DiskError('EISDIR', path);
    return entry;
  }

  #placeOf(path: string): Place {
    const segments = pathSegments(path);
    const name = segments.pop();
    if (name === undefined) throw new DiskError('EINVAL', path);
    const dir = this.existing(`/${segments.join('/')}`);
    if (!isDir(dir)) throw new DiskError('ENOTDIR', path);
    return [dir, name];
  }

  #vacant(path: string): Place {
    if (this.find(path, false) !== undefined) throw new DiskError('EEXIST', path);
    return this.#placeOf(path);
  }

  /** Sets or removes names in one atomic step. */
  #change(...changes: readonly (readonly [Place, Entry | undefined])[]): void {
    const before = changes.map(([place, entry]) => [place, this.#put(place, entry)] as const);
    this.host?.cache.record(() => {
      for (const [place, entry] of before) this.#put(place, entry);
    });
  }

  /** Returns the entry that had the name. */
  #put([dir, name]: Place, entry: Entry | undefined): Entry | undefined {
    const old = dir.entries.get(name);
    dir.entries.delete(name);
    if (old !== undefined && --old.links === 0 && !isDir(old)) this.#used -= old.stored;
    if (entry !== undefined && entry.links++ === 0 && !isDir(entry)) this.#used += entry.stored;
    if (entry !== undefined) dir.entries.set(name, entry);
    dir.modifiedNs = this.host?.wallNs() ?? dir.modifiedNs;
    return old;
  }
}

export const symlinkTarget = (entry: Entry): string | undefined =>
  !isDir(entry) && entry.special?.type === 'symlink' ? entry.special.target : undefined;

function pathSegments(path: string): string[] {
  const segments: string[] = [];
  for (const segment of path.split('/')) {
    if (segment === '..') segments.pop();
    else if (segment !== '' && segment !== '.') segments.push(segment);
  }
  return segments;
}
