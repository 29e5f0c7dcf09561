/** Runs the go command, and reads what it prints and builds. */
import { spawnSync } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DiskFullError } from '../../domain/model/disk-full.ts';
import { withScratch } from '../../harness/host/scratch.ts';
import { environmentFor } from '../../util/environment.ts';
import { UnavailableError } from '../../util/errors.ts';
import { plural } from '../../util/format.ts';
import { COMPILED_LINE, withProgress } from './go-progress.ts';
import { isTruncated } from './wasm/binary.ts';

export const SIMULATOR_TARGET = { GOOS: 'wasip1', GOARCH: 'wasm' } as const;
/** The Go that messages recommend, and that CI tests. */
export const INSTALL_GO = 'install Go 1.27 from go.dev/dl';

export interface GoCall {
  /** The program as the user named it, for error messages. */
  readonly given: string | undefined;
  readonly cwd: string;
  readonly env?: Readonly<Record<string, string>>;
  /** The go executable, if not the one on the PATH. */
  readonly go?: string;
  /** If set, a slow command reports its progress under this name. */
  readonly progress?: string;
}

export interface GoResult {
  readonly isOk: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

/** Throws only if Go is missing or the disk is full. */
export function runGo(args: readonly string[], { given, cwd, env, go = 'go', progress }: GoCall): GoResult {
  const result = withScratch(({ path, marker }) => {
    // With PWD, Go does not resolve symbolic links in the working directory. It leaves its temporary files behind if it
    // is killed.
    const added = { ...marker, PWD: cwd, GOTMPDIR: process.env.GOTMPDIR || path, ...env };
    const run = (stderr: 'pipe' | number) =>
      spawnSync(go, args, {
        cwd,
        encoding: 'utf8',
        maxBuffer: 2 ** 28,
        stdio: ['pipe', 'pipe', stderr],
        ...environmentFor('go', added),
      });
    if (progress === undefined) return run('pipe');
    const log = join(path, 'stderr');
    const file = openSync(log, 'w');
    const ended = withProgress(progress, log, () => run(file));
    closeSync(file);
    return { ...ended, stderr: readFileSync(log, 'utf8').replace(COMPILED_LINE, '') };
  });
  const { error, status, signal, stdout, stderr } = result;
  if (error !== undefined)
    throw new UnavailableError('Go is required to build this program, but is not installed', given, INSTALL_GO);
  if (status === 0) return { isOk: true, stdout, stderr };
  if (/no space left on device/i.test(stderr)) throw new DiskFullError('ENOSPC', undefined);
  const isSilent = errorLines(stderr).length === 0;
  return { isOk: false, stdout, stderr: isSilent ? `go ${args[0]} exited with ${status ?? signal}` : stderr };
}

/** Go's error output, without progress and package headers. */
export function errorLines(stderr: string): string[] {
  return stderr.split('\n').filter((line) => line !== '' && !/^(#|go: (downloading|finding|found) )/.test(line));
}

/** Go's first error, with a count of the remaining lines. */
export function firstError(stderr: string): string {
  const [first, ...rest] = errorLines(stderr);
  return `${first}${rest.length > 0 ? ` (and ${plural(rest.length, 'more line')})` : ''}`;
}

/** Reads the output of `go build`. On a full disk, Go's linker truncates it and reports success. */
export function readBuilt(path: string): Uint8Array {
  const built = readFileSync(path);
  if (isTruncated(built)) throw new DiskFullError('ENOSPC', dirname(path));
  return built;
}

/** Parses the concatenated, indented objects that `go list -json` prints. */
export function parseObjects<T>(stdout: string): T[] {
  return JSON.parse(`[${stdout.replace(/^\}\n\{/gm, '},{')}]`) as T[];
}
