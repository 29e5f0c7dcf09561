import { describe, expect, it } from 'vitest';
import type { LatenessLine, TrafficLine } from '../../model/history.ts';
import { type Stall, Stalls, stallsIn } from './stalls.ts';
import { MS, span } from './timeline.testkit.ts';

const stall = (fromMs: number, untilMs: number, lostMs: number, who = 'n1'): Stall => ({
  who,
  ...span(fromMs, untilMs),
  lostMs,
});

function stallsOf(...all: readonly Stall[]): Stalls {
  const stalls = new Stalls();
  for (const one of all) stalls.add(one);
  return stalls;
}

const SHORT = stall(3000, 4000, 300);
/** Its aftermath ends at 5 s. */
const LONG = stall(3000, 4000, 500);
const STEP: Stall = { ...stall(3000, 4000, 0, 'the controller'), stepMs: 3000 };

describe('the stalls in a line', () => {
  const second = { since: 5000 * MS, time: 6000 * MS };
  const counts = { life: 1, sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 1000 };
  const traffic: TrafficLine = { type: 'traffic', member: 'n1', ...second, ...counts };
  const lateness: LatenessLine = { type: 'lateness', ...second, lateMs: 0 };
  const ofController = (untilMs: number, lostMs: number): Stall => stall(5000, untilMs, lostMs, 'the controller');

  it.each<[string, TrafficLine | LatenessLine, Stall[]]>([
    ['of the simulator', traffic, []],
    ['with brief waits', { ...traffic, lateMs: 99, programLateMs: 150 }, []],
    ['with brief waits that add up', { ...traffic, lateMs: 99, programLateMs: 151 }, [stall(5000, 6000, 250)]],
    ['with a wait of the member', { ...traffic, lateMs: 100 }, [stall(5000, 6000, 100)]],
    ['with a wait of a thread', { ...traffic, programLateMs: 250 }, [stall(5000, 6000, 250)]],
    ['with a wait that began earlier', { ...traffic, lateMs: 3000 }, [stall(2000, 6000, 3000)]],
    ['with a wait that may have begun before the run', { ...traffic, lateMs: 5500 }, [stall(0, 6000, 5500)]],
    ['of a punctual controller', { ...lateness, lateMs: 99 }, []],
    ['of a late controller', { ...lateness, lateMs: 100 }, [ofController(6000, 100)]],
    ['about a stop', { ...lateness, member: 'n1', lateMs: 1000 }, [{ ...stall(5000, 6000, 1000), isStop: true }]],
    ['with a step forward', { ...lateness, wallStepMs: 2000 }, [{ ...ofController(6000, 0), stepMs: 2000 }]],
    [
      'with a step back and a wait',
      { ...lateness, lateMs: 100, wallStepMs: -2000 },
      [ofController(6000, 100), { ...ofController(8000, 0), stepMs: -2000 }],
    ],
  ])('%s', (_, line, expected) => expect(stallsIn(line)).toEqual(expected));

  it("of a real system are the driver's, which count once, and the program's", () => {
    const lines = ['n1', 'n2'].map((member) => ({ ...traffic, member, lateMs: 200, programLateMs: 300 }));
    expect(stallsIn({ ...traffic, lateMs: 200 }, true)).toEqual([stall(5000, 6000, 200, 'the driver')]);
    expect(stallsOf(...lines.flatMap((line) => stallsIn(line, true))).lost(0, 9e9)).toBe(300 * MS);
  });
});

it.each<[string, Stall[], usable: number, shortened: number, ofOneShot: number]>([
  ['no stall', [], 8000, 8000, 8000],
  ['stalls around them', [stall(0, 900, 900), stall(10_000, 11_000, 900)], 8000, 8000, 8000],
  ['a short stall', [SHORT], 7700, 7700, 7700],
  ['one that overlaps by 100 ms', [stall(1100, 2100, 300)], 7900, 7900, 7900],
  ['two of one member', [stall(6000, 7000, 200), SHORT], 7500, 7500, 7500],
  ['one of each of two members', [SHORT, stall(6000, 7000, 200, 'n2')], 7700, 7700, 7700],
  ['two reports of one stop', [SHORT, { ...stall(3200, 3600, 400), isStop: true }], 7600, 7600, 7600],
  ['a long stall', [LONG], 6500, 6000, 1000],
  ['a step of the wall clock', [STEP], 6000, 5000, 1000],
  ['a long stall and then a short one', [LONG, stall(6000, 7000, 200)], 6300, 5800, 1000],
  ['a short stall and then a long one', [SHORT, stall(8000, 9000, 900)], 5700, 5700, 5700],
  ['a long stall within another', [stall(3000, 6000, 3000), stall(4000, 5000, 900, 'n2')], 4000, 1000, 1000],
  ['the aftermath of a long stall', [stall(0, 1500, 1500)], 8000, 7000, 0],
  ['a stall throughout', [stall(1000, 11_000, 10_000)], 0, 0, 0],
])('what is left of the 8 s from 2 s on, with %s', (_, all, ...expected) => {
  const [stalls, from, until] = [stallsOf(...all), 2000 * MS, 10_000 * MS];
  const left = [stalls.usable(from, until), stalls.shorten(from, until), stalls.shorten(from, until, true)];
  expect(left.map((ns) => ns / MS)).toEqual(expected);
  expect(stalls.postponement(from, until)).toBe((8000 - expected[0]) * MS);
});

it.each([
  [600, false],
  [1000, true],
])(
  'stalls of %i ms every 3 s explain views that differ for 73 s against a bound of 12 s: %s',
  (lostMs, isExplained) => {
    const stalls = stallsOf(
      ...Array.from({ length: 24 }, (_, index) => stall(3000 * index, 3000 * index + 1000, lostMs)),
    );
    expect(stalls.explainDelay(0, 73_000 * MS, 12_000) !== undefined).toBe(isExplained);
  },
);

it('a stop is lone unless something that was not stopped stalled with it', () => {
  const stop: Stall = { ...LONG, isStop: true };
  const all = [[LONG], [stop, LONG], [stop, { ...LONG, who: 'the controller' }]];
  expect(all.map((some) => stallsOf(...some).hasLoneStop)).toEqual([false, true, false]);
});

it('a wait is postponed by a minute at most, and not before it begins', () => {
  const stalls = stallsOf(stall(0, 90_000, 90_000));
  expect([stalls.postponement(0, 90_000 * MS), stalls.postponement(2e9, 1e9)]).toEqual([60_000 * MS, 0]);
});

describe('a stall explains', () => {
  it.each<[string, Stall, number, boolean]>([
    ['that it does not overlap', stall(0, 1000, 900), 9000, false],
    ['by as much as it took', SHORT, 7700, true],
    ['by more than it took', SHORT, 7699, false],
    ['by its length and the recovery from it', LONG, 6500, true],
    ['by more than that', LONG, 6499, false],
  ])('a delay from 2 s to 10 s, or not, %s', (_, one, boundMs, isExplained) => {
    expect(stallsOf(one).explainDelay(2000 * MS, 10_000 * MS, boundMs) !== undefined).toBe(isExplained);
  });

  it.each<[string, Stall, number, number | undefined, boolean]>([
    ['before a long stall', LONG, 2999, undefined, false],
    ['in its aftermath', LONG, 5000, undefined, true],
    ['after its aftermath', LONG, 5001, undefined, false],
    ['in the aftermath of a longer one', stall(1000, 4000, 3000), 7000, undefined, true],
    ['after a step of the wall clock', STEP, 4500, undefined, true],
    ['in a short stall', SHORT, 3500, undefined, false],
    ['in one of a quarter of the bound', SHORT, 3500, 1200, true],
    ['in one of less', SHORT, 3500, 1201, false],
  ])('an event, or not, %s', (_, one, atMs, boundMs, isExplained) => {
    expect(stallsOf(one).explainEvent(atMs * MS, atMs * MS, boundMs) !== undefined).toBe(isExplained);
  });

  it.each<[string, Stall, number, boolean]>([
    ['with a long stall within the last bound', LONG, 6000, true],
    ['with an earlier one', LONG, 6001, false],
    ['with a short stall that took the excess', stall(500, 1500, 300), 2300, true],
    ['with one that did not', SHORT, 4000, false],
  ])('a state after a bound of 2 s, or not, %s', (_, one, untilMs, isExplained) => {
    expect(stallsOf(one).explainState(0, untilMs * MS, 2000) !== undefined).toBe(isExplained);
  });

  it('a suspicion during it and in the second after it, even if it is short', () => {
    const isExplained = (ms: number): boolean => stallsOf(SHORT).explainSuspicion(ms * MS) !== undefined;
    expect([2999, 3000, 5000, 5001].map(isExplained)).toEqual([false, true, true, false]);
  });
});

it('the long stalls are merged, and include steps', () => {
  const stalls = stallsOf(stall(3500, 6000, 2500), STEP, stall(8000, 9000, 499));
  expect([stalls.long, stalls.longestMs, stalls.isEmpty]).toEqual([[[3e9, 6e9]], 2500, false]);
});

const PAUSED = 'the machine was overloaded or paused';

it.each<[Stall[], string | undefined]>([
  [[], undefined],
  [[LONG], `${PAUSED}: n1 stalled for 500 ms between 3.0 s and 4.0 s`],
  [
    [stall(3000, 4000, 250, 'n2'), LONG, stall(3500, 4500, 400, 'the controller')],
    `${PAUSED}: the controller and n1, n2 stalled for 500 ms between 3.0 s and 4.0 s`,
  ],
  [[stall(0, 1000, 400, 'n2'), LONG], `${PAUSED}: n1 stalled for 500 ms between 3.0 s and 4.0 s, among other stalls`],
  [[LONG, STEP], "the machine's wall clock jumped forward by 3 s at about 3.0 s"],
  [[{ ...STEP, stepMs: -200 }], "the machine's wall clock jumped back by 200 ms at about 3.0 s"],
])('the text names the longest stall, and all whom it affected (case %#)', (all, text) => {
  expect(stallsOf(...all).text).toBe(text);
});

describe('a late controller', () => {
  const [from, until] = [3000 * MS, 9000 * MS];
  const effectsOf = (lateMs: number, hasDriver: boolean) => {
    const stalls = stallsOf(...stallsIn({ type: 'lateness', since: 5000 * MS, time: 8000 * MS, lateMs }, hasDriver));
    return {
      suspicion: stalls.explainSuspicion(until) !== undefined,
      falsePositive: stalls.explainEvent(from, until, 30_000) !== undefined,
      wrongState: stalls.explainState(from, until, 2000) !== undefined,
      timeout: stalls.explainEvent(from, until) !== undefined,
      shortestMs: stalls.shorten(from, until) / MS,
    };
  };

  it('beside a driver explains only timeouts, and the time that it lost', () => {
    const ofMembers = { suspicion: false, falsePositive: false, wrongState: false };
    expect(effectsOf(800, true)).toEqual({ ...ofMembers, timeout: true, shortestMs: 5200 });
  });

  it.each([
    ['without a driver', 800, false],
    ['that may have blocked the driver', 2000, true],
  ])('%s is like any other stall', (_, lateMs, hasDriver) => {
    const all = { suspicion: true, falsePositive: true, wrongState: true, timeout: true };
    expect(effectsOf(lateMs, hasDriver)).toEqual({ ...all, shortestMs: 2000 });
  });
});
