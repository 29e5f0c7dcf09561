/**
 * Keeps corpus/public-reports.md true: counts its rows, and plans those without a simulated stand-in.
 * ../seeded-bugs/public-reports.bugs.deep.test.ts runs the others.
 */
import { expect, it } from 'vitest';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { EXPRESSED_REPORTS, isSimulated, PAGE, REPORTS, runReport, wordsOf } from './public-reports.testkit.ts';
import { propertyOf } from './scenario.testkit.ts';

it('counts its rows correctly', () => {
  const counts = [...PAGE.matchAll(/^\| ([abc]) \| (\d+) \|/gm)].map(([, grade, count]) => [grade, Number(count)]);
  expect(counts).toEqual(['a', 'b', 'c'].map((one) => [one, REPORTS.filter(({ grade }) => grade === one).length]));
  expect(EXPRESSED_REPORTS.filter(({ properties }) => properties.length === 0)).toEqual([]);
});

it.each(EXPRESSED_REPORTS.filter((row) => !isSimulated(row)))('$name can be planned', async ({ command }) => {
  const { code, stderr } = await callCli('nemesis', ...wordsOf(command), '--plan-only');
  expect(code, stderr).toBe(0);
});

it.each([
  ['--scale -1 --loss 1%', 'other faults overlapped every leave'],
  ['--scale -1 --grace 0s', 'no member left'],
  ['--rollout n2', 'no member left'],
])('graceful-leave requires nothing under %s', async (flags, reason) => {
  const { properties } = await runReport(`$RING ${flags} --set ring.bug=leave-unsent`);
  expect(propertyOf(properties, 'graceful-leave')).toMatchObject({ verdict: 'not-applicable', reason });
});
