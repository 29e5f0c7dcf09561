/** Builds a Go service for the simulator, in a directory of the cache that belongs to its source. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { cacheDirectory, markUsed, trimCache } from '../../sandbox/build-cache.ts';
import { readBuilt, runGo } from '../../sandbox/go-command.ts';
import { loadProgram } from '../../sandbox/load-program.ts';
import type { StartProgram } from '../../sandbox/program.ts';
import { withLock } from './build-lock.ts';
import { compileService } from './compile-service.ts';
import { type GoSource, isPublished } from './go-source.ts';
import { goPath } from './overlay.ts';

const COMMAND_START = 'hearsay.commandStartMs';
/** In a worker thread, when its command started. A build that began later is current, so the threads of a search share one. */
const commandStartMs = getEnvironmentData(COMMAND_START) as number | undefined;
if (commandStartMs === undefined) setEnvironmentData(COMMAND_START, Date.now());

/** Returns the compiled program. Throws a UserError that names the package and the way out if it cannot be built. */
export function buildService(source: GoSource): Uint8Array {
  return inBuildDirectory(source, (directory) => {
    const [output, stamp] = [join(directory, 'service.wasm'), join(directory, 'checked')];
    const checkedMs = existsSync(stamp) ? Number(readFileSync(stamp, 'utf8')) : 0;
    if (commandStartMs !== undefined && checkedMs >= commandStartMs) return readBuilt(output);
    if (!existsSync(output))
      process.stderr.write(`building ${basename(source.package)} with Go (first run only, up to a few minutes)\n`);
    const fileId = (): number | undefined => statSync(output, { throwIfNoEntry: false })?.ino;
    const [startMs, before] = [Date.now(), fileId()];
    rmSync(stamp, { force: true });
    // Go would take a truncated file, left by an interrupted build or a full disk, as up to date.
    if (checkedMs === 0) rmSync(output, { force: true });
    compileService(source, directory, output);
    const built = readBuilt(output);
    writeFileSync(stamp, String(startMs));
    if (fileId() !== before) trimCache();
    return built;
  });
}

const builtAhead = new WeakMap<GoSource, Uint8Array>();

/** Builds the program that the next `loadService` of this source loads. Even a build that is up to date takes Go a second or more. */
export function buildAhead(source: GoSource): Uint8Array {
  const built = buildService(source);
  builtAhead.set(source, built);
  return built;
}

export function loadService(source: GoSource): StartProgram {
  const built = builtAhead.get(source) ?? buildService(source);
  builtAhead.delete(source);
  return loadProgram(built, source.package);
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
