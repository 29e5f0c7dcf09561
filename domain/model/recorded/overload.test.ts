import { expect, test } from 'vitest';
import { MAX_CPU_WAIT, MAX_PROGRAM_CPU_WAIT, OVERLOADED, Overload } from './overload.ts';

const SECONDS = 10;

/** Returns the overload reason for a run in which only `late` waited for a CPU, for this fraction of each second. */
function reasonAt(fraction: number, late: 'members' | 'programs' | 'controller'): string | undefined {
  const overload = new Overload();
  for (let second = 0; second < SECONDS; second++) {
    const interval = { since: second * 1e9, time: (second + 1) * 1e9 };
    const waitedMs = (source: typeof late): number => (late === source ? 1000 * fraction : 0);
    overload.member({ ...interval, lateMs: waitedMs('members'), programLateMs: waitedMs('programs') });
    overload.controller({ ...interval, lateMs: waitedMs('controller') });
  }
  return overload.reason;
}

test.each([
  ['members', MAX_CPU_WAIT],
  ['programs', MAX_PROGRAM_CPU_WAIT],
  ['controller', MAX_CPU_WAIT],
] as const)('reports overload if the CPU wait of the %s exceeds the threshold', (late, threshold) => {
  expect(reasonAt(0, late)).toBeUndefined();
  expect(reasonAt(threshold - 0.01, late)).toBeUndefined();
  expect(reasonAt(threshold + 0.01, late)).toContain(OVERLOADED);
});

test('the reason states the wait times', () => {
  const reasons = [reasonAt(0.25, 'members'), reasonAt(0.25, 'controller'), reasonAt(0.5, 'programs')];
  expect(reasons).toEqual(['25 %', '25 %', '50 %'].map((fraction) => expect.stringContaining(fraction)));
  expect(reasons).toMatchInlineSnapshot(`
    [
      "the machine was overloaded: CPU wait was 25 % for members and 0 % for the controller",
      "the machine was overloaded: CPU wait was 0 % for members and 25 % for the controller",
      "the machine was overloaded: CPU wait was 50 % for the system's processes",
    ]
  `);
});

test('averages over members and time, so one bad second of one member is no overload', () => {
  const overload = new Overload();
  for (let second = 0; second < SECONDS; second++) {
    const interval = { since: second * 1e9, time: (second + 1) * 1e9 };
    overload.member({ ...interval, lateMs: second === 0 ? 900 : 0 });
    overload.member({ ...interval, lateMs: 0 });
  }
  expect(overload.reason).toBeUndefined();
});

test('reports no overload without measurements', () => expect(new Overload().reason).toBeUndefined());

test.each([
  [500, 0, false],
  [501, 0, true],
  [0, 101, true],
])(
  'beside a driver, waits of %i ms for the controller and %i ms for the driver are an overload: %s',
  (controllerMs, driverMs, expected) => {
    const [overload, second] = [new Overload(true), { since: 0, time: 1e9 }];
    overload.controller({ ...second, lateMs: controllerMs });
    overload.member({ ...second, lateMs: driverMs });
    expect(overload.reason !== undefined).toBe(expected);
  },
);
