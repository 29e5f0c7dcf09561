/** Builds a Go service for the simulator, in a directory of the cache that belongs to its source. */

import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { type CodeCoverage, coverageOfBlocks } from '../../../../domain/model/systems/code-coverage.ts';
import { type GoSource, isPublished } from '../../../../domain/model/systems/go-source.ts';
import { removeFile } from '../../../../harness/host/directories.ts';
import { cacheDirectory, markUsed, trimCache } from '../../../sandbox/build-cache.ts';
import { readBuilt, runGo } from '../../../sandbox/go-command.ts';
import { loadProgram } from '../../../sandbox/load-program.ts';
import type { StartProgram } from '../../../sandbox/program.ts';
import { CoverageCounters } from '../coverage-counters.ts';
import { withLock } from './build-lock.ts';
import { type BuildInfo, compileService } from './compile-service.ts';
import { shortNameOf } from './other-source.ts';
import { goPath } from './overlay.ts';

const COMMAND_START = 'hearsay.commandStartMs';
/**
 * In a worker thread, when its command started. A build that began later is current, so the threads of a search share
 * one.
 */
const commandStartMs = getEnvironmentData(COMMAND_START) as number | undefined;
if (commandStartMs === undefined) setEnvironmentData(COMMAND_START, Date.now());

export interface BuiltService extends BuildInfo {
  /** The SHA-256 hash of the program. */
  readonly digest: string;
}

export interface CountedService extends BuiltService {
  /** What its processes in this thread have executed. */
  readonly counters: CoverageCounters;
}

/** The latest build of each source in this thread. */
const latest = new Map<string, CountedService>();

/** Returns the compiled program. Throws a UserError that names the package and the way out if it cannot be built. */
export function buildService(source: GoSource): Uint8Array {
  return inBuildDirectory(source, (directory) => {
    const [output, stamp] = [join(directory, 'service.wasm'), join(directory, 'checked')];
    const infoFile = join(directory, 'info.json');
    const read = (bytes: Uint8Array): Uint8Array => {
      const [key, info] = [JSON.stringify(source), JSON.parse(readFileSync(infoFile, 'utf8')) as BuiltService];
      const before = latest.get(key);
      const counters = before?.digest === info.digest ? before.counters : new CoverageCounters(info.covered);
      latest.set(key, { ...info, counters });
      return bytes;
    };
    const checkedMs = existsSync(stamp) ? Number(readFileSync(stamp, 'utf8')) : 0;
    if (commandStartMs !== undefined && checkedMs >= commandStartMs) return read(readBuilt(output));
    if (!existsSync(output))
      process.stderr.write(`building ${shortNameOf(source)} with Go (first run only, up to a few minutes)\n`);
    const fileId = (): number | undefined => statSync(output, { throwIfNoEntry: false })?.ino;
    const [startMs, before] = [Date.now(), fileId()];
    removeFile(stamp);
    // Go would take a truncated file, left by an interrupted build or a full disk, as up to date.
    if (checkedMs === 0) removeFile(output);
    const info = compileService(source, directory, output);
    const built = readBuilt(output);
    writeFileSync(infoFile, JSON.stringify({ ...info, digest: createHash('sha256').update(built).digest('hex') }));
    writeFileSync(stamp, String(startMs));
    if (fileId() !== before) trimCache();
    return read(built);
  });
}

const builtAhead = new WeakMap<GoSource, Uint8Array>();

/**
 * Builds the program that the next `loadService` of this source loads. Even a build that is up to date takes Go a
 * second or more.
 */
export function buildAhead(source: GoSource): void {
  builtAhead.set(source, buildService(source));
}

/** Describes the program that this thread last built from the source, and builds it if there is none. */
export function latestBuild(source: GoSource): CountedService {
  if (!latest.has(JSON.stringify(source))) buildAhead(source);
  return latest.get(JSON.stringify(source)) as CountedService;
}

/** Returns what was executed by the source's processes that have ended in this thread since the last call. */
export function takeCodeCoverage(source: GoSource | undefined): CodeCoverage | undefined {
  const build = source && latest.get(JSON.stringify(source));
  return build && coverageOfBlocks(build.covered, build.counters.take().blocks);
}

export function loadService(source: GoSource): StartProgram {
  const built = builtAhead.get(source) ?? buildService(source);
  builtAhead.delete(source);
  const { counters } = latestBuild(source);
  return loadProgram(built, source.package, (guest) => counters.watch(guest));
}

/** Calls `use` with the source's directory in the cache, which no other thread or process uses meanwhile. */
export function inBuildDirectory<T>(source: GoSource, use: (directory: string) => T): T {
  const cache = cacheDirectory();
  const { stdout: go } = runGo(['env', 'GOROOT', 'GOVERSION', 'GOFLAGS'], { given: source.package, cwd: cache });
  const paths = [isPublished(source.package) || resolve(source.package), source.glue && resolve(source.glue)];
  const key = createHash('sha256').update(JSON.stringify([source, paths, go, goPath()]));
  const directory = join(cache, `${key.digest('hex')}.build`);
  mkdirSync(directory, { recursive: true });
  markUsed(directory);
  return withLock(directory, () => use(directory));
}
