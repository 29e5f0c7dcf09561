/** Keeps corpus/public-reports.md true: runs the rows that have a simulated stand-in, and plans the others. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { callCli } from '../../cli/call-cli.testkit.ts';
import type { RunVerdict } from '../../model/verdict.ts';
import { propertyOf } from './scenario.testkit.ts';

const page = readFileSync('corpus/public-reports.md', 'utf8');
const variables = new Map([...page.matchAll(/^ {4}(\w+)="(.*)"$/gm)].map(([, name, value]) => [name, value]));
const codeIn = (cell = ''): string[] => [...cell.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);
const wordsOf = (command: string): string[] =>
  [...command.replace(/\$(\w+)/, (_, name) => `${variables.get(name)}`).matchAll(/"([^"]*)"|\S+/g)].map(
    ([word, quoted]) => quoted ?? word,
  );

const rows = page
  .split('\n')
  .filter((line) => line.startsWith('| ['))
  .map((line) => {
    const [, report = '', , flags, fails, evidence = ''] = line.split('|').map((cell) => cell.trim());
    const [command = ''] = codeIn(flags);
    return { name: report.slice(1, report.indexOf(']')), command, properties: codeIn(fails), grade: evidence[0] };
  });
const expressed = rows.filter(({ grade }) => grade !== 'c');
const isSimulated = ({ command }: { command: string }): boolean => wordsOf(command).includes('sim');

const root = mkdtempSync(join(tmpdir(), 'hearsay-reports-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
let runs = 0;

async function run(command: string): Promise<RunVerdict> {
  const out = join(root, `run-${++runs}`);
  const { stdout, stderr } = await callCli('nemesis', ...wordsOf(command), '--json', '--out', out);
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

it('counts its rows correctly', () => {
  const counts = [...page.matchAll(/^\| ([abc]) \| (\d+) \|/gm)].map(([, grade, count]) => [grade, Number(count)]);
  expect(counts).toEqual(['a', 'b', 'c'].map((one) => [one, rows.filter(({ grade }) => grade === one).length]));
  expect(expressed.filter(({ properties }) => properties.length === 0)).toEqual([]);
});

it.each(expressed.filter(isSimulated))('$name fails with its bug, and passes without', async (row) => {
  const seeded = await run(row.command);
  const correct = await run(row.command.replace(/bug=\S+/, 'bug=none'));
  const verdictsOf = ({ properties }: RunVerdict) =>
    ['fault-effect', ...row.properties].map((name) => propertyOf(properties, name).verdict);
  expect(verdictsOf(seeded)).toEqual(['valid', ...row.properties.map(() => 'invalid')]);
  expect([correct.verdict, ...new Set(verdictsOf(correct))]).toEqual(['valid', 'valid']);
});

it.each(expressed.filter((row) => !isSimulated(row)))('$name can be planned', async ({ command }) => {
  const { code, stderr } = await callCli('nemesis', ...wordsOf(command), '--plan-only');
  expect(code, stderr).toBe(0);
});

it.each([
  ['--scale -1 --loss 1%', 'other faults overlapped every leave'],
  ['--scale -1 --grace 0s', 'no member left'],
  ['--rollout n2', 'no member left'],
])('graceful-leave requires nothing under %s', async (flags, reason) => {
  const { properties } = await run(`$RING ${flags} --set ring.bug=leave-unsent`);
  expect(propertyOf(properties, 'graceful-leave')).toMatchObject({ verdict: 'not-applicable', reason });
});
