/**
 * Keeps the output of another revision's build from reaching the working tree's build through a cache.
 *
 * make, cargo and Maven reuse any output that is newer than its source. Their output directory may be shared in ways
 * that hearsay cannot see, so each build must start with sources that are newer than all output. A fresh checkout is;
 * the working tree's files are touched.
 */
import { existsSync, lutimesSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { removeFile } from '../../host/directories.ts';
import { UNDO_FILE } from '../../host/scratch.ts';
import { writeAtomically } from '../../run/store/store.ts';
import { tryGit } from './git.ts';
import { type Sources, statsOf } from './sources.ts';

/** Longer than a tick of the clock that file times come from. The make of macOS compares whole seconds. */
export const FILE_CLOCK_TICK_MS = process.platform === 'darwin' ? 1000 : 20;
/** Node sets file times in microseconds. */
const STEP_MS = 0.002;

/** Call it before the revision is built, and `touchSources` afterwards. If hearsay is killed, the watchdog does that. */
export async function separateCaches(sources: Sources, commit: string, scratch: string): Promise<void> {
  writeAtomically(join(scratch, UNDO_FILE), JSON.stringify(sources));
  // File times do not help in BuildKit, whose cached COPY layers keep their earlier ones.
  for (const name of sources.names.filter((each) => /(docker|container)file/i.test(each))) {
    const path = join(sources.trees.old, name);
    const text = statsOf(path)?.isFile() ? readFileSync(path, 'latin1') : '';
    const own = withOwnCacheMounts(text, `hearsay-${commit.slice(0, 12)}-`);
    if (own === text) continue;
    await tryGit({ cwd: dirname(path) }, 'update-index', '--assume-unchanged', '--', basename(path));
    writeFileSync(path, own, 'latin1');
  }
}

/** A cache mount's id defaults to its target (Dockerfile reference, RUN --mount=type=cache). */
export function withOwnCacheMounts(dockerfile: string, prefix: string): string {
  return dockerfile.replace(/--mount=(?:\\\r?\n|"[^"\n]*"|\S)+/g, (mount) => {
    if (!/\btype=["']?cache\b/i.test(mount)) return mount;
    if (/\bid=/i.test(mount)) return mount.replace(/\bid=/i, `id=${prefix}`);
    const target = /\b(?:target|dst|destination)=["']?([^\s,"'\\]*)/i.exec(mount)?.[1];
    return mount.replace(/\btype=/i, () => `id=${prefix}${target},type=`);
  });
}

/**
 * While git applies commits, it keeps the index in memory across its hooks, and takes a touched file for a local change.
 * It reads the index again after a command of `rebase --exec`. Linux only.
 */
async function isApplyingCommits(cwd: string): Promise<boolean> {
  if (process.env.GIT_EXEC_PATH === undefined || !existsSync('/proc')) return false;
  const done = resolve(cwd, (await tryGit({ cwd }, 'rev-parse', '--git-dir')).stdout, 'rebase-merge/done');
  if (existsSync(done) && /(^|\n)(x|exec) .*\s*$/.test(readFileSync(done, 'utf8'))) return false;
  return readdirSync('/proc').some((pid) => {
    try {
      const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8');
      return (
        /^[^\0]*git\0(-.*\0)?(rebase|am|cherry-pick|revert)\0/.test(command) && readlinkSync(`/proc/${pid}/cwd`) === cwd
      );
    } catch {
      return false;
    }
  });
}

export interface TouchedSources {
  /** A changed file that could not be touched, because it belongs to another user or git is applying commits. */
  readonly refused: string | undefined;
  /** Once the working tree is built, gives the files that both revisions share their earlier times back. */
  restore(): void;
}

/** Keeps the order of the times, which tells make whether a tracked file must be generated again. */
export async function touchSources({ trees, names, changed }: Sources, scratch: string): Promise<TouchedSources> {
  await sleep(FILE_CLOCK_TICK_MS);
  const mayTouch = !(await isApplyingCommits(trees.working));
  const timeOf = (name: string): number | undefined => statsOf(join(trees.working, name))?.mtimeMs;
  const setTime = (name: string, ms: number): number | undefined => {
    try {
      lutimesSync(join(trees.working, name), new Date(), ms / 1000);
      return timeOf(name);
    } catch {
      return undefined;
    }
  };
  const differing = new Set(changed);
  let nextMs = Date.now();
  const files = names
    .flatMap((name) => [timeOf(name) ?? []].flat().map((earlierMs) => ({ name, earlierMs })))
    .sort((a, b) => a.earlierMs - b.earlierMs)
    .map((file, index, all) => {
      if (file.earlierMs !== all[index - 1]?.earlierMs) nextMs += STEP_MS;
      return { ...file, touchedMs: mayTouch ? setTime(file.name, nextMs) : undefined };
    });
  removeFile(join(scratch, UNDO_FILE));
  // Otherwise the next output could be older than its source.
  await sleep(FILE_CLOCK_TICK_MS);
  return {
    refused: files.find(({ name, touchedMs }) => touchedMs === undefined && differing.has(name))?.name,
    restore() {
      for (const { name, earlierMs, touchedMs } of files)
        if (!differing.has(name) && timeOf(name) === touchedMs) setTime(name, earlierMs);
    },
  };
}
