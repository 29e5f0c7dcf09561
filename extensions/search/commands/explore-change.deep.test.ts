/** `explore --against` for two checkouts of a Go library. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { callCliWithEnv } from '../../../harness/cli/call-cli.testkit.ts';
import { GoSandbox, goMod, hasGo } from '../../go/services/build/go-modules.testkit.ts';

const LIB = 'example.test/lib';
const LIBRARY = `package lib

import "errors"

func Call(name string, size int) error {
	if name == "store" {
		if size > 1000 {
			return nil
		}
	}
	if size < 0 {
		return errors.New("negative")
	}
	return nil
}
`;
const MAIN = `package main

import (
	"${LIB}"
	"fmt"
	"hearsay.example/hearsay"
	"time"
)

func main() {
	member := hearsay.Start(nil)
	names := []string{"store"}
	for len(names) < 20 {
		names = append(names, fmt.Sprint("other", len(names)))
	}
	for _, name := range names {
		hearsay.Declare(hearsay.Action{Name: name, MaxSize: 4096, IsLocal: true, Run: func(call hearsay.Call) error {
			if err := lib.Call(name, call.Size); err != nil {
				return hearsay.Rejected(err.Error())
			}
			return nil
		}})
	}
	hearsay.Watch(time.Second, hearsay.Dead, func() map[string]string { return map[string]string{member.Name: hearsay.Alive} })
}
`;
const PROTOCOL = `export default {
  name: 'caller', role: 'membership', workloads: ['membership'], converges: false, claims: [], bounds: () => ({}),
  go: { package: '.', module: '${LIB}' },
};`;

describe.skipIf(!hasGo)('a search of a change to Go source (needs go)', () => {
  let go: GoSandbox;
  let file: string;
  let searches = 0;
  const cli = (...args: string[]) =>
    callCliWithEnv({ HEARSAY_PROTOCOLS: file }, ...args, '--parallel', '1', '--seed', 'a');

  async function search(files: Record<string, string>, runs = 150) {
    const checkout = go.write(`checkout-${searches}`, { 'go.mod': goMod(LIB), 'lib.go': LIBRARY, ...files });
    const out = join(go.root, `out-${searches++}`);
    const flags = ['--binary', checkout, '--against', 'v1.0.0', '--runs', String(runs), '--out', out];
    const { code, stdout } = await cli('explore', '--protocol', 'caller', '--faults', 'delay', ...flags);
    const read = (name: string): string => readFileSync(join(out, name), 'utf8');
    return { code, stdout, markdown: read('summary.md'), ...JSON.parse(read('differential.json')) };
  }
  const inRareBranch = (statement: string) => ({ 'lib.go': LIBRARY.replace('\t\t\treturn nil', statement) });

  beforeAll(() => {
    go = new GoSandbox();
    for (const [name, value] of Object.entries(go.env)) vi.stubEnv(name, value);
    go.publish(LIB, 'v1.0.0', { 'go.mod': goMod(LIB), 'lib.go': LIBRARY });
    const files = { 'go.mod': goMod('example.test/glue'), 'protocol.mjs': PROTOCOL };
    go.go(go.write('glue', files), 'get', `${LIB}@v1.0.0`);
    file = join(go.write('glue', { 'main.go': MAIN }), 'protocol.mjs');
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    go.remove();
  });

  it('reaches a rare branch, and runs the old build only where that ran', async () => {
    const { code, counts, changedLines } = await search(inRareBranch('size++\nreturn nil'), 60);
    expect({ code, ...changedLines }).toMatchObject({ code: 0, total: 1, ran: 1 });
    expect(counts).toMatchObject({ newOnly: counts.trials - counts.reached, equal: counts.reached });
  });

  it('shows the error of a failing call, and prints a command that shows it again', async () => {
    const { code, stdout, regressions } = await search(inRareBranch('return errors.New("too large")'));
    expect([code, regressions.length, stdout]).toEqual([3, 1, expect.stringContaining('the first error: too large')]);
    const again = await cli(
      'explore',
      ...(/--plan .*/.exec(regressions[0].example.commands.both)?.[0].replaceAll("'", '').split(' ') ?? []),
    );
    expect(again, again.stderr).toMatchObject({
      code: 3,
      stdout: expect.stringContaining('failed or rejected calls of store'),
    });
  });

  it('reports a panic once, on a plan with only its calls', async () => {
    const { code, regressions, unconfirmed } = await search(inRareBranch('panic("seeded")'));
    expect({ code, regressions, unconfirmed }).toMatchObject({
      code: 1,
      regressions: [{ name: 'no-crash: panic: seeded in lib.Call', old: 0 }],
      unconfirmed: [],
    });
  });

  it('is unknown if no changed line ran, and lists those lines first', async () => {
    const { code, markdown } = await search({ 'lib.go': LIBRARY.replace('"negative"', '"below 0"') }, 25);
    expect([code, ...markdown.split('\n\n').slice(0, 3)]).toEqual([
      2,
      expect.stringContaining('unknown: no changed line ran in 25 trials'),
      '**Changed lines that never ran: 1 of 1**',
      `- \`${LIB}/lib.go: 12\``,
    ]);
  });

  it('counts a deleted guard as run only if the old build took it', async () => {
    const without = (guard: RegExp) => ({ 'lib.go': `${LIBRARY.replace(guard, '')}\nvar Unused = errors.New\n` });
    expect(await search(without(/if size < 0 [^}]*}/), 25)).toMatchObject({ code: 2, changedLines: { ran: 0 } });
    expect(await search(without(/if size > 1000 [^}]*}/), 60)).toMatchObject({ code: 0, changedLines: { ran: 1 } });
  });

  it('names a changed file that has no coverage counters', async () => {
    const { stdout } = await search({ 'made.go': '// Code generated by x. DO NOT EDIT.\n\npackage lib\n' }, 1);
    expect(stdout).toMatch(/example\.test\/lib\/made\.go;.*go\.cover/s);
  });

  it('needs no trial for comments and tests, or for a file outside the program', async () => {
    const test = 'package lib\n\nfunc helper() {}\n';
    expect(await search({ 'lib.go': `// Package lib.\n${LIBRARY}`, 'lib_test.go': test })).toMatchObject({
      code: 0,
      counts: { trials: 0 },
      stdout: expect.stringContaining('the change touches no executable code'),
    });
    expect(await search({ 'lib_linux.go': test })).toMatchObject({ code: 2, counts: { trials: 0 } });
  });
});
