/** Runs the deterministic commands of the guide, and checks that the output shown there is real. */
import { expect, test } from 'vitest';
import { guidePage, readerProject } from '../test/manual/reader.testkit.ts';
import { WITHOUT_CHARTS } from './without-charts.testkit.ts';

/** Matches an indented command that is seeded or prepares such a command, or a block of output. */
const STEP = /^ {4}((?:npx --no hearsay .*--seed|echo|git) .*)$|^```text\n(.*?(?:\n.*?)*?)\n```$/gm;

/** Splits into lines and ignores alignment, which depends on rows that the pages omit. */
const linesOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.trim().replace(/\s+/g, ' '))
    .filter((line) => line !== '');

async function expectRealOutput(page: string, expectedCodes: readonly number[]): Promise<void> {
  const { run } = await readerProject({ NODE_OPTIONS: WITHOUT_CHARTS.join(' ') });
  const codes: (number | undefined)[] = [];
  let printed = '';
  for (const [, command, shown = ''] of guidePage(page).matchAll(STEP)) {
    if (command === undefined) {
      const missing = linesOf(shown).filter((line) => !linesOf(printed).join('\n').includes(line));
      expect.soft(missing, printed).toEqual([]);
      continue;
    }
    const { exitCode, stdout } = await run(command);
    codes.push(exitCode);
    printed = stdout;
  }
  expect(codes).toEqual(expectedCodes);
}

test('inject-faults shows real output', () => expectRealOutput('inject-faults', [0, 0, 1, 0]));

test.each([
  ['gate-a-release', [0, 0, 0, 0, 3]],
  ['plan-capacity', [0, 0]],
])('%s shows real output', { tags: ['slow'] }, expectRealOutput);
