/** Runs the tests of `.ci/run` against a mutant, in a copy of the checkout. */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { Scratch } from '../../harness/host/scratch.ts';
import { type Mutant, mutate, ROOT } from './draw.ts';

/** A mutant that loops forever is killed by these. */
const TIMEOUT_MS = { some: 5 * 60_000, all: 30 * 60_000 };

/** Resolves to the first test file that fails. */
async function firstFailure(cwd: string, project: string, paths: readonly string[]): Promise<string | undefined> {
  const serial = project === 'kernel' ? ['--no-file-parallelism'] : [];
  const args = ['run', '--project', project, '--tags-filter', '!slow', '--bail', '1', '--passWithNoTests', ...serial];
  // A worker in an endless loop outlives vitest, so `timeout` signals the whole process group.
  const limit = ['--signal=KILL', `${TIMEOUT_MS[paths.length > 0 ? 'some' : 'all'] / 1000}`];
  const options = { cwd, env: { NO_COLOR: '1' }, reject: false, all: true } as const;
  const { failed, signal, all } = await execa(
    'timeout',
    [...limit, 'node_modules/.bin/vitest', ...args, ...paths],
    options,
  );
  if (!failed || signal === 'SIGKILL') return failed ? 'a timeout' : undefined;
  if (/Worker exited unexpectedly/.test(all)) return 'a crash of the tests';
  const file = / FAIL .*?(\S+\.test\.ts)/.exec(all)?.[1];
  if (file === undefined) throw new Error(`the tests did not run:\n${all.slice(-2000)}`);
  return file;
}

/** `killerOf` resolves to the test file that fails with the mutant and passes without it. */
export async function withCopy(
  use: (killerOf: (mutant: Mutant, isNearOnly: boolean) => Promise<string | undefined>) => Promise<void>,
): Promise<void> {
  const scratch = new Scratch();
  const copy = scratch.path;
  try {
    const { stdout } = await execa('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
      cwd: ROOT,
    });
    for (const file of [...stdout.split('\0'), '.git', 'node_modules'])
      if (file !== '' && existsSync(join(ROOT, file)))
        cpSync(join(ROOT, file), join(copy, file), { recursive: true, verbatimSymlinks: true });
    await use(async (mutant, isNearOnly) => {
      const path = join(copy, mutant.file);
      const original = readFileSync(path, 'utf8');
      const beside = ['default', [dirname(mutant.file)]] as const;
      const near = ['default', 'deep'].map((project) => [project, mutant.near] as const);
      const all = isNearOnly ? [] : ['default', 'deep', 'kernel'].map((project) => [project, []] as const);
      for (const [project, paths] of [beside, ...near, ...all]) {
        writeFileSync(path, mutate(original, mutant));
        const killer = await firstFailure(copy, project, paths).finally(() => writeFileSync(path, original));
        if (killer === undefined) continue;
        if (killer.endsWith('.ts') && (await firstFailure(copy, project, [killer])) !== undefined)
          throw new Error(`${killer} also fails without a mutant`);
        return killer;
      }
      return undefined;
    });
  } finally {
    scratch.remove();
  }
}
