/** Theory is the oracle for twins: four validators of CometBFT tolerate one that equivocates, and two can fork them. */
// @module-tag slow
import { describe, expect, it } from 'vitest';
import { netnsSkipReason } from '../../../harness/clusters/netns/requirements.testkit.ts';
import { hasProgram } from '../../../harness/clusters/requirements.ts';
import { useNemesis } from '../../../harness/test/adoption/adoption.testkit.ts';
import { EXIT } from '../../../util/exit-codes.ts';

const skipReason = (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));
const nemesis = useNemesis();

const seeds = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

async function run(seed: number, twins: number, ...flags: string[]) {
  const faults = ['--partition', '--byzantine', `${twins}`, ...flags];
  const ran = await nemesis('../../../examples/systems/cometbft.mjs', '--seed', `${seed}`, ...faults);
  const [order, safety] = ['total-order', 'broadcast-safety'].map(
    (property) => ran.verdict().properties.find(({ name }) => name === property)?.verdict,
  );
  const packets = ran.lines().find((line) => line.type === 'effects')?.counts['byzantine-1']?.[1];
  return { ...ran, order, safety, packets };
}

describe.skipIf(skipReason !== undefined || !hasProgram(process.env, 'cometbft'))('CometBFT', () => {
  it('is valid under all four nemeses', async () => {
    const { code, order, safety, output } = await run(1, 1, '--loss', '0.1', '--clock-skew', '500ms');
    expect([code, order, safety], output).toEqual([EXIT.ok, 'valid', 'valid']);
  });

  it.each(seeds(20))('is safe with one twin, seed %i', async (seed) => {
    const { order, safety, packets, output } = await run(seed, 1);
    expect([order, safety], output).toEqual(['valid', 'valid']);
    expect(packets).toBeGreaterThan(0);
  });

  it('forks with two twins in at least 9 of 10 runs', { timeout: 3_000_000 }, async () => {
    const unforked: number[] = [];
    for (const seed of seeds(10)) if ((await run(seed, 2)).order !== 'invalid') unforked.push(seed);
    expect(unforked.length, `seeds ${unforked}`).toBeLessThanOrEqual(1);
  });
});
