import { join } from 'node:path';
import { expect, test } from 'vitest';
import { enterProject, writeFiles } from '../../app/subjects/project.testkit.ts';
import { buildLines } from './build-lines.ts';
import { namedPaths } from './named-paths.ts';

const Makefile = '.PHONY: all install\nPREFIX ?= $(SHARED)\nall:\n\tcc a.c\ninstall: all\n\tcp a $(PREFIX)/bin\n';
const SCRIPTS = { 'package.json': '{"scripts": {\n"build": "tsc",\n"deploy": "cp a /shared"\n}}' };

test.each<[string, Record<string, string>, string[]]>([
  ['make', { Makefile }, []],
  ['make install', { Makefile }, ['/shared']],
  ['make -C lib', { 'lib/Makefile': '/shared/a: a.c\n\tcc -o $@ a.c' }, ['/shared/a']],
  ['npm run build', SCRIPTS, []],
  ['npm run deploy', SCRIPTS, ['/shared']],
  ['./ci/build', { 'ci/build': '#!/bin/sh\n# /other\ncp a "$SHARED/a"' }, ['/shared/a']],
  ['sh -e build.sh', { 'build.sh': 'cp source \\\n  /shared/a' }, ['/shared/a']],
  ['cp service.mjs out', { 'service.mjs': "open('/shared')" }, []],
])('finds the absolute paths that %j reaches', (command, files, expected) => {
  const root = enterProject({});
  const trees = { working: join(root, 'work'), old: join(root, 'scratch/work') };
  writeFiles(trees.old, files);
  const lines = buildLines(command, trees.old, { trees, names: Object.keys(files), changed: [] });
  expect(namedPaths(lines, { SHARED: '/shared' }).map(({ path }) => path)).toEqual(expected);
});
