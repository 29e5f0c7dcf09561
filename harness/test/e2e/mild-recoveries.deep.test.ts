/** No correct protocol misses the bound between two faults while a mild fault goes on. */
import { expect, it } from 'vitest';
import { split } from '../../../util/rng.ts';
import { planOfSteps } from '../steps/steps.testkit.ts';
import { runOnSim, seedCount } from './scenario.testkit.ts';

const MILD = [{ loss: '1%' }, { loss: '10%' }, { delay: '10ms' }, { duplicate: '50%' }, { clockSkew: '+1s' }];
const SEVERE = [{ partition: 'halves' }, { kill: 'one' }, { kill: 'one', restartWithoutState: true }, { pause: 'one' }];

const NAMES = ['swim', 'consul', 'cassandra', 'akka', 'anti-entropy', 'push', 'hybrid', 'bracha', 'consensus'];

it.each(NAMES)('%s recovers under a mild fault', (name) => {
  for (let index = 0; index < seedCount(1, 20); index++) {
    const seed = `${name}-${index}`;
    const random = split(seed, 'faults');
    const [mild, severe] = [MILD[random.int(MILD.length)], SEVERE[random.int(SEVERE.length)]];
    const steps = [mild, { ...severe, for: '4s' }, { sleep: '3m' }, { restart: 'one' }];
    const plan = planOfSteps(steps, { seed, protocols: [name], ratePerSecond: 1 });
    const { properties } = runOnSim(plan, { traffic: false, record: () => {} });
    expect(
      properties.filter(({ verdict }) => verdict === 'invalid'),
      JSON.stringify([seed, steps]),
    ).toEqual([]);
  }
});
