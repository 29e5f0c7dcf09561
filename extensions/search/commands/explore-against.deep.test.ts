// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { callCli, callCliWithEnv } from '../../../harness/cli/call-cli.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-against-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const SOURCE = readFileSync(new URL('../../../examples/my-protocol.mjs', import.meta.url), 'utf8');
let paths = 0;
const newPath = (suffix = ''): string => join(root, `${paths++}${suffix}`);

type Edit = readonly [from: string, to: string];

function version(...edits: Edit[]): string {
  for (const [from] of edits) expect(SOURCE).toContain(from);
  const path = newPath('.mjs');
  writeFileSync(
    path,
    edits.reduce((text, edit) => text.replace(...edit), SOURCE),
  );
  return path;
}

const inHandle = (code: string): Edit => ['handle(state, event, ctx) {', `$&\n${code};`];
const crashOf = (member: string, message: string): Edit =>
  inHandle(`if (event.type === 'message' && ctx.self === '${member}') throw new Error('${message}')`);

const FLAGS = ['--seed', 'a', '--runs', '24', '--parallel', '1', '--time', '5s', '--faults', 'delay', '--json'];

async function search(...flags: string[]) {
  const { code, stdout, stderr } = await callCli('explore', ...flags, ...FLAGS, '--out', newPath());
  expect(stdout, stderr).not.toBe('');
  return { code, ...JSON.parse(stdout) };
}

const compare = (old: string, next: string) => search('--protocol', next, '--against', old);

/** Runs the printed commands, and returns their exit codes. */
async function replay(commands: Record<'old' | 'new', string>): Promise<number[]> {
  const codes = [];
  for (const command of [commands.old, commands.new]) {
    const [, files = '', args = ''] = /^HEARSAY_PROTOCOLS=(\S+) .*?(--plan .*)$/.exec(command) ?? [];
    codes.push(
      (await callCliWithEnv({ HEARSAY_PROTOCOLS: files }, 'nemesis', ...args.split(' '), '--out', newPath())).code,
    );
  }
  return codes;
}

it('passes a known crash whose line has moved, and finds another beside it', async () => {
  const known = crashOf('n1', 'known');
  expect(await compare(version(known), version(known, inHandle('ctx.random.next()')))).toMatchObject({
    code: 0,
    shared: expect.arrayContaining([expect.objectContaining({ name: expect.stringContaining('known') })]),
  });
  const { code, regressions } = await compare(version(known), version(known, crashOf('n2', 'fresh')));
  expect([code, regressions[0].name]).toEqual([1, expect.stringContaining('fresh')]);
});

it('has equal histories for equal code, also with mixed versions and from a file', async () => {
  const file = newPath('.yaml');
  writeFileSync(file, `protocol: ${version()}\nscenarios:\n  idle: {}\n`);
  const { code, counts } = await search('--file', file, '--against', version());
  expect({ code, ...counts }).toMatchObject({ code: 0, equal: counts.trials, repeats: 0 });
  expect(counts.mixed).toBeGreaterThan(0);
});

it('finds an incompatibility, with commands that fail only for mixed versions', async () => {
  const next = version(
    ['ctx.send(peer, news)', 'ctx.send(peer, { ...news, v: 2 })'],
    inHandle("if (event.type === 'message' && event.message.v !== 2) throw new Error('old format')"),
  );
  const [{ example }] = (await compare(version(), next)).regressions;
  expect(example.isMixed).toBe(true);
  expect(await replay(example.commands)).toEqual([0, 1]);
});

it('fails on more traffic, but not on less', async () => {
  const twice = version(['ctx.send(peer, news);', '{ $& $& }']);
  expect((await compare(version(), twice)).code).toBe(3);
  expect((await compare(twice, version())).code).toBe(0);
});

it('fails on a build that cannot start', async () => {
  const { code, regressions } = await compare(version(), version(inHandle("throw new Error('no start')")));
  expect(code).toBe(1);
  expect(await replay(regressions[0].example.commands)).toEqual([0, 1]);
});

it.each([
  ['--against v1.0.0 --shard 1/2', '--shard'],
  ['--against v1.0.0 --upgrade-to v1.1.0', '--upgrade-to'],
  ['--against v1.0.0 --protocol swim', 'v1.0.0'],
  ['--against ./missing.mjs', './missing.mjs'],
  ['--against ./missing --protocol memberlist', './missing'],
  ['--against v1.0.0 --system redis', '--cluster sim'],
  ['--min-change 5%', '--against'],
  ['--fail-on-flaky', '--against'],
  ['--plan plan.json', '--against'],
])('refuses %s', async (flags, named) => {
  expect(await callCli('explore', ...flags.split(' '))).toMatchObject({
    code: 64,
    stderr: expect.stringContaining(named),
  });
});
