/** Real checkouts, builds and digests. In place of a run, the job notes which commit's code it would have tested. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { commit, enterProject, git, writeFiles } from '../../app/subjects/project.testkit.ts';
import { Job } from './job.ts';
import { runCommit, runWithBaseline } from './run-sides.ts';

interface Case {
  /** `@` is a directory outside the checkouts. */
  readonly build: string;
  readonly binary: string;
  /** The file that really has the commit's code, if it is not the binary. */
  readonly code?: string;
  readonly failsTogether?: true;
}

function enterRunner(files: Record<string, string>): string {
  const root = enterProject(files);
  vi.stubEnv('XDG_STATE_HOME', join(root, 'state'));
  return root;
}
afterEach(() => void vi.unstubAllEnvs());

const link = (path: string, source = 'source'): string => `cat /usr/bin/true ${source} > ${path}; chmod +x ${path}`;
const PAIRED = ['old with new'];

test.each<[string, Case, string[]]>([
  ['a binary in the checkout', { build: link('app'), binary: './app' }, PAIRED],
  ['an installed binary', { build: link('@/app'), binary: '@/app' }, PAIRED],
  [
    'an installed link to the checkout',
    { build: `${link('real')}; ln -sf "$PWD/real" @/app`, binary: '@/app' },
    PAIRED,
  ],
  [
    'a binary that is rebuilt only if it is outdated',
    { build: `[ @/app -nt source ] || { ${link('@/app')}; }`, binary: '@/app' },
    PAIRED,
  ],
  [
    'a package that an interpreter loads',
    { build: 'cp source @/package', binary: '/usr/bin/true', code: '@/package' },
    ['before: old', 'after: new'],
  ],
  [
    'a package that a changed script loads',
    { build: 'cp source @/package; install source app', binary: './app', code: '@/package' },
    ['before: old', 'after: new'],
  ],
  [
    'a plugin of an unchanged binary',
    { build: `cp source @/plugin; ${link('app', '')}`, binary: './app', code: '@/plugin' },
    ['after: new', 'before: old'],
  ],
  [
    'a link to an installed binary',
    { build: `${link('@/app')}; ln -sf @/app app`, binary: './app' },
    ['after: new', 'before: old'],
  ],
  [
    'a binary whose copy does not start',
    { build: link('@/app'), binary: '@/app', failsTogether: true },
    ['after: new', 'before: old'],
  ],
])(
  'each side tests its own build of %s',
  { tags: ['slow'] },
  async (_, { build, binary, code = binary, failsTogether }, expected) => {
    const root = enterRunner({});
    const cwd = join(root, 'work');
    const base = commit(cwd, { source: 'old' });
    commit(cwd, { source: 'new' });
    const placed = (text: string): string => text.replaceAll('@', root);
    const versionIn = (directory: string, file = code) =>
      readFileSync(resolve(directory, placed(file)), 'latin1').slice(-3);
    const tested: string[] = [];
    const note = (text: string): number => {
      tested.push(text);
      writeFiles(root, { 'out/after/summary.json': '' });
      return EXIT.ok;
    };
    const environment = {
      ARGS: placed(`--system serf --binary ${binary}`),
      BUILD: placed(build),
      RUNS: '7',
      OUT: join(root, 'out'),
    };
    const job = new Job(environment, new AbortController().signal);
    job.runSide = async (side, directory) => note(`${side}: ${versionIn(directory)}`);
    job.runPaired = async (against) => {
      if (failsTogether) return EXIT.unavailable;
      return note(`${versionIn(cwd, (await job.identify(cwd, against))?.parts[0]?.path)} with ${versionIn(cwd)}`);
    };
    await runWithBaseline(base, { job, cwd, log: () => undefined });
    expect(tested).toEqual(expected);
    expect(await job.cleanUp()).toEqual([]);
    expect(git(cwd, 'worktree', 'list').split('\n')).toHaveLength(1);
    expect(versionIn(cwd)).toBe('new');
  },
);

test("gives no result if the baseline's build may still be installed", async () => {
  const root = enterRunner({ 'out/after/summary.json': '' });
  const cwd = join(root, 'work');
  const base = commit(cwd, { source: 'same' });
  const BUILD = `echo >> ${root}/builds; test $(wc -l < ${root}/builds) -lt 6; ${link(`${root}/app`)}`;
  const environment = { ARGS: `--system serf --binary ${root}/app`, BUILD, RUNS: '7', OUT: join(root, 'out') };
  const job = new Job(environment, new AbortController().signal);
  job.runSide = async () => EXIT.ok;
  expect(await runWithBaseline(base, { job, cwd, log: () => undefined })).toBe(EXIT.unavailable);
  expect(await job.cleanUp()).toEqual([]);
});

test('the next job replaces what the baseline of a cancelled one has left in a cache', async () => {
  const root = enterRunner({});
  const cwd = join(root, 'work');
  const base = commit(cwd, { source: 'old' });
  commit(cwd, { source: 'new' });
  const BUILD = `echo >> ${root}/builds; [ ${root}/app -nt source ] || cp source ${root}/app`;
  const environment = { ARGS: `--system serf --binary ${root}/app`, BUILD, OUT: join(root, 'out') };
  const read = (file: string): string => readFileSync(join(root, file), 'utf8');
  const cancelled = new Job(environment, new AbortController().signal);
  cancelled.identify = () => Promise.reject(new Error('cancelled'));
  await expect(runWithBaseline(base, { job: cancelled, cwd, log: () => undefined })).rejects.toThrow('cancelled');
  await cancelled.cleanUp();
  expect(read('app')).toBe('old');
  // The first builds a copy too, and the second need not.
  for (const builds of [3, 4]) {
    const job = new Job(environment, new AbortController().signal);
    job.runSide = async () => EXIT.ok;
    await runCommit({ job, cwd, log: () => undefined });
    await job.cleanUp();
    expect([read('app'), read('builds').length]).toEqual(['new', builds]);
  }
});
