/**
 * Exits that are no crash of the program: it has given up on something that the simulator lacks. Many programs try and
 * carry on.
 */
import { excerpt, UserError } from '../../../util/errors.ts';
import { cgoError } from './build/package-refusals.ts';

/** An exit this soon after a failed attempt is attributed to it. A later one is a crash. */
const GIVES_UP_WITHIN_MS = 5000;
/** The packages through which a program starts a process. */
const LAUNCHERS = ['syscall', 'os', 'os/exec', 'golang.org/x/sys/execabs', 'golang.org/x/sys/unix'];

export interface SpawnAttempt {
  readonly program: string;
  /** The goroutine's stack, as `runtime.Stack` prints it. */
  readonly stack: string;
  /** On the member's monotonic clock. */
  readonly atMs: number;
}

/**
 * Returns the refusal of a program that has exited at `exitMs`, if its latest attempt to start a process explains that.
 * It quotes the log, because the exit may have another cause.
 */
export function childProcessRefusal(
  attempt: SpawnAttempt | undefined,
  exitMs: number,
  logLine: string,
): UserError | undefined {
  if (attempt === undefined || exitMs - attempt.atMs > GIVES_UP_WITHIN_MS) return undefined;
  // A frame is a line such as `example.com/a/b.(*T).Run(...)`. Dots in the last element of the path are escaped.
  const packages = [...attempt.stack.matchAll(/^((?:[^\s(]*\/)?[^\s./]+)\.\S*\(/gm)].map(([, path = '']) => path);
  const caller = packages.find((path) => !LAUNCHERS.includes(path))?.replaceAll('%2e', '.') ?? 'main';
  const tried = `package ${caller} tried to run ${excerpt(attempt.program)}, but the simulator has no child processes`;
  const what = `${tried}, and the program exited (its log says: ${excerpt(logLine)})`;
  const hint = 'avoid the call with a flag or go.patches, or run real processes (hearsay new system)';
  return new UserError(what, undefined, hint);
}

/** Some packages, such as go-sqlite3, compile to a stub without cgo, and say so only when they are used. */
export function cgoStubRefusal(logLine: string): UserError | undefined {
  const [, name] = /CGO_ENABLED=0\W+([\w./-]+) requires cgo/.exec(logLine) ?? [];
  return name === undefined ? undefined : cgoError(`package ${name}`);
}
