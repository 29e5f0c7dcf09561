import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { environmentFor } from './environment.ts';

test("no child gets a variable that this git calls local to a repository, apart from git's settings", () => {
  const names = execFileSync('git', ['rev-parse', '--local-env-vars'], { encoding: 'utf8' }).trim().split('\n');
  const inherited = Object.fromEntries(names.map((name) => [name, 'set']));
  for (const child of ['command', 'cleaner', 'git', 'go', 'cargo', 'compose', 'member'] as const) {
    const { env } = environmentFor(child, {}, inherited);
    expect(names.filter((name) => name in env)).toEqual(['GIT_CONFIG_PARAMETERS', 'GIT_CONFIG_COUNT']);
  }
});

test.each([
  ['-mod=mod -tags=a', '-mod=readonly -tags=a'],
  ['-modcacherw --modfile=/app/go.mod -mod=vendor', '-modcacherw -mod=vendor'],
  ["'-overlay=/my app/o.json' -trimpath", '-trimpath'],
])("Go may neither change nor replace a module's files: %s", (GOFLAGS, expected) => {
  const inherited = { GOFLAGS, GOOS: 'windows', GOPROXY: 'off' };
  expect(environmentFor('go', {}, inherited).env).toEqual({
    GOFLAGS: expected,
    GOPROXY: 'off',
    GIT_OPTIONAL_LOCKS: '0',
  });
  expect(environmentFor('command', {}, inherited).env).toEqual(inherited);
});

test("a member gets such a variable from its adapter, and never from the user's shell", () => {
  const inherited = { ETCD_DATA_DIR: '/var/lib/etcd', TT_WAL_DIR: '/wal', NOTIFY_SOCKET: '/run/notify', LANG: 'C' };
  expect(environmentFor('member', { ETCD_DATA_DIR: 'data' }, inherited).env).toEqual({
    ETCD_DATA_DIR: 'data',
    LANG: 'C',
  });
});
