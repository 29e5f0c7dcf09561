import { symlinkSync } from 'node:fs';
import { expect, test } from 'vitest';
import { commit, enterProject, git, writeFiles } from '../app/subjects/project.testkit.ts';
import { type Repository, repositoryOf } from './git.ts';
import { findLocalSettings } from './local-settings.ts';

const found = async (command: string): Promise<string[]> =>
  (await findLocalSettings((await repositoryOf('.')) as Repository, command, process.cwd())).map(({ name }) => name);

const TRACKED = {
  Makefile: `-include tuning.h
all: deps.txt table.json .env .envrc
deps.txt:\n\ttouch deps.txt
table.json:\n\tnode table.mjs > table.json
.env .envrc: template\n\tcp template $@`,
  template: 'change me',
  'src/auth.local.ts': '',
  'src/config.ts': '',
};

const SETTINGS = {
  '.env': 'edited',
  '.env.production': 'A=1',
  '.npmrc': 'a=1',
  '.cargo/config.toml': '[build]',
  'build/flags.local.mk': 'A=1',
  'compose.override.yaml': 'services: {}',
  fanout: '3',
  'fast.local': '',
  'secrets/release.key': '\0',
  'src/local_settings.py': 'A = 1',
  'tuning.h': '#define A 1',
};

const OUTPUT = {
  '.envrc': 'change me',
  'CMakeCache.txt': 'A=1',
  app: '\0ELF',
  'build/flags.mk': 'A=1',
  'deps.txt': 'done',
  'dist/local.js': 'a',
  'image.stamp': '1',
  'objects/a.o': '\0',
  'objects/list': 'a.o',
  'package-lock.json': '{}',
  'pgdata/PG_VERSION': '15',
  'pgdata/base/1': '\0',
  'schema.json': '{"comment": "Generated file"}',
  'src/api.pb.go': 'package api',
  'src/auth.local.js': 'a',
  'src/config.js': 'a',
  start: '#!/bin/sh',
  'table.json': '[]',
};

test('of the ignored files, a clone gets the settings, and nothing that a build has written', async () => {
  const ignored = Object.keys({ ...SETTINGS, ...OUTPUT }).map((name) => name.replace(/^(?!src)([^/]+)\/.*/, '$1'));
  commit(enterProject({}), { ...TRACKED, '.gitignore': ignored.map((name) => `/${name}`).join('\n') });
  writeFiles('.', { ...SETTINGS, ...OUTPUT });
  expect(await found('make')).toEqual(Object.keys(SETTINGS).sort());
});

test('settings may be untracked, overlooked by git, behind a link or in a submodule, unlike a change', async () => {
  const root = enterProject({ secret: 'A=1' });
  commit('lib', { '.gitignore': 'flags' });
  commit('work', { '.gitignore': '.env', 'app.local.yaml': 'a', 'other.local.yaml': 'a' });
  process.chdir('work');
  git('.', 'submodule', 'add', `${root}/lib`);
  git('.', 'update-index', '--skip-worktree', 'app.local.yaml');
  symlinkSync('../secret', '.env');
  const changes = { 'other.local.yaml': 'b', 'new.yaml': 'b', 'local.go': 'b' };
  writeFiles('.', { ...changes, 'app.local.yaml': 'b', 'local.mk': 'b', 'lib/flags': 'b' });
  expect(await found('')).toEqual(['.env', 'app.local.yaml', 'lib/flags', 'local.mk']);
});

test.each(['test -f dev.env && . ./dev.env; echo a:b', 'docker run --env-file dev.env pg:15'])(
  'a colon in the command makes no file a target: %s',
  async (build) => {
    commit(enterProject({}), { '.gitignore': 'dev.env' });
    writeFiles('.', { 'dev.env': 'N=3' });
    expect(await found(build)).toEqual(['dev.env']);
  },
);
