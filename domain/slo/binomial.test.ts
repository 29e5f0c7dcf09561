import { expect, it } from 'vitest';
import { binomialTail } from './binomial.ts';

it.each([0.01, 0.25, 0.5, 0.95])('agrees with an enumeration of six trials with a chance of %d', (chance) => {
  const events = Array.from({ length: 2 ** 6 }, (_, bits) => bits.toString(2).replaceAll('0', '').length);
  for (let count = 0; count <= 7; count++) {
    const chances = events.map((each) => (each < count ? 0 : chance ** each * (1 - chance) ** (6 - each)));
    expect(binomialTail(count, 6, chance)).toBeCloseTo(
      chances.reduce((a, b) => a + b),
      12,
    );
  }
});

it('is a half at the middle of many trials, although its first terms underflow', () => {
  expect(binomialTail(2501, 5001, 0.5)).toBeCloseTo(0.5, 8);
});
