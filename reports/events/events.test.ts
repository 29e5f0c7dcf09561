import { expect, it } from 'vitest';
import { newLogLines } from '../terminal/log-lines.ts';
import type { ListData } from './event.ts';
import { failedRun, VIOLATION_MS } from './events.testkit.ts';
import { suspectTimeOf } from './suspect-time.ts';

const TERMINAL = { columns: 100, isVerbose: false, paint: (_: string, text: string) => text };
const dataOf = (page: string): ListData =>
  JSON.parse(/<script type="application\/json">(.*?)<\/script>/s.exec(page)?.[1] ?? '');

it('the terminal has the kinds of line that no member logged while the run was healthy', () => {
  const { plan, verdict, logs } = failedRun({
    n1: [
      [-500, 'INFO joined 10.0.0.2'],
      [12_000, '\u001b[31mERROR lost the link to n2\u001b[0m\u0007'],
      [16_000, 'ERROR too late'],
    ],
    n2: [
      [9000, 'INFO joined 10.0.0.1'],
      [11_000, 'INFO backing off for 4s'],
      [13_000, 'ERROR lost the link to n1'],
    ],
  });
  expect(newLogLines(plan, verdict, logs, TERMINAL).join('\n')).toMatchInlineSnapshot(`
    "Logs  (lines up to the violation that are unlike any before 0.5 s)
      11.000 s  n2  INFO backing off for 4s
      12.000 s  n1  ERROR lost the link to n2\\u0007  (2 like it)"
  `);
  expect(newLogLines(plan, { ...verdict, properties: [] }, logs, TERMINAL)).toEqual([]);
});

it('recoveries that passed are a healthy part of the run', () => {
  const { plan, verdict } = failedRun({});
  const recoveries = [5000, 9000, 16_000].map((atMs) => ({ atMs, victims: [], times: {} }));
  const suspect = suspectTimeOf({ ...plan, steps: [] }, { ...verdict, recoveries });
  expect(suspect).toEqual({ fromMs: 9000, untilMs: VIOLATION_MS });
});

it('the list has every kind of event in order, and small logs whole', () => {
  const { events, focusMs } = dataOf(
    failedRun({
      n1: [
        [1, 'a'],
        [2, '</script><!-- b'],
      ],
    }).page(),
  );
  expect([...new Set(events.map(({ kind }) => kind))].sort()).toEqual([
    'failure',
    'fault',
    'log',
    'operation',
    'process',
    'view',
    'violation',
  ]);
  expect(events.map(({ ms }) => ms)).toEqual(events.map(({ ms }) => ms).sort((a, b) => a - b));
  expect(events.filter(({ kind }) => kind === 'log').map(({ text }) => text)).toEqual(['a', '</script><!-- b']);
  expect(focusMs).toBe(VIOLATION_MS);
});

it('a flood that is costly to escape displaces neither the lines at the violation nor another log', () => {
  const flood = Array.from(
    { length: 200 },
    (_, index) => [100 * index, `${'<\u0001'.repeat(40)}\n`.repeat(600) + index] as const,
  );
  const page = failedRun({ n1: flood, n2: [[7000, 'quiet']] }).page();
  const logged = dataOf(page).events.filter(({ kind }) => kind === 'log');
  expect(page.length).toBeLessThan(6e6);
  expect(logged.map(({ text }) => text)).toEqual(expect.arrayContaining(['0', '149', '150', 'quiet']));
  expect(logged.filter(({ tone }) => tone === 'gap').at(-1)?.text).toMatch(/^[\d.]+ MB of this log left out$/);
  expect(page).toMatch(/leaves out [\d.]+ MB of n1\.log\./);
});
