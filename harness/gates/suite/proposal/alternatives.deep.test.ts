import { expect, test } from 'vitest';
import { enterProject } from '../../../app/subjects/project.testkit.ts';
import { parseSuite } from '../file/read-suite.ts';
import { type StandardScenarios, supportedOf, whyNotCarried } from './alternatives.ts';
import { measureSuite } from './measure.ts';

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
    undetected: TIMED,
    broken: PLAIN,
    optional: expect.stringMatching(/^REVIEW.*luck.*convergence/),
  });
  expect([...proposals].filter(([, { notes }]) => notes.join().includes('REVIEW'))).toMatchObject([['broken', {}]]);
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
