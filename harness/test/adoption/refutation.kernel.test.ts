/** Refutation is checked through an adapter without claims, for a service that drops the members that it suspects. */
import { describe, expect, it } from 'vitest';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { useNemesis } from './adoption.testkit.ts';

const skipReason = await netnsSkipReason('root');
const nemesis = useNemesis();

describe.skipIf(skipReason !== undefined)('refutation', () => {
  it.concurrent.each([
    ['none', 0, []],
    ['n1', 2, ['refutation']],
    ['all', 4, ['refutation']],
  ])('with a late readmission of %s, has %i violations', async (slow, violations, violated) => {
    const run = await nemesis('quarantine-adapter.mjs', '--partition', 'n1', '--set', `quarantine.slow=${slow}`);
    const { properties } = run.verdict();
    const failed = properties.filter(({ verdict }) => verdict === 'invalid').map(({ name }) => name);
    expect(failed, run.output).toEqual(violated);
    const refutation = properties.find(({ name }) => name === 'refutation');
    // A stall of the host can add suspicions.
    expect(refutation?.judged).toBeGreaterThanOrEqual(4);
    expect(refutation?.violations).toBeGreaterThanOrEqual(violations);
  });
});
