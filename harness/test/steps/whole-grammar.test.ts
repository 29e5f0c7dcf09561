/** Whatever steps a user writes, a correct protocol gets a refusal or a verdict other than `invalid`. */
import { expect, it } from 'vitest';
import { resolveCall } from '../../library/resolve-options.ts';
import { prepareRun } from '../../library/run.ts';
import { StepError } from '../../plan/steps/requested-steps.ts';
import { runOnSim, seedCount } from '../e2e/scenario.testkit.ts';
import { randomSteps } from './steps.testkit.ts';

const SUBJECTS = ['swim', 'swim,anti-entropy', 'swim', 'consul', 'swim,rumor'];

async function outcomeOf(index: number): Promise<{ readonly kind: string; readonly text?: string }> {
  const [seed, protocol = ''] = [`grammar-${index}`, SUBJECTS[index % SUBJECTS.length]];
  const steps = [{ upgrade: 'n5' }, ...randomSteps(seed, { isElastic: true, isWild: true })];
  const upgradeTo = `${protocol.split(',')[0]}.retransmitMultiplier=5`;
  const options = { protocol, cluster: 'sim', members: 5, seed, steps, upgradeTo } as const;
  try {
    const { plan } = await prepareRun(await resolveCall({ kind: 'run', adapter: undefined, options }, undefined));
    const { properties } = runOnSim(plan);
    const bad =
      properties.find(({ verdict }) => verdict === 'invalid') ??
      properties.find(({ verdict }) => verdict === 'unknown');
    return {
      kind: bad?.verdict ?? 'valid',
      text: `${seed} ${protocol} ${JSON.stringify(steps)}: ${bad?.name}: ${bad?.reason}`,
    };
  } catch (error) {
    if (error instanceof StepError) return { kind: 'refused' };
    throw error;
  }
}

it('steps from the whole grammar never make a correct protocol invalid, and most of them run', {
  timeout: 600_000,
}, async () => {
  const outcomes = [];
  for (let index = 0; index < seedCount(50, 1000); index++) outcomes.push(await outcomeOf(index));
  expect(outcomes.filter(({ kind }) => kind === 'invalid').map(({ text }) => text)).toEqual([]);
  expect(outcomes.filter(({ kind }) => kind === 'valid').length).toBeGreaterThan(outcomes.length / 2);
});
