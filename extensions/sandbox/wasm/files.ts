/** The file system calls of WASI preview 1. A program has one preopened directory, `/`, which is its node's disk. */
import { posix } from 'node:path';
import {
  type DiskCode,
  type DiskDirectory,
  DiskError,
  type DiskFile,
  isDir,
  type MemoryDisk,
  symlinkTarget,
} from '../memory-disk.ts';
import type { GuestMemory } from './memory.ts';
import type { WasmFunction } from './web-assembly.ts';

export const OK = 0;
export const EBADF = 8;
const EINVAL = 28;
const EISDIR = 31;
const ENOTDIR = 54;
const [EADDRINUSE, EAGAIN] = [3, 6];
const ERRNOS: Readonly<Record<DiskCode, number>> = {
  ENOENT: 44,
  EEXIST: 20,
  ENOTDIR,
  EISDIR,
  ENOTEMPTY: 55,
  EINVAL,
  ELOOP: 32,
  EPERM: 63,
  EMFILE: 33,
  ENOSPC: 51,
  EIO: 29,
};
/** WASI file types. */
const FILE_TYPES = { null: 2, directory: 3, regular: 4, socket: 6, symlink: 7 };
const typeOf = (entry: DiskFile | DiskDirectory): number =>
  FILE_TYPES[isDir(entry) ? 'directory' : (entry.special?.type ?? 'regular')];
/** File descriptor of the root: preopened directories follow stdin, stdout and stderr. */
const ROOT_FD = 3;
const [APPEND_FLAG, SYNC_FLAG] = [1, 16];
const FOLLOW_FLAG = 1;
const [READ_RIGHT, WRITE_RIGHT] = [2, 64];
/** Operations of flock(2). */
const [LOCK_EX, LOCK_UN] = [2, 8];
/** Bits of the `oflags` of `path_open`. */
const O_CREAT = 1;
const O_DIRECTORY = 2;
const O_EXCL = 4;
const O_TRUNC = 8;
/** Bit mask of all WASI rights. */
export const ALL_RIGHTS = 0x1fffffff;
/** Size of a WASI `dirent`, which precedes each name in a directory listing. */
const DIRENT_BYTES = 24;

interface OpenFile {
  readonly path: string;
  readonly entry: DiskFile | DiskDirectory;
  flags: number;
  at: number;
  readonly rights: number;
  lock?: number | undefined;
  /** A directory's entries when the program began to read them, so that removing some skips no others. */
  listing?: Buffer[];
}

/** Wraps a system call so that a DiskError is returned as its WASI errno. */
function withErrno(call: (...args: never[]) => number): WasmFunction {
  return (...args) => {
    // Missing files are routine, as in each of Go's name lookups, and a stack trace through WebAssembly is slow.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    try {
      return call(...args);
    } catch (error) {
      if (error instanceof DiskError) return ERRNOS[error.code];
      throw error;
    } finally {
      Error.stackTraceLimit = stackTraceLimit;
    }
  };
}

export function fileFunctions(disk: MemoryDisk, memory: GuestMemory): Readonly<Record<string, WasmFunction>> {
  const open = new Map<number, OpenFile>([
    [ROOT_FD, { path: '/', entry: disk.open('/', {}), flags: 0, at: 0, rights: ALL_RIGHTS }],
  ]);
  let lastFd = ROOT_FD;
  const pathAt = (dirFd: number, at: number, length: number): string =>
    posix.join(open.get(dirFd)?.path ?? '/', memory.text(at, length));
  const stat = (at: number, entry: DiskFile | DiskDirectory): number => {
    memory.clear(at, 64);
    memory.setU64(at + 8, entry.id);
    memory.view.setUint8(at + 16, typeOf(entry));
    memory.setU64(at + 24, entry.links);
    memory.setU64(at + 32, isDir(entry) ? 0 : entry.length);
    for (const offset of [40, 48, 56]) memory.setU64(at + offset, entry.modifiedNs);
    return OK;
  };
  /** Calls `use` with the open regular file, or returns an errno if the descriptor is not one or lacks the rights. */
  const withFile = (fd: number, rights: number, use: (entry: DiskFile, open: OpenFile) => number): number => {
    const found = open.get(fd);
    if (found === undefined || (found.rights & rights) !== rights) return EBADF;
    return isDir(found.entry) ? EISDIR : use(found.entry, found);
  };
  const read = (entry: DiskFile, from: number, buffers: readonly Uint8Array[]): number => {
    let at = from;
    for (const buffer of buffers) at += disk.read(entry, at, buffer);
    return at - from;
  };
  const write = (entry: DiskFile, flags: number, from: number, buffers: readonly Uint8Array[]): number => {
    const count = disk.write(entry, from, Buffer.concat(buffers));
    if ((flags & SYNC_FLAG) !== 0) disk.sync(entry);
    return count;
  };
  const sync = (fd: number): number => {
    const found = open.get(fd);
    if (found !== undefined) disk.sync(found.entry);
    return OK;
  };
  const calls: Readonly<Record<string, (...args: never[]) => number>> = {
    /** Not a call of WASI: the number of files that the program has open. */
    open_files: () => open.size - 1,
    fd_prestat_get(fd: number, at: number) {
      if (fd !== ROOT_FD) return EBADF;
      memory.setU32(at, 0);
      memory.setU32(at + 4, 1);
      return OK;
    },
    fd_prestat_dir_name(_: number, at: number) {
      memory.bytes(at, 1).set(Buffer.from('/'));
      return OK;
    },
    path_open(
      dirFd: number,
      _lookupFlags: number,
      at: number,
      length: number,
      oflags: number,
      wanted: bigint,
      _inherited: bigint,
      flags: number,
      fdAt: number,
    ) {
      const path = pathAt(dirFd, at, length);
      const openFlags = {
        creates: (oflags & O_CREAT) !== 0,
        isExclusive: (oflags & O_EXCL) !== 0,
        truncates: (oflags & O_TRUNC) !== 0,
      };
      const entry = disk.open(path, openFlags);
      if ((oflags & O_DIRECTORY) !== 0 && !isDir(entry)) return ENOTDIR;
      const rights = disk.host === undefined ? ALL_RIGHTS : Number(wanted);
      if (disk.host !== undefined && isDir(entry) && (rights & WRITE_RIGHT) !== 0) return EISDIR;
      open.set(++lastFd, { path, entry, flags, at: 0, rights });
      memory.setU32(fdAt, lastFd);
      return OK;
    },
    fd_close: (fd: number) => (open.delete(fd) ? OK : EBADF),
    fd_fdstat_get(fd: number, at: number) {
      const found = open.get(fd);
      if (found === undefined) return EBADF;
      memory.clear(at, 24);
      memory.view.setUint8(at, typeOf(found.entry));
      memory.view.setUint16(at + 2, found.flags, true);
      memory.setU64(at + 8, ALL_RIGHTS);
      memory.setU64(at + 16, ALL_RIGHTS);
      return OK;
    },
    fd_fdstat_set_flags(fd: number, flags: number) {
      const found = open.get(fd);
      if (found === undefined) return EBADF;
      found.flags = flags;
      return OK;
    },
    fd_read: (fd: number, list: number, count: number, readAt: number) =>
      withFile(fd, READ_RIGHT, (entry, found) => {
        const bytesRead = read(entry, found.at, memory.buffers(list, count));
        found.at += bytesRead;
        memory.setU32(readAt, bytesRead);
        return OK;
      }),
    fd_pread: (fd: number, list: number, count: number, from: bigint, readAt: number) =>
      withFile(fd, READ_RIGHT, (entry) => {
        memory.setU32(readAt, read(entry, Number(from), memory.buffers(list, count)));
        return OK;
      }),
    fd_write: (fd: number, list: number, count: number, writtenAt: number) =>
      withFile(fd, WRITE_RIGHT, (entry, found) => {
        if ((found.flags & APPEND_FLAG) !== 0) found.at = entry.length;
        const bytesWritten = write(entry, found.flags, found.at, memory.buffers(list, count));
        found.at += bytesWritten;
        memory.setU32(writtenAt, bytesWritten);
        return OK;
      }),
    fd_pwrite: (fd: number, list: number, count: number, from: bigint, writtenAt: number) =>
      withFile(fd, WRITE_RIGHT, (entry, { flags }) => {
        memory.setU32(writtenAt, write(entry, flags, Number(from), memory.buffers(list, count)));
        return OK;
      }),
    fd_seek: (fd: number, offset: bigint, from: number, newAt: number) =>
      withFile(fd, 0, (entry, found) => {
        const position = Number(offset) + ([0, found.at, entry.length][from] ?? 0);
        if (position < 0) return EINVAL;
        found.at = position;
        memory.setU64(newAt, position);
        return OK;
      }),
    fd_tell: (fd: number, at: number) =>
      withFile(fd, 0, (_, found) => {
        memory.setU64(at, found.at);
        return OK;
      }),
    fd_filestat_get(fd: number, at: number) {
      const found = open.get(fd);
      return found === undefined ? EBADF : stat(at, found.entry);
    },
    fd_filestat_set_size: (fd: number, length: bigint) =>
      withFile(fd, 0, (entry, { rights }) => {
        if ((rights & WRITE_RIGHT) === 0) return EINVAL;
        disk.resize(entry, Number(length));
        return OK;
      }),
    fd_readdir(fd: number, at: number, length: number, from: bigint, usedAt: number) {
      const found = open.get(fd);
      if (found === undefined) return EBADF;
      if (!isDir(found.entry)) return ENOTDIR;
      if (from === 0n || found.listing === undefined)
        found.listing = [...found.entry.entries].map(([name, entry], index) => encodeDirent(name, entry, index + 1));
      const list = Buffer.concat(found.listing.slice(Number(from)));
      memory.bytes(at, length).set(list.subarray(0, length));
      memory.setU32(usedAt, Math.min(length, list.length));
      return OK;
    },
    path_filestat_get: (dirFd: number, lookupFlags: number, at: number, length: number, statAt: number) =>
      stat(statAt, disk.existing(pathAt(dirFd, at, length), (lookupFlags & FOLLOW_FLAG) !== 0)),
    path_create_directory(dirFd: number, at: number, length: number) {
      disk.makeDirectory(pathAt(dirFd, at, length));
      return OK;
    },
    path_remove_directory(dirFd: number, at: number, length: number) {
      disk.removeDirectory(pathAt(dirFd, at, length));
      return OK;
    },
    path_unlink_file(dirFd: number, at: number, length: number) {
      disk.removeFile(pathAt(dirFd, at, length));
      return OK;
    },
    path_rename(dirFd: number, at: number, length: number, newDirFd: number, newAt: number, newLength: number) {
      disk.rename(pathAt(dirFd, at, length), pathAt(newDirFd, newAt, newLength));
      return OK;
    },
    path_readlink(dirFd: number, at: number, length: number, to: number, room: number, usedAt: number) {
      const target = symlinkTarget(disk.existing(pathAt(dirFd, at, length), false));
      if (target === undefined) return EINVAL;
      const bytes = Buffer.from(target).subarray(0, room);
      memory.bytes(to, room).set(bytes);
      memory.setU32(usedAt, bytes.length);
      return OK;
    },
    path_link(dirFd: number, _: number, at: number, length: number, newFd: number, newAt: number, newLength: number) {
      disk.link(pathAt(dirFd, at, length), pathAt(newFd, newAt, newLength));
      return OK;
    },
    path_symlink(targetAt: number, targetLength: number, dirFd: number, at: number, length: number) {
      disk.makeFile(pathAt(dirFd, at, length), { type: 'symlink', target: memory.text(targetAt, targetLength) });
      return OK;
    },
    fd_sync: sync,
    fd_datasync: sync,
    fd_advise: () => OK,
    fd_allocate: () => OK,
    fd_filestat_set_times: () => OK,
    path_filestat_set_times(dirFd: number, _: number, at: number, length: number, _readNs: bigint, modifiedNs: bigint) {
      disk.existing(pathAt(dirFd, at, length)).modifiedNs = Number(modifiedNs);
      return OK;
    },
    // WASI lacks the following calls, which go/overlay adds.
    file_lock(fd: number, operation: number) {
      const found = open.get(fd);
      if (found === undefined) return EBADF;
      found.lock = undefined;
      if (operation === LOCK_UN || disk.host === undefined) return OK;
      const held = [...open.values()].filter(({ entry, lock }) => entry === found.entry && lock !== undefined);
      if (held.some(({ lock }) => lock === LOCK_EX || operation === LOCK_EX)) return EAGAIN;
      found.lock = operation;
      return OK;
    },
    socket_file(at: number, length: number, creates: number) {
      if (disk.host === undefined) return OK;
      const path = memory.text(at, length);
      if (creates === 0) disk.existing(path);
      else if (disk.find(path, false) !== undefined) return EADDRINUSE;
      else disk.makeFile(path, { type: 'socket' });
      return OK;
    },
  };
  return Object.fromEntries(Object.entries(calls).map(([name, call]) => [name, withErrno(call)]));
}

/** Encodes a directory entry for `fd_readdir`. `next` is the cookie of the following entry. */
function encodeDirent(name: string, entry: DiskFile | DiskDirectory, next: number): Buffer {
  const text = Buffer.from(name);
  const header = Buffer.alloc(DIRENT_BYTES);
  header.writeBigUInt64LE(BigInt(next), 0);
  header.writeBigUInt64LE(BigInt(entry.id), 8);
  header.writeUInt32LE(text.length, 16);
  header.writeUInt8(typeOf(entry), 20);
  return Buffer.concat([header, text]);
}
