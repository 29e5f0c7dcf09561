import { expect, test } from 'vitest';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { timeInProfile } from './run-length.ts';

const subject = (setting: object, detectionMs: (value: never) => number): AnyDeclaration =>
  ({
    settings: { value: setting },
    bounds: ({ value }: { value: never }) => ({ detectionMs: detectionMs(value) }),
  }) as unknown as AnyDeclaration;

const fails = (): number => {
  throw new Error('needs a load');
};

test.each<[string, AnyDeclaration, number, number]>([
  ['a timeout', subject({ default: 30_000, quick: 1000, unit: 'ms' }, (ms) => ms), 30_000, 780_000],
  ['a factor', subject({ default: 1, quick: 30, unit: 'count' }, (by) => 30_000 / by), 30_000, 780_000],
  [
    'a name',
    subject({ default: 'wan', quick: 'lan', unit: 'name' }, (name) => (name === 'wan' ? 30_000 : 10_000)),
    50_000,
    480_000,
  ],
  ['nothing that a bound reads', subject({ default: 1, quick: 30, unit: 'count' }, () => 30_000), 150_000, 150_000],
  [
    'a timeout, with bounds that need a plan',
    subject({ default: 2000, quick: 1000, unit: 'ms' }, fails),
    75_000,
    300_000,
  ],
])('a run of 150 s follows a profile that changes %s', (_, protocol, quickMs, realMs) => {
  expect(timeInProfile(150_000, 'quick', [protocol], 3)).toBe(quickMs);
  expect(timeInProfile(150_000, 'default', [protocol], 3)).toBe(realMs);
});
