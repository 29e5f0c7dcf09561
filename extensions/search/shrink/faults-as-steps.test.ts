import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { singleSteps } from '../../../domain/model/plans/steps.ts';
import { parseSteps } from '../../../harness/app/options/steps/parse-steps.ts';
import { planOfSteps } from '../../../harness/test/steps/steps.testkit.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { stepsText } from '../commands/shrink-real.ts';
import { recoveryRemovals } from '../systems/fewer-steps.ts';
import { withoutFaults } from '../systems/triage.ts';
import { faultsAsSteps } from './faults-as-steps.ts';

const fault = (fields: object, atMs = 1000, untilMs = 3500) => ({ id: 'f', atMs, untilMs, ...fields }) as PlannedFault;
const printed = (...faults: PlannedFault[]): unknown => parse(stepsText(faultsAsSteps(faults) as unknown[])).steps;
const [ONE, TWO] = [['n1'], ['n2', 'n3']];

it.each<Record<string, unknown>>([
  { type: 'kill', targets: TWO, restart: 'without-state' },
  { type: 'pause', targets: ONE },
  { type: 'restart', targets: ONE, restart: 'with-state', graceMs: 30_000 },
  { type: 'loss', links: 'all', probability: 0.25, burst: 3 },
  { type: 'duplicate', links: 'all', probability: 0.1 },
  { type: 'delay', links: 'all', delayMs: 150, jitterMs: 20 },
  { type: 'bandwidth', links: 'all', bitsPerSecond: 256_000 },
  { type: 'mtu', links: 'all', bytes: 200 },
  { type: 'clock-skew', targets: ONE, skewMs: -2000 },
  { type: 'clock-strobe', targets: ONE, skewMs: 500, everyMs: 50 },
  { type: 'timer-drift', targets: TWO, factor: 1.1 },
])('the printed step plans the same fault: %j', (fields) => {
  const { faults } = planOfSteps(printed(fault(fields)));
  expect(faults).toMatchObject([fields]);
  expect(faults.map(({ atMs, untilMs }) => untilMs - atMs)).toEqual([2500]);
});

it.each<object>([
  { type: 'replace', targets: ONE, restart: 'with-state' },
  { type: 'host-failure', targets: ONE, restart: 'never' },
  { type: 'tcp-fault', links: [{ from: ONE, to: TWO }], mode: 'reset' },
  { type: 'cpu', targets: ONE, share: 0.05 },
  { type: 'add', targets: ['n6'] },
  { type: 'remove', targets: ONE, graceMs: 1000 },
  { type: 'leave', targets: ONE, rejoin: true },
])('the printed step is valid: %j', (fields) => {
  expect(parseSteps(printed(fault(fields)))).toHaveLength(2);
});

it('keeps the overlaps and the gaps', () => {
  const cuts = [
    { from: ONE, to: TWO },
    { from: TWO, to: ONE },
  ];
  const faults = [
    fault({ type: 'pause', targets: ONE }, 9000, 9500),
    fault({ type: 'partition', cuts }, 1000, 5000),
    fault({ type: 'kill', targets: ONE, restart: 'with-state' }, 2000, 7000),
  ];
  expect(stepsText(faultsAsSteps(faults) as unknown[])).toMatchInlineSnapshot(`
    "    steps:
          - {together: [{partition: {between: [[n1], [n2, n3]]}, for: 4s}, [{sleep: 1s}, {kill: [n1], for: 5s}]]}
          - {sleep: 2s}
          - {pause: [n1], for: 500ms}
          - check
    "
  `);
  expect(planOfSteps(printed(...faults)).faults.map(({ atMs, untilMs }) => [atMs, untilMs])).toEqual([
    [5000, 9000],
    [6000, 11_000],
    [13_000, 13_500],
  ]);
});

it('names a fault that no step expresses', () => {
  const twin = fault({ type: 'twin', targets: ONE });
  expect(faultsAsSteps([twin])).toBe(twin);
});

it('a plan with steps loses whole recoveries, by halves', () => {
  const repeated = { repeat: 3, steps: [{ pause: 'guest' }, { sleep: '1s' }, 'heal', 'check'] };
  const plan = planOfSteps([{ pick: 'one', as: 'guest' }, repeated]);
  expect(recoveryRemovals(plan.steps ?? []).map(([name, ids]) => `${name}: ${ids}`)).toEqual([
    'recovery 3: pause-3',
    'any of the recoveries 1 to 2: pause-1,pause-2',
    'recovery 2: pause-2',
    'recovery 1: pause-1',
  ]);
  const { faults, steps } = withoutFaults(plan, ['pause-1', 'pause-3']);
  expect(faults.map(({ id }) => id)).toEqual(['pause-2']);
  expect(singleSteps(steps).map(({ step, repetition = '' }) => `${step}/${repetition}`)).toEqual([
    '0/',
    '0/',
    '1/',
    '2.1/2',
    '2.2/2',
    '2.3/2',
    '2.4/2',
  ]);
});
