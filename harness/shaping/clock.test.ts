import { describe, expect, it } from 'vitest';
import { Effects } from '../../nemesis/contract/effects.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { ClockFaultVerifier, MemberClock, READ_EVERY_MS } from './clock.ts';

const window = { atMs: 0, untilMs: 10_000, targets: ['a'] };
const skew: PlannedFault = { id: 's', type: 'clock-skew', skewMs: -500, ...window };
const drift: PlannedFault = { id: 'd', type: 'clock-drift', factor: 1.5, ...window };
const strobe: PlannedFault = { id: 'l', type: 'clock-strobe', skewMs: 700, everyMs: 250, ...window, atMs: 1000 };
const timers: PlannedFault = { id: 't', type: 'timer-drift', factor: 2, ...window };

describe('MemberClock', () => {
  it('skews and drifts only the wall clock of the target, and restores it', () => {
    const clock = new MemberClock('a');
    const other = new MemberClock('b');
    for (const each of [clock, other]) each.setFaults([skew, drift], 1e9);
    expect(clock.wallErrorMs(3e9)).toBeCloseTo(-500 + 1000);
    expect(other.wallErrorMs(3e9)).toBe(0);
    // When another fault ends, the drift continues from its current value.
    clock.setFaults([drift], 4e9);
    expect(clock.wallErrorMs(5e9)).toBeCloseTo(2000);
    clock.setFaults([], 6e9);
    expect(clock.wallErrorMs(7e9)).toBe(0);
    expect(clock.monotonicMs(7e9)).toBe(7000);
  });

  it("strobes between true and skewed time from the fault's start, undisturbed by other faults", () => {
    const clock = new MemberClock('a');
    clock.setFaults([strobe, skew], 1.6e9);
    const errorsAt = (times: readonly number[]) => times.map((ms) => clock.wallErrorMs(ms * 1e6));
    expect(errorsAt([1600, 1849, 1850, 2099, 2100])).toEqual([200, 200, -500, -500, 200]);
    clock.setFaults([strobe], 2.2e9);
    expect(errorsAt([2200, 2349, 2350])).toEqual([700, 700, 0]);
    clock.setFaults([], 2.3e9);
    expect(errorsAt([2300])).toEqual([0]);
    const other = new MemberClock('b');
    other.setFaults([strobe], 1e9);
    expect(other.wallErrorMs(1e9)).toBe(0);
  });

  it('drifts timers without ever running backwards', () => {
    const clock = new MemberClock('a');
    clock.setFaults([timers], 1e9);
    expect(clock.monotonicMs(2e9)).toBe(3000);
    expect(clock.realDelayNs(100)).toBe(50e6);
    clock.setFaults([], 2e9);
    expect(clock.monotonicMs(2e9)).toBe(3000);
    expect(clock.monotonicMs(3e9)).toBe(4000);
    expect(clock.wallErrorMs(3e9)).toBe(0);
  });
});

describe('ClockFaultVerifier', () => {
  /**
   * Counts ten seconds of readings. The clock has the `injected` faults; the verifier looks for the `expected` ones.
   */
  function countEffects(injected: readonly PlannedFault[], expected: readonly PlannedFault[] = injected) {
    const effects = new Effects();
    const clock = new MemberClock('a');
    const verifier = new ClockFaultVerifier('a', effects);
    clock.setFaults(injected, 0);
    expect(verifier.setFaults(expected, 0)).toBe(expected.length > 0);
    for (let nowNs = READ_EVERY_MS * 1e6; nowNs < 10e9; nowNs += READ_EVERY_MS * 1e6) {
      verifier.read({ nowNs, wallErrorMs: clock.wallErrorMs(nowNs), monotonicMs: clock.monotonicMs(nowNs) });
    }
    return effects.take();
  }

  const all = [skew, drift, strobe, timers];

  it('detects each fault in every reading that it affects, alone or combined with others', () => {
    for (const faults of [...all.map((fault) => [fault]), all]) {
      const counts = countEffects(faults);
      expect(Object.keys(counts).sort()).toEqual(faults.map(({ id }) => id).sort());
      for (const [seen, affected] of Object.values(counts)) {
        expect(seen).toBeGreaterThan(40);
        expect(affected).toBe(seen);
      }
    }
  });

  it.each(all.map((fault) => [fault.type, fault] as const))('detects no %s on a correct clock', (_, fault) => {
    const [seen, affected] = countEffects([], [fault])[fault.id] ?? [0, 0];
    expect(seen).toBeGreaterThan(40);
    expect(affected).toBe(0);
  });
});
