// @module-tag slow
import { expect, it } from 'vitest';
import { seedCount } from '../../test/e2e/scenario.testkit.ts';
import { eventRates } from './event-rates.testkit.ts';
import { logRates, newError, SCENARIOS, syntheticService, unchanged } from './log-rates.testkit.ts';

const gates = seedCount(40, 200);
const service = syntheticService(10);

it('passes 19 of 20 whole gates of identical builds that log rare errors', () => {
  expect(logRates(service, unchanged, { gates, scenarios: SCENARIOS }).passed).toBeGreaterThanOrEqual(0.95 * gates);
});

it('finds 7 of 10 new errors that half of the runs of one scenario log', () => {
  expect(logRates(service, newError(0.5), { gates }).failedByEvents).toBeGreaterThanOrEqual(0.7 * gates);
});

it('seldom fails a repeated scenario of identical builds whose clusters differ', () => {
  const { failed } = eventRates({ kinds: 20, sigma: 1 }, [], 10 * gates);
  expect(failed).toBeLessThanOrEqual(Math.ceil(0.01 * gates));
});

it('finds 9 of 10 warnings that follow six times as many faults', () => {
  const { failed } = eventRates({ kinds: 20, sigma: 0 }, [['warning', [0.1], [0.6]]], gates);
  expect(failed).toBeGreaterThanOrEqual(0.9 * gates);
});
