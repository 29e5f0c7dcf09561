/** The file system calls of WASI preview 1. A program has one preopened directory, `/`, which is its node's disk. */
import { posix } from 'node:path';
import { type DiskCode, type DiskDirectory, DiskError, type DiskFile, isDir, type MemoryDisk } from '../memory-disk.ts';
import type { GuestMemory } from './memory.ts';
import type { WasmFunction } from './web-assembly.ts';

export const OK = 0;
export const EBADF = 8;
const EINVAL = 28;
const EISDIR = 31;
const ENOTDIR = 54;
const ENOTSUP = 58;
const ERRNOS: Readonly<Record<DiskCode, number>> = {
  ENOENT: 44,
  EEXIST: 20,
  ENOTDIR,
  EISDIR,
  ENOTEMPTY: 55,
  EINVAL,
};
/** WASI file types. */
const DIRECTORY = 3;
const REGULAR_FILE = 4;
/** File descriptor of the root: preopened directories follow stdin, stdout and stderr. */
const ROOT_FD = 3;
const APPEND_FLAG = 1;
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
  const open = new Map<number, OpenFile>([[ROOT_FD, { path: '/', entry: disk.open('/', {}), flags: 0, at: 0 }]]);
  let lastFd = ROOT_FD;
  const pathAt = (dirFd: number, at: number, length: number): string =>
    posix.join(open.get(dirFd)?.path ?? '/', memory.text(at, length));
  const stat = (at: number, entry: DiskFile | DiskDirectory): number => {
    memory.clear(at, 64);
    memory.setU64(at + 8, entry.id);
    memory.view.setUint8(at + 16, isDir(entry) ? DIRECTORY : REGULAR_FILE);
    memory.setU64(at + 24, 1);
    memory.setU64(at + 32, isDir(entry) ? 0 : entry.length);
    return OK;
  };
  /** Calls `use` with the open regular file, or returns an errno if the descriptor is not one. */
  const withFile = (fd: number, use: (entry: DiskFile, open: OpenFile) => number): number => {
    const found = open.get(fd);
    if (found === undefined) return EBADF;
    return isDir(found.entry) ? EISDIR : use(found.entry, found);
  };
  const read = (entry: DiskFile, from: number, buffers: readonly Uint8Array[]): number => {
    let at = from;
    for (const buffer of buffers) at += disk.read(entry, at, buffer);
    return at - from;
  };
  const write = (entry: DiskFile, from: number, buffers: readonly Uint8Array[]): number => {
    let at = from;
    for (const buffer of buffers) {
      disk.write(entry, at, buffer);
      at += buffer.length;
    }
    return at - from;
  };
  const calls: Readonly<Record<string, (...args: never[]) => number>> = {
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
      _rights: bigint,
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
      open.set(++lastFd, { path, entry, flags, at: 0 });
      memory.setU32(fdAt, lastFd);
      return OK;
    },
    fd_close: (fd: number) => (open.delete(fd) ? OK : EBADF),
    fd_fdstat_get(fd: number, at: number) {
      const found = open.get(fd);
      if (found === undefined) return EBADF;
      memory.clear(at, 24);
      memory.view.setUint8(at, isDir(found.entry) ? DIRECTORY : REGULAR_FILE);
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
      withFile(fd, (entry, found) => {
        const bytesRead = read(entry, found.at, memory.buffers(list, count));
        found.at += bytesRead;
        memory.setU32(readAt, bytesRead);
        return OK;
      }),
    fd_pread: (fd: number, list: number, count: number, from: bigint, readAt: number) =>
      withFile(fd, (entry) => {
        memory.setU32(readAt, read(entry, Number(from), memory.buffers(list, count)));
        return OK;
      }),
    fd_write: (fd: number, list: number, count: number, writtenAt: number) =>
      withFile(fd, (entry, found) => {
        if ((found.flags & APPEND_FLAG) !== 0) found.at = entry.length;
        const bytesWritten = write(entry, found.at, memory.buffers(list, count));
        found.at += bytesWritten;
        memory.setU32(writtenAt, bytesWritten);
        return OK;
      }),
    fd_pwrite: (fd: number, list: number, count: number, from: bigint, writtenAt: number) =>
      withFile(fd, (entry) => {
        memory.setU32(writtenAt, write(entry, Number(from), memory.buffers(list, count)));
        return OK;
      }),
    fd_seek: (fd: number, offset: bigint, from: number, newAt: number) =>
      withFile(fd, (entry, found) => {
        const position = Number(offset) + ([0, found.at, entry.length][from] ?? 0);
        if (position < 0) return EINVAL;
        found.at = position;
        memory.setU64(newAt, position);
        return OK;
      }),
    fd_tell: (fd: number, at: number) =>
      withFile(fd, (_, found) => {
        memory.setU64(at, found.at);
        return OK;
      }),
    fd_filestat_get(fd: number, at: number) {
      const found = open.get(fd);
      return found === undefined ? EBADF : stat(at, found.entry);
    },
    fd_filestat_set_size: (fd: number, length: bigint) =>
      withFile(fd, (entry) => {
        disk.resize(entry, Number(length));
        return OK;
      }),
    fd_readdir(fd: number, at: number, length: number, from: bigint, usedAt: number) {
      const found = open.get(fd);
      if (found === undefined) return EBADF;
      if (!isDir(found.entry)) return ENOTDIR;
      const dirents = [...found.entry.entries].map(([name, entry], index) => encodeDirent(name, entry, index + 1));
      const list = Buffer.concat(dirents.slice(Number(from)));
      memory.bytes(at, length).set(list.subarray(0, length));
      memory.setU32(usedAt, Math.min(length, list.length));
      return OK;
    },
    path_filestat_get: (dirFd: number, _lookupFlags: number, at: number, length: number, statAt: number) =>
      stat(statAt, disk.open(pathAt(dirFd, at, length), {})),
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
    // Links are not supported.
    path_readlink: () => EINVAL,
    path_link: () => ENOTSUP,
    path_symlink: () => ENOTSUP,
    // No-ops: writes are durable immediately, and files have no timestamps.
    fd_sync: () => OK,
    fd_datasync: () => OK,
    fd_advise: () => OK,
    fd_allocate: () => OK,
    fd_filestat_set_times: () => OK,
    path_filestat_set_times: () => OK,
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
  header.writeUInt8(isDir(entry) ? DIRECTORY : REGULAR_FILE, 20);
  return Buffer.concat([header, text]);
}
