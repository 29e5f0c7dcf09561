import { describe, expect, it } from 'vitest';
import { CpuBudget } from './cpu-budget.ts';

const MS = 1e6;
/** A quota of 10 ms in each period of 100 ms. */
const CPU_FRACTION = 0.1;

describe('CpuBudget', () => {
  it('does not throttle a member below its quota, and does not carry unused quota over', () => {
    const budget = new CpuBudget(CPU_FRACTION, 0);
    for (let at = 0; at < 1000; at += 100) {
      budget.spend(9 * MS, at * MS);
      expect(budget.freeAtNs(at * MS)).toBe(at * MS);
    }
    // After half a second of idling, the quota is still that of one period.
    budget.spend(10 * MS, 1500 * MS);
    expect(budget.freeAtNs(1500 * MS)).toBe(1600 * MS);
  });

  it('throttles a member that exhausts its quota until the next period, or longer if it overran', () => {
    const budget = new CpuBudget(CPU_FRACTION, 50 * MS);
    budget.spend(10 * MS, 60 * MS);
    expect(budget.freeAtNs(60 * MS)).toBe(150 * MS);
    // 25 ms over quota uses up two more periods, and leaves 5 ms of the third.
    budget.spend(35 * MS, 150 * MS);
    expect(budget.freeAtNs(150 * MS)).toBe(450 * MS);
    budget.spend(4 * MS, 450 * MS);
    expect(budget.freeAtNs(450 * MS)).toBe(450 * MS);
    budget.spend(1 * MS, 450 * MS);
    expect(budget.freeAtNs(450 * MS)).toBe(550 * MS);
  });

  it('gives a CPU-bound member exactly its fraction', () => {
    const budget = new CpuBudget(CPU_FRACTION, 0);
    let [now, spent] = [0, 0];
    while (now < 10_000 * MS) {
      budget.spend(0.7 * MS, now);
      spent += 0.7 * MS;
      now = budget.freeAtNs(now);
    }
    expect(spent / now).toBeGreaterThan(0.99 * CPU_FRACTION);
    expect(spent / now).toBeLessThan(1.01 * CPU_FRACTION);
  });

  it('counts the periods in which a member was runnable, and those in which it was throttled', () => {
    const tally = { seen: 0, affected: 0 };
    const budget = new CpuBudget(CPU_FRACTION, 0, tally);
    for (const [usedMs, atMs] of [
      [1, 0],
      [1, 50],
      [1, 500],
      [10, 600],
    ] as const) {
      budget.spend(usedMs * MS, atMs * MS);
      budget.freeAtNs(atMs * MS);
    }
    expect(tally).toEqual({ seen: 3, affected: 1, peak: 0.1 });
  });
});
