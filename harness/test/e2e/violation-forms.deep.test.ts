/** Expecting the failures of one seeded bug must not hide another bug of the same property. */

import { expect, it } from 'vitest';
import { uncheckedName } from '../../../domain/model/properties/catalogue.ts';
import { hasViolation } from '../../../domain/model/verdict.ts';
import { applyExpectations, violationsOf } from '../../../domain/slo/expectations.ts';
import { planFromOptions } from '../../app/options/plan-from-options.ts';
import { protocolSubject } from '../../app/subjects/protocols.ts';
import { mutantProtocol } from './mutant-protocol.testkit.ts';
import { type FaultFlags, requestOf, runOnSim, seedCount } from './scenario.testkit.ts';

async function runWith(bugs: string, flags: FaultFlags, seed: string) {
  const protocol = await mutantProtocol(bugs);
  const options = { protocol: [protocol.name], members: 5, seed, faults: requestOf(seed, flags).faults };
  return runOnSim(planFromOptions(protocolSubject(), options), { swap: { [protocol.name]: protocol } });
}

const PARTITION = { partition: true, loss: '10%' } as const;

it.each<[string, string, string, FaultFlags]>([
  ['delivery', 'rumorDeliversTwice', 'rumorInvents', PARTITION],
  ['delivery', 'rumorInvents', 'rumorDeliversTwice', PARTITION],
  ['refutation', 'swimForgetsDead', 'swimActsOnStaleTimers', PARTITION],
  ['refutation', 'swimActsOnStaleTimers', 'swimInflatesOthers', PARTITION],
  ['detection', 'consulDetectsLate', 'consulConfirmationsRestart', { kill: true }],
  ['lost-writes', 'antiEntropyDropsKey', 'antiEntropyForgetsAcknowledged', PARTITION],
  ['lost-writes', 'antiEntropyForgetsAcknowledged', 'antiEntropyDropsKey', PARTITION],
  ['broadcast-safety', 'brachaKeyedByValue', 'brachaDeliversTwice', { kill: true }],
  ['mass-conservation', 'aggregationLosesMass', 'aggregationDoublesMass', { ...PARTITION, duplicate: '10%' }],
  ['convergence', 'cassandraKeepsFirstState', 'cassandraNeverReinstates', PARTITION],
])('%s: expecting %s does not hide %s', async (property, known, other, flags) => {
  const expected = violationsOf(await runWith(known, flags, 'known')).map((each) => ({ ...each, reason: known }));
  expect(expected.map((each) => each.property)).toContain(property);
  for (let seed = 1; seed <= seedCount(2); seed++) {
    const fails = async (bugs: string): Promise<boolean> =>
      hasViolation(
        applyExpectations(await runWith(bugs, flags, `${seed}`), expected).properties,
        uncheckedName(property),
      );
    const results = [await fails(known), await fails(other), await fails(`${known}+${other}`)];
    expect(results, `seed ${seed}`).toEqual([false, true, true]);
  }
});
