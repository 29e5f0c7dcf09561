/**
 * Every metric equals a naive recount of random histories. The recount is written from the metrics' declarations and
 * shares no code with domain/facts, so a failure means that the code or the declaration is wrong. HEARSAY_SEEDS sets
 * the number of histories, and HEARSAY_PREFIX generates other ones.
 */
import { expect, it } from 'vitest';
import { METRICS } from '../../../domain/facts/metrics/catalogue.ts';
import { seedCount } from '../e2e/scenario.testkit.ts';
import { disagreements, recount } from './compare.testkit.ts';
import { randomRun, randomSampledRun } from './random-run.testkit.ts';
import { isCensored } from './tally.testkit.ts';

it('every metric equals a naive recount of random histories', () => {
  const prefix = process.env.HEARSAY_PREFIX ?? '';
  const found: string[] = [];
  const [nonZero, censored] = [new Set<string>(), new Set<string>()];
  for (let index = 0; index < seedCount(90); index++) {
    const seed = `${prefix}${index}`;
    const { run, measured } = (index % 3 === 0 ? randomSampledRun : randomRun)(seed);
    const tally = recount(run);
    found.push(...disagreements(run, tally, measured).map((text) => `seed ${seed}: ${text}`));
    for (const [key, values] of [...tally.samples, ...tally.numbers]) {
      const name = key.slice(key.lastIndexOf('/') + 1);
      if ([values].flat().some(({ low }) => low > 0)) nonZero.add(name);
      if ([values].flat().some(isCensored)) censored.add(name);
    }
  }
  expect(found).toEqual([]);

  const lacking = (seen: Set<string>, metrics = METRICS) =>
    metrics.map(({ name }) => name).filter((name) => !seen.has(name));
  // Only real systems have unreadable keys; see stores.deep.test.ts. The simulator has no send delay. These histories have
  // no steps; see ../calibration/parts/.
  expect(lacking(nonZero), 'metrics without a recount, or never above 0').toEqual([
    'unreadable_keys',
    'service_convergence_ms',
    'recovery_ms',
    'send_delay_ms',
  ]);
  const times = METRICS.filter(({ name, unit }) => unit === 'ms' && name !== 'send_delay_ms');
  expect(lacking(censored, times), 'times without a censored sample').toEqual([
    'broadcasts_convergence_ms',
    'service_convergence_ms',
    'recovery_ms',
  ]);
});
