/**
 * A small, seeded version of `npm run tool -- gate-rates`. It also verifies that each seeded regression has its stated
 * size.
 */
// @module-tag slow
import { expect, it } from 'vitest';
import { GATE_SUBJECTS, gateRates, sizeOf } from './gate-rates.testkit.ts';

it.each(GATE_SUBJECTS)('passes identical builds of $membership with $data, and catches each regression', (subject) => {
  const rates = gateRates(subject, 'deep')();
  const [, detection, tail, bandwidth, loss] = rates;
  for (const { name, errors } of rates) expect(errors, name).toEqual({ paired: [], stored: [] });
  const factorOf = (rate: typeof tail, metric: string): number => {
    const [before, after] = sizeOf(rate, metric);
    return after / before;
  };
  const doubled = [
    factorOf(detection, 'detection_ms.p50'),
    factorOf(tail, 'delivery_ms.p95'),
    factorOf(bandwidth, 'bytes_per_member_second'),
  ];
  for (const factor of doubled) expect(Math.abs(factor - 2)).toBeLessThan(0.3);
  expect(Math.abs(factorOf(tail, 'delivery_ms.p50') - 1)).toBeLessThan(0.1);
  const [lostBefore, lostAfter] = sizeOf(loss, 'delivery_ms.never_share');
  expect(Math.abs((1 - lostAfter) / (1 - lostBefore) - 0.95)).toBeLessThan(0.02);
});
