import { expect, test } from 'vitest';
import { recoveriesOf } from '../../domain/facts/recovery/recoveries.ts';
import { MembershipChartData } from '../chart-data/membership.ts';
import { factsOf, syntheticRun } from '../synthetic-run.testkit.ts';

type Line = ReturnType<typeof syntheticRun>['lines'][number];

function summarize(keep: (line: Line) => boolean) {
  const run = syntheticRun({ operations: 2 });
  const facts = factsOf(run.plan, run.input.channels, run.lines.filter(keep));
  const detector = facts.detectors.get('swim');
  if (detector === undefined) throw new Error('no views');
  const chartData = new MembershipChartData(detector, recoveriesOf(facts).mergesOf('swim'));
  return { ...chartData.summary, chartData };
}

test('describes both sides of a partition, the recovery and a real crash', () => {
  const { sentences, falseDeaths, unmended, chartData } = summarize(() => true);
  expect(falseDeaths).toBe(24);
  expect(unmended).toBe(0);
  expect(sentences).toMatchInlineSnapshot(`
    [
      "n4–n7 marked n1–n3 dead between 8.2 s and 9.3 s, although running.",
      "n1–n3 marked n4–n7 dead between 8.4 s and 9.5 s, although running.",
      "The cluster had recovered at 18.1 s, 3.1 s after partition f2 ended.",
      "n2 was down, and 6 members detected it between 21.0 s and 21.5 s.",
    ]
  `);
  const at = (ms: number, running: boolean, status: string) =>
    chartData.counts.find((count) => count.time === ms * 1e6 && count.running === running && count.status === status)
      ?.pairs;
  expect(at(12_000, true, 'dead')).toBe(24);
  expect(at(12_000, true, 'alive')).toBe(18);
  expect(at(22_000, false, 'dead')).toBe(6);
  // The killed member's own six view entries ended when it crashed.
  expect(at(22_000, true, 'alive')).toBe(30);
});

test('reports false positives that last until the end', () => {
  const isRecovery = (line: { type: string; time?: number }): boolean =>
    line.type === 'observe' && (line.time ?? 0) > 15.9e9 && (line.time ?? 0) < 18.9e9;
  const { sentences, unmended } = summarize((line) => !isRecovery(line));
  // n2's crash ends its own three false positives; the others remain.
  expect(unmended).toBeGreaterThan(0);
  expect(sentences.join('\n')).toContain(`${unmended} of 24`);
  expect(sentences).toMatchInlineSnapshot(`
    [
      "n4–n7 marked n1–n3 dead between 8.2 s and 9.3 s, although running.",
      "n1–n3 marked n4–n7 dead between 8.4 s and 9.5 s, although running.",
      "15 of 24 wrong views lasted until the end of the run.",
      "n2 was down, and 2 members detected it between 21.1 s and 21.5 s.",
    ]
  `);
});

test('says only that no running member was declared dead if nobody was marked dead', () => {
  const { sentences, falseDeaths } = summarize(
    (line) => !(line.type === 'observe' && line.kind === 'status' && line.status === 'dead'),
  );
  expect(falseDeaths).toBe(0);
  expect(sentences).toHaveLength(1);
  expect(sentences).toMatchInlineSnapshot(`
    [
      "No running member was marked dead.",
    ]
  `);
});
