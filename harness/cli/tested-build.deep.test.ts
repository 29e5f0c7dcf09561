import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { sha256 } from '../app/subjects/identity/digest.ts';
import { commit, enterProject, protocolWithFanout } from '../app/subjects/project.testkit.ts';
import { callCli, callCliWithEnv } from './call-cli.testkit.ts';

const FILES = { 'new.mjs': protocolWithFanout(5), 'copy.mjs': protocolWithFanout(5), 'old.mjs': protocolWithFanout(4) };
const NEMESIS = 'nemesis --protocol ./new.mjs --cluster sim --members 3 --time 1s --out out'.split(' ');
const read = (name: string): string => readFileSync(`out/${name}`, 'utf8');
const onStored = (...command: string[]) => callCliWithEnv({ HEARSAY_PROTOCOLS: './new.mjs' }, ...command, 'out');

test.each([
  ['a run', []],
  ['a series', ['--runs', '2']],
])('%s names its build in every format, also when it is checked again', async (_, flags) => {
  const revision = commit(enterProject(FILES));
  const printed = [await callCli(...NEMESIS, ...flags), await onStored('check')].map(({ stdout }) => stdout);
  const stored = (): string[] => ['summary.json', 'summary.md', 'report.html'].map(read);
  const first = stored();
  expect((await onStored('check', '--write')).code).toBe(0);
  for (const text of [...printed, ...first, ...stored()])
    for (const digest of [sha256(FILES['new.mjs']), revision]) expect(text).toContain(digest.slice(0, 8));
});

test.each([
  ['copy.mjs', true],
  ['old.mjs', false],
  ['fanout=4', false],
])('a comparison against %s says whether both sides are the same build', async (against, isSame) => {
  enterProject(FILES);
  const { stdout } = await callCli(...NEMESIS, '--runs', '2', '--max-runs', '2', '--against', against);
  const markdown = await callCli('compare', 'out/before', 'out/after', '--gate', '--markdown');
  for (const text of [stdout, markdown.stdout, read('comparison/report.html')])
    expect(text.includes('same build')).toBe(isSame);
});
