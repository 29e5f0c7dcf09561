/** The recount of a real system's write propagation and convergence, which come from `read-back` lines. */
import { expect, it } from 'vitest';
import { disagreements, recount } from './compare.testkit.ts';
import { randomSystemRun } from './random-run.testkit.ts';
import { isCensored, type Range } from './tally.testkit.ts';

it('metrics from read-back equal a naive recount', () => {
  const samples: Range[] = [];
  for (let seed = 0; seed < 60; seed++) {
    const { run, measured } = randomSystemRun(String(seed)) ?? {};
    if (run === undefined || measured === undefined) continue;
    const tally = recount(run);
    const found = disagreements(run, tally, measured).filter((text) =>
      /write_(all|p\d+)_ms|convergence_ms|return_ms/.test(text),
    );
    expect(found, `seed ${seed}`).toEqual([]);
    samples.push(...(tally.samples.get('write_all_ms') ?? []));
  }
  expect(samples.filter(isCensored).length).toBeGreaterThan(5);
  expect(samples.filter(({ low, high }) => low < high && high < Infinity).length).toBeGreaterThan(50);
});
