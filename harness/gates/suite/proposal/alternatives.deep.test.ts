import { expect, test } from 'vitest';
import { enterProject } from '../../../app/subjects/project.testkit.ts';
import { parseSuite } from '../file/read-suite.ts';
import { type StandardScenarios, supportedOf, whyNotCarried } from './alternatives.ts';
import { measureSuite } from './measure.ts';
import { standardScenarios } from './standard-scenarios.ts';

const LIGHT = { cpu_cores: 0.02, memory_bytes: 50e6 };

test.each<[Partial<Parameters<typeof whyNotCarried>[0]>, number, boolean]>([
  [{}, 2, true],
  [{ metrics: { ...LIGHT, cpu_cores: 0.2 } }, 2, false],
  [{ metrics: { ...LIGHT, cpu_cores: 0.2 } }, 8, true],
  [{ metrics: { ...LIGHT, memory_bytes: 500e6 } }, 8, false],
  [{ contention: { cores: 8, usedCores: 1, wait: 0.4 } }, 8, false],
])('five members with %j on %i cores are carried: %s', (run, cores, isCarried) => {
  const reason = whyNotCarried({ metrics: LIGHT, ...run }, 5, { cores, bytes: 8e9 });
  expect(reason === undefined).toBe(isCarried);
});

const UNDETECTED = {
  steps: [{ delay: '1ms at n1' }, { until: 'detected', within: '2s', onTimeout: 'continue' }],
} as const;
const TIMED = { steps: [{ delay: '1ms at n1', for: '2s' }] };
const DIVERGING = { protocol: 'textbook/swim', steps: [{ partition: 'one', for: '20s' }, 'check'] } as const;
const PLAIN = { time: '3s' };

test('each scenario gets its first alternative that works, and only a violation is for review', async () => {
  enterProject({});
  const standard = {
    works: [{ options: TIMED, needs: 'luck' }, { options: PLAIN }],
    undetected: [UNDETECTED, TIMED, PLAIN].map((options) => ({ options })),
    broken: [DIVERGING, TIMED, PLAIN].map((options) => ({ options })),
    optional: [{ options: DIVERGING, needs: 'luck' }],
  };
  const suiteWith = (all: StandardScenarios) =>
    parseSuite(
      JSON.stringify({ protocol: 'swim', cluster: 'sim', members: 3, scenarios: supportedOf(all) }),
      'hearsay.yaml',
    );
  const options = { runs: 3, seed: '1', log: () => undefined, onRun: () => undefined };
  const { chosen, proposals } = await measureSuite(standard, suiteWith, options);
  expect(chosen).toEqual({
    works: TIMED,
    undetected: { steps: [UNDETECTED.steps[0], { sleep: '1.2s..1.5s' }] },
    broken: PLAIN,
    optional: expect.stringMatching(/^REVIEW.*luck.*convergence/),
  });
  expect([...proposals].filter(([, { notes }]) => notes.join().includes('REVIEW'))).toMatchObject([['broken', {}]]);
});

test('an alternative is planned as soon as the one before it has its runs', async () => {
  enterProject({});
  const standard = { first: [DIVERGING, PLAIN], second: [DIVERGING, PLAIN] };
  const suiteWith = (scenarios: StandardScenarios) =>
    parseSuite(JSON.stringify({ protocol: 'swim', cluster: 'sim', members: 3, scenarios }), 'hearsay.yaml');
  const planned: string[] = [];
  const { result } = await measureSuite(
    Object.fromEntries(Object.entries(standard).map(([name, all]) => [name, all.map((options) => ({ options }))])),
    suiteWith,
    {
      ...{ runs: 3, seed: '1', log: () => undefined, onRun: () => undefined },
      onPlanned: (scenarios) => void planned.push(scenarios.map(({ scenario }) => scenario.name).join()),
    },
  );
  expect(planned.toSorted()).toEqual(['first,second', 'first.2', 'second.2']);
  expect(result.scenarios.map(({ name }) => name)).toEqual(['first', 'second', 'first.2', 'second.2']);
});

test('only the wait that times out becomes a sleep, which outlasts the detection that the others measured', async () => {
  enterProject({});
  const detected = { until: 'detected', within: '60s', onTimeout: 'continue' } as const;
  const stepsWith = <Wait>(wait: Wait) => [
    {
      repeat: 2,
      steps: [
        { inTurn: [[{ kill: 'one' }, detected] as const, [{ delay: '1ms at n1' }, wait] as const] },
        'heal' as const,
        'check' as const,
      ],
    },
  ];
  const suiteWith = (scenarios: StandardScenarios) =>
    parseSuite(JSON.stringify({ protocol: 'swim', cluster: 'sim', members: 3, scenarios }), 'hearsay.yaml');
  const waitsMs: number[] = [];
  const { chosen, proposals } = await measureSuite(
    { mixed: [{ options: { steps: stepsWith(detected) } }] },
    suiteWith,
    {
      runs: 1,
      seed: '1',
      log: () => undefined,
      onRun: ({ steps }) => void waitsMs.push(steps?.totals.find(({ step }) => step === '1.1.1.2')?.maxMs ?? 0),
    },
  );
  expect(chosen).toEqual({ mixed: { steps: stepsWith({ sleep: expect.any(String) }) } });
  const sleepMs = 1000 * Number(/"sleep":"([\d.]+)s/.exec(JSON.stringify(chosen))?.[1]);
  expect(sleepMs / (waitsMs[0] ?? 0)).toBeCloseTo(1.2, 1);
  expect(proposals.get('mixed')?.notes).toEqual([expect.stringContaining('step 1.1.2.2')]);
});

test.each([
  ['', true],
  ['hasFixedMembers: true', false],
])('for an adapter with { %s }, a standard scenario adds a member: %s', async (field, addsMember) => {
  const adapter = `export default { name: 'fixed', program: 'node', command: () => ({ args: [] }), workloads: ['membership'],
    connect: () => ({ view: () => ({}), close() {} }), bounds: () => ({ detectionMs: 3000, convergenceMs: 5000 }), ${field} };`;
  enterProject({ 'adapter.mjs': adapter });
  expect(JSON.stringify(await standardScenarios({ system: './adapter.mjs' })).includes('"add":')).toBe(addsMember);
});

test('scenarios that measure the same metric each get its threshold', async () => {
  enterProject({});
  const file = {
    protocol: 'swim',
    cluster: 'sim',
    members: 3,
    scenarios: { small: PLAIN, large: { ...PLAIN, members: 4 } },
  };
  const options = { runs: 3, seed: '1', log: () => undefined, onRun: () => undefined };
  const { proposals } = await measureSuite({}, () => parseSuite(JSON.stringify(file), 'hearsay.yaml'), options);
  expect([...proposals.values()].map(({ slos }) => slos.map(({ name }) => name))).toEqual([
    ['bytes_per_member_second'],
    ['bytes_per_member_second'],
  ]);
});
