/**
 * Builds and runs a commit and its baseline: paired if the builds are shown to be apart, and otherwise each directly
 * after its build.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isSameBuild } from '../../../domain/model/recorded/build.ts';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { SUMMARY_FILE } from '../../../domain/slo/summary.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { createOutputDirectory } from '../../app/execution/files.ts';
import {
  type BuiltRevision,
  fileClockMs,
  filesWrittenSince,
  keepBuild,
  whyNotDistinct,
  whyNotKept,
} from '../../revisions/keep-build.ts';
import type { Job } from './job.ts';

export interface Sides {
  readonly job: Job;
  /** The working tree, which has the commit under test. */
  readonly cwd: string;
  log(line: string): void;
}

/** Whether `nemesis` ended with a result for the gate to evaluate, rather than with an error. */
export const hasResult = (code: number, { out }: Job): boolean =>
  code < EXIT.usage && existsSync(join(out, 'after', SUMMARY_FILE));

/** Returns the exit code of the command that ran this commit. */
export async function runCommit(sides: Sides): Promise<number> {
  const { job, cwd, log } = sides;
  if (job.buildCommand !== '' && job.pendingIn(cwd).exposure !== undefined) {
    log("an earlier comparison has not finished, so build caches may hold another revision's code");
    await renewCaches(sides);
  }
  return buildAndRun(sides);
}

async function buildAndRun(sides: Sides): Promise<number> {
  const { job, cwd } = sides;
  return (await job.build(cwd)) ? job.runSide('after', cwd) : reportBrokenBuild(sides);
}

function reportBrokenBuild({ job, log }: Sides): number {
  log(`failed: this commit does not build: ${job.buildCommand}`);
  return exitCodeFor({ invalid: true });
}

const inTurn = (why: string): string => `each side runs directly after its own build, because ${why}`;

/**
 * Returns the exit code of the command that ran this commit. If the baseline does not build or start, only this commit
 * has runs.
 */
export async function runWithBaseline(commit: string, sides: Sides): Promise<number> {
  const { job, cwd, log } = sides;
  const baseline = await buildBaseline(commit, sides);
  if (baseline === undefined) return renewCaches(sides).then(() => buildAndRun(sides));
  const { checkout, scratch, old } = baseline;
  const kept =
    old === undefined ? 'the baseline cannot be loaded' : (whyNotKept(old) ?? (await tryToKeep(old, scratch, job)));
  if (old === undefined || typeof kept === 'string') {
    log(inTurn(String(kept)));
    await job.runSide('before', checkout);
    await renewCaches(sides);
    return buildAndRun(sides);
  }
  await renewCaches(sides);
  if (!(await job.build(cwd))) return reportBrokenBuild(sides);
  const paired = await runPaired(old, kept, sides);
  if (typeof paired === 'number') return paired;
  log(inTurn(paired));
  return runBaselineLast(commit, sides);
}

async function buildBaseline(commit: string, { job, cwd, log }: Sides) {
  const { directory: checkout, scratch, build: buildIt } = await job.checkOut(commit, cwd);
  const startMs = await fileClockMs(scratch);
  if (!(await buildIt())) {
    log(`the baseline ${commit} does not build`);
    return undefined;
  }
  const build = await job.identify(checkout);
  const old = build && {
    build,
    checkout,
    written: job.buildCommand === '' ? undefined : filesWrittenSince(startMs, build),
  };
  return { checkout, scratch, old };
}

/**
 * The baseline may have installed anywhere, and make or cargo would take its output for newer than the working tree. A
 * build in a new checkout of this commit replaces that output. If it fails, the working tree's build says why.
 */
async function renewCaches({ job, cwd, log }: Sides): Promise<void> {
  if (job.buildCommand === '') return;
  log("building a copy of this commit, to replace the baseline's output in shared caches");
  if (await (await job.checkOut(undefined, cwd)).build()) job.pendingIn(cwd).clear();
}

function tryToKeep(old: BuiltRevision, scratch: string, { cleanup }: Job): Promise<string[] | string> {
  return keepBuild(old, scratch, cleanup).catch((error: Error) => `the baseline cannot be kept: ${error.message}`);
}

/** Returns the exit code, or why the sides cannot run together. */
async function runPaired(
  old: BuiltRevision,
  kept: readonly string[],
  { job, cwd, log }: Sides,
): Promise<number | string> {
  const next = await job.identify(cwd);
  const why = next === undefined ? 'this commit cannot be loaded' : whyNotDistinct(old, next);
  if (why !== undefined) return why;
  // `--against` refuses a checkout if the command has no relative path.
  for (const against of [[old.checkout, ...kept], kept]) {
    if (against.length === 0 || !isSameBuild(old.build, await job.identify(cwd, against))) continue;
    log('both builds run side by side');
    const output = createOutputDirectory(job.out, 'give each use of the action its own input name');
    const code = await job.runPaired(against, cwd);
    if (hasResult(code, job)) return code;
    output.discard();
    return 'they did not run side by side';
  }
  return 'the baseline shares files with this commit';
}

/** For a commit that has just been built. */
async function runBaselineLast(commit: string, sides: Sides): Promise<number> {
  const { job, cwd, log } = sides;
  const code = await job.runSide('after', cwd);
  if (!hasResult(code, job)) return code;
  const baseline = await buildBaseline(commit, sides);
  if (baseline !== undefined) await job.runSide('before', baseline.checkout);
  // Later steps of the workflow expect this commit's build, and may publish it.
  await renewCaches(sides);
  if (await job.build(cwd)) return code;
  log("failed: the build failed when it ran again, so what it installs may still be the baseline's");
  return EXIT.unavailable;
}
