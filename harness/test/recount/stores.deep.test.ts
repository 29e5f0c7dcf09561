/**
 * The recount of what only real systems have: values without versions, unreadable and write-once keys, sets, sparse
 * probes, refusals and readiness.
 */
import { expect, it } from 'vitest';
import { seedCount } from '../e2e/scenario.testkit.ts';
import { disagreements, isAboutStore, recount, STORE_METRICS } from './compare.testkit.ts';
import { randomStoreRun } from './random-run.testkit.ts';

it('the failures and outages of a real system equal a naive recount', () => {
  const found: string[] = [];
  const nonZero = new Set<string>();
  for (let index = 0; index < seedCount(30, 60); index++) {
    const seed = `${process.env.HEARSAY_PREFIX ?? ''}${index}`;
    const { run, measured } = randomStoreRun(seed) ?? {};
    if (run === undefined || measured === undefined) continue;
    const tally = recount(run);
    const relevant = disagreements(run, tally, measured).filter(isAboutStore);
    found.push(...relevant.map((text) => `seed ${seed}: ${text}`));
    for (const [name, { low }] of tally.numbers) if (low > 0) nonZero.add(name);
  }
  expect(found).toEqual([]);
  expect(
    STORE_METRICS.filter((name) => !nonZero.has(name)),
    'never above 0',
  ).toEqual([]);
});
