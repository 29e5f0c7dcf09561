/** hearsay's times and verdicts of views agree with the oracle. HEARSAY_SEEDS sets the number of runs per subject. */
import { expect, it } from 'vitest';
import { seedCount } from '../e2e/scenario.testkit.ts';
import { randomSteps } from '../steps/steps.testkit.ts';
import { compare } from './compare.testkit.ts';
import { check, simulate } from './runs.testkit.ts';

const { HEARSAY_PREFIX: PREFIX = 'views' } = process.env;
const RUNS = seedCount(4, 100);

it.each(['swim', 'consul', 'cassandra', 'akka', 'exact-detector'])('%s agrees under random steps', (name) => {
  const results = Array.from({ length: RUNS }, (_, index) => {
    const seed = `${PREFIX}-${name}-${index}`;
    const steps = [...randomSteps(seed, { isElastic: false, transports: ['udp'] }), 'check'];
    const { differences, compared } = compare(check(simulate(name, seed, 5 + (index % 3), steps)));
    return { compared, differences: differences.map((text) => `${seed}: ${text}`) };
  });
  expect(results.flatMap(({ differences }) => differences)).toEqual([]);
  expect(results.reduce((sum, { compared }) => sum + compared, 0)).toBeGreaterThanOrEqual(RUNS);
});
