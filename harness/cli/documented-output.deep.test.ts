/** Runs the deterministic commands of the introductory pages, and checks that the output shown there is real. */
// @module-tag slow
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';

/** Matches an indented command that is seeded or reads earlier runs, or a block of output. */
const STEP = /^ {4}(npx --no hearsay (?:.*--seed|compare|check) .*|echo .*)$|^```text\n(.*?(?:\n.*?)*?)\n```$/gm;

/** Splits into lines and ignores alignment, which depends on rows that the pages omit. */
const linesOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.trim().replace(/\s+/g, ' '))
    .filter((line) => line !== '');

test.each([
  ['README.md', [0, 0]],
  ['docs/tutorial.md', [0, 1, 0, 0, 3, 0, 0, 0, 3]],
  ['docs/reference/capacity.md', [0, 0]],
])('%s shows real output', async (page, expectedCodes) => {
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-docs-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(resolve('.'), join(cwd, 'node_modules/hearsay'));
  const env = { CLI: resolve('dist/cli.js'), NO_COLOR: '1' };
  const codes: (number | undefined)[] = [];
  let printed: string[] = [];
  for (const [, command, shown = ''] of readFileSync(page, 'utf8').matchAll(STEP)) {
    if (command === undefined) {
      for (const line of linesOf(shown)) expect(printed.join('\n')).toContain(line);
      continue;
    }
    const direct = command.replace('npx --no hearsay', 'node "$CLI"');
    const { exitCode, stdout } = await execa(direct, { shell: true, cwd, env, reject: false });
    codes.push(exitCode);
    printed = linesOf(stdout);
  }
  expect(codes).toEqual(expectedCodes);
});
