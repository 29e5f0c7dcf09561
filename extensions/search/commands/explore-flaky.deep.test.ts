import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { callCli, callCliWithEnv } from '../../../harness/cli/call-cli.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-flaky-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function write(name: string, text: string): string {
  writeFileSync(join(root, name), text);
  return join(root, name);
}

const SOURCE = readFileSync(new URL('../../../examples/my-protocol.mjs', import.meta.url), 'utf8');
/** Each search loads the module anew in its one thread, and only its first run crashes. */
const CRASH =
  "if (event.type === 'message' && !globalThis.hasCrashed) throw new Error(globalThis.hasCrashed = 'once');";
const OLD = write('old.mjs', SOURCE);
const NEW = write('new.mjs', SOURCE.replace('handle(state, event, ctx) {', `$&\n${CRASH}`));
const FLAGS = '--seed a --runs 20 --parallel 1 --members 3 --time 5s --faults delay'.split(' ');

async function search(name: string, ...flags: string[]) {
  const out = join(root, name);
  const { code, stdout, stderr } = await callCli('explore', ...flags, '--against', OLD, ...FLAGS, '--out', out);
  expect(stdout, stderr).not.toBe('');
  const read = (file: string): string => readFileSync(join(out, file), 'utf8');
  const [markdown, junit, stored] = [read('summary.md'), read('junit.xml'), JSON.parse(read('differential.json'))];
  return { code, lastLine: stdout.trimEnd().split('\n').at(-1), markdown, junit, stored };
}

it('passes a violation that does not recur, and says so in every result', async () => {
  const { code, lastLine, markdown, junit, stored } = await search('passes', '--protocol', NEW);
  const [{ status, example }] = stored.unconfirmed;
  const { further } = example.commands;
  expect([code, status]).toEqual([0, 'flaky']);
  expect(lastLine).toMatch(/^valid: no regression in 20 trials; flaky: no-crash in trial 0; .* exit code 0$/);
  expect(lastLine).toContain(further);
  expect(markdown).toMatch(/^## ⚠.*flaky: no-crash in trial 0/);
  expect(markdown).toContain(further);
  expect(junit).toMatch(/<skipped message="accepted: flaky: no-crash/);
  expect(junit).not.toContain('<failure');

  const [, files = '', args = ''] = /^HEARSAY_PROTOCOLS=(\S+) .*?(--plan .*) --runs \d+$/.exec(further) ?? [];
  const flags = [...args.split(' '), '--runs', '20', '--parallel', '1', '--out', join(root, 'further')];
  const again = await callCliWithEnv({ HEARSAY_PROTOCOLS: files }, 'explore', ...flags);
  expect(again, again.stderr).toMatchObject({ code: 0, stdout: expect.stringContaining('flaky: no-crash') });
});

const fileWith = (name: string, text: string): string[] => ['--file', write(name, `protocol: ${NEW}\n${text}`)];

it.each([
  ['the flag', ['--protocol', NEW, '--fail-on-flaky']],
  ['acceptOldFailures: false', fileWith('strict.yaml', 'acceptOldFailures: false')],
])('fails on it with %s', async (name, flags) => {
  const { code, lastLine, markdown, junit } = await search(name.replace(/\W/g, ''), ...flags);
  expect([code, lastLine]).toEqual([1, expect.stringMatching(/^failed: .*flaky: no-crash in trial 0/)]);
  expect(markdown).toMatch(/^## ❌/);
  expect(junit).toMatch(/<failure [^>]*flaky: no-crash/);
});

it('passes it with a file that does not say whether it accepts old failures', async () => {
  expect((await search('silent', ...fileWith('silent.yaml', ''))).code).toBe(0);
});
