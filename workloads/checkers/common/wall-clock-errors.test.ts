import { expect, it } from 'vitest';
import { loss, Scenario } from './scenario.testkit.ts';
import { describeClockSetBack, describeWallClockErrors } from './wall-clock-errors.ts';

const planOf = (skewMs: number, targets = ['n2']) =>
  new Scenario({
    channels: [],
    faults: [loss(0, 9000), { id: 's', type: 'clock-skew', targets, skewMs, atMs: 2000, untilMs: 4000 }],
  }).plan;

it.each([
  [1000, 2000, false],
  [1000, 2001, true],
  [3999, 5000, true],
  [4000, 5000, false],
])('a skew from 2 to 4 s is cited for %i to %i ms: %s', (fromMs, untilMs, isCited) => {
  expect(describeWallClockErrors(planOf(1000), fromMs * 1e6, untilMs * 1e6)).toMatch(isCited ? /clocks of n2 / : /^$/);
});

it('does not list the members if all were skewed', () => {
  expect(describeWallClockErrors(planOf(1000, ['n1', 'n2', 'n3']), 0, 9e9)).toContain('of all members');
});

it.each([
  ['n2', 3999, 1000, false],
  ['n2', 4000, 1000, true],
  ['n2', 4999, 1000, true],
  ['n2', 5000, 1000, false],
  ['n2', 4500, -1000, false],
  ['n1', 4500, 1000, false],
])(
  'a crash of %s at %i ms follows a step back, after n2 was %i ms ahead until 4 s: %s',
  (member, atMs, skewMs, expected) => {
    const crash = { member, life: 1, at: atMs * 1e6, since: atMs * 1e6, until: Infinity };
    expect(describeClockSetBack(planOf(skewMs), crash) !== '').toBe(expected);
  },
);

it('cites the largest of several skews', () => {
  const faults = [...planOf(3000).faults, ...planOf(5000).faults, ...planOf(1000, ['n1']).faults];
  const plan = { ...planOf(0), faults };
  expect(describeWallClockErrors(plan, 0, 9e9)).toBe(
    ' The wall clocks of n1, n2 were skewed by up to 5 s; the guarantee covers that.',
  );
  const crash = { member: 'n2', life: 1, at: 5e9, since: 5e9, until: Infinity };
  expect(describeClockSetBack(plan, crash)).toBe(', after its wall clock had been 5 s ahead and was corrected');
});

it('takes the step back after a drift from its duration', () => {
  const drift = { id: 'd', type: 'clock-drift', targets: ['n2'], factor: 1.5, atMs: 2000, untilMs: 6000 } as const;
  const crash = { member: 'n2', life: 1, at: 7e9, since: 7e9, until: Infinity };
  expect(describeClockSetBack({ ...planOf(0), faults: [drift] }, crash)).toBe(
    ', after its wall clock had been 2 s ahead and was corrected',
  );
});
