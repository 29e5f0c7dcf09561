import fc from 'fast-check';
import { expect, test } from 'vitest';
import { fitScalingModel, meanShapes } from './scaling-model.ts';

const SIZES = [6, 8, 12, 16];

function fitWithNoise(truth: (members: number) => number, perMille: readonly number[]) {
  const points = SIZES.map((members, at) => ({ members, value: truth(members) * (1 + (perMille[at] ?? 0) / 1000) }));
  return fitScalingModel(points, meanShapes());
}

const noise = (max: number) => fc.array(fc.integer({ min: -max, max }), { minLength: 4, maxLength: 4 });

test('a member list that goes to every peer is extrapolated as a square', () => {
  const truth = (members: number) => (members - 1) * (75 + 7 * members);
  const isClose = (errors: number[]) => Math.abs(fitWithNoise(truth, errors).at(100) / truth(100) - 1) < 0.05;
  fc.assert(fc.property(noise(3), isClose), { seed: 1 });
});

test('noise does not turn heartbeats to every peer into a square', () => {
  const names = fc
    .sample(noise(30), { seed: 1, numRuns: 500 })
    .map((errors) => fitWithNoise((members) => 100 * (members - 1), errors).name);
  expect(names).not.toContain('quadratic');
});
