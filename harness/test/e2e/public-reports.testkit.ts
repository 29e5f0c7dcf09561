/** Test support: parses the table of corpus/public-reports.md, and runs its commands. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';

export const PAGE = readFileSync('corpus/public-reports.md', 'utf8');
const variables = new Map([...PAGE.matchAll(/^ {4}(\w+)="(.*)"$/gm)].map(([, name, value]) => [name, value]));
const codeIn = (cell = ''): string[] => [...cell.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);
export const wordsOf = (command: string): string[] =>
  [...command.replace(/\$(\w+)/, (_, name) => `${variables.get(name)}`).matchAll(/"([^"]*)"|\S+/g)].map(
    ([word, quoted]) => quoted ?? word,
  );

export const REPORTS = PAGE.split('\n')
  .filter((line) => line.startsWith('| ['))
  .map((line) => {
    const [, report = '', symptom = '', flags, fails, evidence = ''] = line.split('|').map((cell) => cell.trim());
    const [command = ''] = codeIn(flags);
    return {
      name: report.slice(1, report.indexOf(']')),
      symptom,
      command,
      properties: codeIn(fails),
      grade: evidence[0],
    };
  });
export const EXPRESSED_REPORTS = REPORTS.filter(({ grade }) => grade !== 'c');
export const isSimulated = ({ command }: { command: string }): boolean => wordsOf(command).includes('sim');

export async function runReport(command: string): Promise<RunVerdict> {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-reports-'));
  try {
    const { stdout, stderr } = await callCli('nemesis', ...wordsOf(command), '--json', '--out', join(root, 'run'));
    expect(stdout, stderr).not.toBe('');
    return JSON.parse(stdout);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}
