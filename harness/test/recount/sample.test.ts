/** A sample of the deep recounts. Its seeds give short histories that together exercise nearly every metric. */
import { expect, it } from 'vitest';
import { disagreements, isAboutStore, recount } from './compare.testkit.ts';
import {
  randomRun,
  randomSampledRun,
  randomStalledRun,
  randomStoreRun,
  randomSystemRun,
} from './random-run.testkit.ts';

function disagreementsIn(sample: ReturnType<typeof randomStoreRun>): string[] {
  if (sample === undefined) throw new Error('the plan of this seed no longer has the protocols; choose another seed');
  return disagreements(sample.run, recount(sample.run), sample.measured);
}

it.each(['11', '15', '16', '29', '34', '36', '37'])('every metric equals a naive recount: seed %s', (seed) => {
  expect(disagreementsIn(randomRun(seed))).toEqual([]);
});

it.each(['15', '28', '36'])("a real system's failures and outages equal a naive recount: seed %s", (seed) => {
  expect(disagreementsIn(randomStoreRun(seed)).filter(isAboutStore)).toEqual([]);
});

it.each(['13', '15', '39'])('outages and latency of late requests equal a naive recount: seed %s', (seed) => {
  const names = /outage_|operation_ms|delivery_ms|_all_ms/;
  expect(disagreementsIn(randomStalledRun(seed)).filter((text) => names.test(text))).toEqual([]);
});

it.each(['11', '15', '34', '36'])('resources equal a naive recount: seed %s', (seed) => {
  expect(disagreementsIn(randomSampledRun(seed))).toEqual([]);
});

it('metrics from read-back equal a naive recount', () => {
  const found = disagreementsIn(randomSystemRun('36'));
  expect(found.filter((text) => /write_(all|p\d+)_ms|convergence_ms/.test(text))).toEqual([]);
});
