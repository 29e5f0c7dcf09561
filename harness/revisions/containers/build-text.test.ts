import { expect, test } from 'vitest';
import { linesOf } from '../isolation/build-lines.ts';
import { findNetworkClient } from './build-text.ts';

const UP = 'docker compose up -d --wait db';

test.each<[build: string, files: Record<string, string>, program: string | undefined]>([
  [`${UP} && docker compose run --rm migrate 2>&1 | tee log; CGO_ENABLED=0 go build -o bin/app .`, {}, undefined],
  [`${UP}; docker compose exec -T db sh -c 'until pg_isready; do psql; done'`, {}, undefined],
  ['./build.sh', { 'build.sh': `if true; then\n${UP} \\\n  --no-color\nfi` }, undefined],
  ['make', { Makefile: `TAG = $(shell git describe)\nall: db\n\t@${UP} $(TAG)` }, undefined],
  [`${UP} && node migrate.cjs`, {}, 'node'],
  [`${UP} && go run ./migrate`, {}, 'go'],
  [`${UP}; echo "$(psql -c 'select 1')"`, {}, 'psql'],
  [`${UP}; sh -c 'psql -f schema.sql'`, {}, 'a computed command'],
  ['sh build.sh', { 'build.sh': `${UP} && \\\n  PGUSER=a /usr/bin/psql` }, 'psql'],
  ['make', { Makefile: `all:\n\t${UP}\n\t$(MIGRATE) up` }, 'a computed command'],
  ['make', { Makefile: `VERSION := $(shell curl localhost)\nall:\n\t${UP}` }, 'curl'],
])('finds the program that could connect to a port of the host in %s %j', (build, files, program) => {
  const lines = [...linesOf(undefined, build), ...Object.entries(files).flatMap(([file, text]) => linesOf(file, text))];
  expect(findNetworkClient({ lines, settings: '' })).toBe(program);
});
