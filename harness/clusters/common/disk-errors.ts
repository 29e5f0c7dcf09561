/** Recognizes a full disk in the output of a real system. */

/**
 * ENOSPC as libc, Go, Node and SQLite print it, and the two messages of Redis that leave out the error (aof.c,
 * cluster.c).
 */
const DISK_ERROR =
  /no space left on device|\bENOSPC\b|disk is full|short write while writing to the AOF|can't update cluster config file/i;
/** The first line of a panic in Go, or the first two in Rust. */
const PANIC = /^(?:panic|fatal error): .*|^thread .* panicked at .*\n?.*/m;
/** Leaves room for the messages of an orderly shutdown. Indented lines, as of a stack trace, do not count. */
const LAST_LINES = 20;

export const diskErrorsIn = (output: string): string[] => output.split('\n').filter((line) => DISK_ERROR.test(line));

/** Whether a process gave up because of a full disk. A signal, or a panic about something else, is a crash. */
export function exitedOnDiskError(exitStatus: string, output: string): boolean {
  if (!/^exit code \d+/.test(exitStatus)) return false;
  const lines = output.split('\n').filter((line) => /^\S/.test(line));
  return DISK_ERROR.test(PANIC.exec(output)?.[0] ?? lines.slice(-LAST_LINES).join('\n'));
}
