import { describe, expect, it } from 'vitest';
import { PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import { planOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { withLoadBursts } from './load-bursts.ts';
import { withRestartStorm } from './restart-storm.ts';

const BASE_RATES = new Map([['register', 4]]);
const SHAPE = { timeMs: 60_000, faultEveryMs: 60_000, faultForMs: 2000, ratePerSecond: 40 };
const PROTOCOLS = { protocols: ['anti-entropy'] };

/** Returns operations per second from `fromMs` to `untilMs`. */
function rateIn({ operations }: ReturnType<typeof planOf>, fromMs: number, untilMs: number): number {
  const inside = operations.filter(({ atMs }) => atMs >= fromMs && atMs < untilMs);
  return (1000 * inside.length) / (untilMs - fromMs);
}

describe('load bursts', () => {
  it('keeps every operation around a fault that needs load, and the base rate elsewhere', () => {
    const plan = planOf('busy', { 'disk-full': 'one' }, { ...SHAPE, ...PROTOCOLS });
    const thinned = withLoadBursts(plan, BASE_RATES, 'a');
    checkPlan(JSON.parse(JSON.stringify(thinned)), PLAN_CATALOG, 'plan');
    const [{ atMs, untilMs } = { atMs: 0, untilMs: 0 }] = plan.faults;
    expect(rateIn(thinned, atMs, untilMs)).toBe(rateIn(plan, atMs, untilMs));
    expect(rateIn(thinned, atMs, untilMs)).toBeGreaterThan(35);
    const awayMs = untilMs + 1000;
    expect(rateIn(plan, awayMs, 59_000)).toBeGreaterThan(35);
    const elsewhere = rateIn(thinned, awayMs, 59_000);
    expect(elsewhere).toBeGreaterThan(2);
    expect(elsewhere).toBeLessThan(7);
    // The same seed yields the same bursts.
    expect(withLoadBursts(plan, BASE_RATES, 'a')).toEqual(thinned);
    expect(withLoadBursts(plan, BASE_RATES, 'b')).not.toEqual(thinned);
  });

  it('keeps the full rate during a restart storm, but only at the start of a long fault', () => {
    const stormy = withRestartStorm(planOf('storm', {}, { ...SHAPE, ...PROTOCOLS }), PLAN_CATALOG, 'c');
    const kills = stormy.faults.filter(({ type }) => type === 'kill');
    const thinned = withLoadBursts(stormy, BASE_RATES, 'c');
    expect(kills.length).toBeGreaterThan(1);
    for (const { atMs, untilMs } of kills) expect(rateIn(thinned, atMs, untilMs)).toBe(rateIn(stormy, atMs, untilMs));
    const plan = planOf('long', { cpu: '1%' }, { ...SHAPE, ...PROTOCOLS, faultForMs: 30_000 });
    const [{ atMs, untilMs } = { atMs: 0, untilMs: 0 }] = plan.faults;
    const long = withLoadBursts(plan, BASE_RATES, 'd');
    expect(rateIn(long, atMs, atMs + 3000)).toBe(rateIn(plan, atMs, atMs + 3000));
    expect(rateIn(long, atMs + 5000, untilMs)).toBeLessThan(8);
  });

  it('leaves a plan unchanged if no fault needs load and it already has the base rate', () => {
    const plan = planOf('calm', { loss: '0.1' }, { ...SHAPE, ...PROTOCOLS });
    expect(withLoadBursts(plan, new Map([['register', 40]]), 'e')).toEqual(plan);
    expect(withLoadBursts(plan, new Map(), 'e')).toEqual(plan);
  });
});
