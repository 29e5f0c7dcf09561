/** `--binary` and `--upgrade-to` for a Go protocol, from the flags to the printed commands and the stored files. */
// @module-tag slow
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { resolveBaseline } from '../../../harness/app/subjects/baseline.ts';
import { callCliWithEnv } from '../../../harness/cli/call-cli.testkit.ts';
import { resolveOptions } from '../../../harness/library/resolve-options.ts';
import { GoSandbox, goMod, hasGo } from '../../go/services/build/go-modules.testkit.ts';
import type { ExploreFile } from '../explore-file.ts';

const LIB = 'example.test/lib';
const libWith = (statement: string) => ({
  'go.mod': goMod(LIB),
  'lib.go': `package lib\n\nfunc Tick(n int) { ${statement} }\nfunc Unused() { println() }\n`,
});
const MAIN = `package main

import (
	"${LIB}"
	"time"
)

func main() {
	for n := 0; ; n++ {
		lib.Tick(n)
		time.Sleep(time.Second)
	}
}
`;
const PROTOCOL = `export default {
  name: 'ticker', role: 'membership', workloads: ['membership'], converges: false, claims: [], bounds: () => ({}),
  go: { package: '.', module: '${LIB}' },
};`;
const SEARCH = ['explore', '--protocol', 'ticker', '--members', '3', '--time', '40s', '--seed', 'a', '--parallel', '1'];

describe.skipIf(!hasGo)('other builds of a Go protocol (needs go)', () => {
  let go: GoSandbox;
  let file: string;
  let checkout: string;
  const cli = (...args: string[]) => callCliWithEnv({ HEARSAY_PROTOCOLS: file }, ...args);
  const printed = (command: string, text: string): string[] =>
    new RegExp(`${command} /.*`).exec(text)?.[0].split(' ') ?? [text];
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: checkout, encoding: 'utf8' }).trim();

  beforeAll(() => {
    go = new GoSandbox();
    for (const [name, value] of Object.entries(go.env)) vi.stubEnv(name, value);
    go.publish(LIB, 'v1.0.0', libWith('n++'));
    const files = { 'go.mod': goMod('example.test/glue'), 'main.go': MAIN, 'protocol.mjs': PROTOCOL };
    go.go(go.write('glue', files), 'get', `${LIB}@v1.0.0`);
    file = join(go.root, 'glue', 'protocol.mjs');
    checkout = go.write('checkout', libWith('n++'));
    git('init', '--quiet');
    git('add', '.');
    git('-c', 'user.name=test', '-c', 'user.email=test@example.test', 'commit', '--quiet', '-m', 'first');
    go.write('checkout', libWith('if n == 15 { panic("seeded") }'));
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    go.remove();
  });

  it('names the checkout, merges the coverage of shards, and prints commands that reproduce its failure', async () => {
    const [first, second, merged] = [join(go.root, '1'), join(go.root, '2'), join(go.root, 'merged')];
    const search = [...SEARCH, '--binary', checkout, '--faults', 'none', '--runs', '2'];
    await cli(...search, '--shard', '1/2', '--out', first);
    await cli(...search, '--shard', '2/2', '--out', second);
    const { stdout, stderr } = await cli('merge', first, second, '--out', merged);
    expect(stdout + stderr).toContain(`${git('rev-parse', '--short=8', 'HEAD')}-dirty`);
    const { builds, tally }: ExploreFile = JSON.parse(readFileSync(join(merged, 'explore.json'), 'utf8'));
    expect(builds?.tested?.module).toMatchObject({ path: LIB, directory: checkout });
    expect(tally.code?.packages).toEqual([{ package: LIB, covered: 2, statements: 3 }]);
    expect(readFileSync(join(merged, 'uncovered-functions.txt'), 'utf8')).toBe(`${LIB}/lib.go:4: Unused\n`);
    go.go(checkout, 'tool', 'cover', `-func=${join(merged, 'coverage.out')}`);
    const shrunk = await cli(...printed('shrink', stdout), '--max-runs', '2', '--out', join(go.root, 'shrunk'));
    expect(shrunk.stdout + shrunk.stderr).toContain(`--binary ${checkout}`);
    const replay = printed('replay', shrunk.stdout);
    expect(await cli(...replay)).toMatchObject({ code: 1 });
    expect(await cli(...replay, '--break')).toMatchObject({ code: 1 });
    expect(await cli(...replay.map((word) => (word === checkout ? 'v1.0.0' : word)))).toMatchObject({ code: 0 });
  });

  it('counts the processes that run until the end of a trial', async () => {
    const { stdout } = await cli(...SEARCH, '--faults', 'none', '--runs', '1', '--json');
    expect((JSON.parse(stdout) as ExploreFile).tally.code?.packages).toMatchObject([{ covered: 1, statements: 2 }]);
  });

  it('searches upgrades to the checkout', async () => {
    const out = join(go.root, 'upgrade');
    const result = await cli(...SEARCH, '--upgrade-to', checkout, '--faults', 'rollout', '--runs', '10', '--out', out);
    expect(result).toMatchObject({ code: 1, stdout: expect.stringContaining('seeded') });
    expect(await cli('replay', ...printed('shrink', result.stdout).slice(1))).toMatchObject({ code: 1 });
  });

  it.each([
    ['v1.0.0', `${LIB}@v1.0.0`],
    [undefined, undefined],
  ])('gives the old side of --against its own build (%#)', async (against = checkout, expected = checkout) => {
    const { request, protocols } = await resolveOptions({ protocol: file, binary: go.write('new', libWith('')) });
    expect((await resolveBaseline([against], request, protocols)).subject.flags).toEqual(['--binary', expected]);
  });
});
