import { join } from 'node:path';
import { expect, test } from 'vitest';
import { enterProject, writeFiles } from '../../subjects/project.testkit.ts';
import { buildLines } from './build-lines.ts';
import { namedPaths } from './named-paths.ts';
import { sharedOutputs } from './shared-outputs.ts';

const COMMAND = 'the build command';
const Makefile = '.PHONY: all install\nPREFIX ?= $(SHARED)\nall:\n\tcc a.c\ninstall: all\n\tcp a $(PREFIX)/bin\n';
const SCRIPTS = { 'package.json': '{"scripts": {\n"build": "tsc",\n"deploy": "cp a /tmp/shared"\n}}' };

test.each<[string, Record<string, string>, string[]]>([
  ['make', { Makefile }, []],
  ['make install', { Makefile }, ['Makefile:2']],
  ['make -C lib', { 'lib/Makefile': '/tmp/shared/a: a.c\n\tcc -o $@ a.c' }, ['lib/Makefile:1']],
  ['npm run build', SCRIPTS, []],
  ['npm run deploy', SCRIPTS, ['package.json:3']],
  ['./ci/build', { 'ci/build': '#!/bin/sh\n# /tmp/a\ncp a "$SHARED/a"' }, ['ci/build:3']],
  ['sh -e build.sh', { 'build.sh': 'cp source \\\n  /tmp/a' }, ['build.sh:2']],
  ['cp service.mjs out', { 'service.mjs': "open('/tmp/data')" }, []],
  ['go build -o ~/bin/a', {}, [COMMAND]],
  ['go install ./cmd/a', {}, [COMMAND]],
  ['go install example.com/tool@v1 && ~/go/bin/tool > /dev/null 2> /tmp/a.log', {}, []],
  ["PATH=$SHARED/bin:$PATH cc -I/usr/local/include a.c && sed '/a/d' b", {}, []],
  ['pip install .', {}, [COMMAND]],
  ['python3 -m venv .venv && .venv/bin/pip install .', {}, []],
  ['docker run -v $PWD:/tmp/src -w /tmp/src -v modules:/go/pkg/mod golang go build', {}, []],
  ['docker run \\\n  -v target:/src/target rust cargo build', {}, [COMMAND]],
])('finds the lines of %j that write outside the checkout', (command, files, expected) => {
  const root = enterProject({});
  const trees = { working: join(root, 'work'), old: join(root, 'scratch/work') };
  writeFiles(trees.old, files);
  const sources = { trees, names: Object.keys(files), changed: [] };
  const lines = buildLines(command, trees.old, sources);
  const found = sharedOutputs(lines, namedPaths(lines, { SHARED: join(root, 'shared') }), sources);
  expect(found.map(({ source }) => source)).toEqual(expected);
});
