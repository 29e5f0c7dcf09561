/** A project with an old and a new revision, and the old side that hearsay builds of it. */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import type { AnySystem } from '../../../domain/model/system.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { adapterOf, commit, enterProject, git, writeFiles } from '../../app/subjects/project.testkit.ts';
import { readSuite } from '../../gates/suite/file/read-suite.ts';
import type { Scenario } from '../../gates/suite/suite.ts';
import { withBuilds } from './builds.ts';
import type { LocatedSide } from './locate-side.ts';

export type Files = Readonly<Record<string, string>>;

export const suiteOf = (text: string): Files => ({ 'hearsay.yaml': `${text}\nscenarios:\n  crash: { kill: one }\n` });
export const ADAPTER = {
  ...suiteOf('system: ./hearsay/adapter.mjs'),
  'hearsay/adapter.mjs': adapterOf('sh', '../service.mjs'),
};
export const BUILD = 'build: mkdir -p bin && cp source bin/app';
export const script = (word: string): string => `#!/bin/sh\n# ${word}\n`;

export const commandOf = ({ subject }: LocatedSide) => (subject.only as AnySystem).command({} as never);

/** Commits `old`, and leaves `changes` uncommitted. Returns a check that nothing has changed since. */
export function project(old: Files, changes: Files = {}): () => void {
  const root = enterProject({});
  commit('work', { '.gitignore': 'bin\nnode_modules\nruns\n', ...old });
  writeFiles('work', changes);
  mkdirSync('tmp');
  vi.stubEnv('TMPDIR', join(root, 'tmp'));
  vi.stubEnv('XDG_STATE_HOME', join(root, 'state'));
  onTestFinished(() => void vi.unstubAllEnvs());
  process.chdir('work');
  const state = () => [
    ...['status --porcelain', 'diff', 'ls-files --stage', 'worktree list'].map((args) =>
      git(join(root, 'work'), ...args.split(' ')),
    ),
    readdirSync(join(root, 'tmp')).filter((name) => name.startsWith('hearsay-')),
  ];
  const before = state();
  return () => expect(state()).toEqual(before);
}

/** `versions` has the words OLD and NEW in the files that the old side runs, once both sides are built. */
export function oldSide(file?: string, flags = {}) {
  const [suite, lines] = [readSuite(file), [] as string[]];
  return withBuilds(
    suite,
    { against: 'HEAD', build: true, log: (line) => lines.push(line), ...flags },
    async (builds) => {
      const side = builds.baselineOf?.(suite.scenarios[0] as Scenario) as LocatedSide | undefined;
      const files = [
        side?.build?.parts.flatMap(({ files = [] }) => files) ?? [],
        side?.request?.planning.config ?? [],
      ].flat();
      const versions = new Set(files.flatMap((path) => readFileSync(path, 'utf8').match(/(?<= )(OLD|NEW)$/gm) ?? []));
      return { ...builds, side, versions: [...versions], log: lines.join('\n') };
    },
  );
}

/** `@` is the directory around the working tree. */
export function building(build: string, files: Files = {}): void {
  project({});
  const all = { source: script('OLD'), ...suiteOf(`system: serf\nbinary: bin/app\nbuild: ${build}`), ...files };
  commit('.', JSON.parse(JSON.stringify(all).replaceAll('@', resolve('..'))));
  writeFiles('.', { source: script('NEW') });
}

export const unknownFor = (text: string) => ({ exitCode: EXIT.unknown, message: expect.stringContaining(text) });
