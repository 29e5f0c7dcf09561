import { expect, test } from 'vitest';
import { whyInapplicable, whyNotCarried, withAdditions } from './preflight.ts';
import type { Proposal } from './propose.ts';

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

test('an addition is kept if its run is valid, and otherwise gets a reason', async () => {
  const shared = { protocol: 'swim', cluster: 'sim', members: 3, time: '3s' } as const;
  const standard = { steady: {}, 'second-fault': { kill: 1 }, 'large-values': { workload: 'register' } };
  const preflight = { shared, given: {}, signal: undefined, parallel: undefined, log: () => undefined };
  const refused = { ...standard, 'large-values': expect.stringContaining('register') };
  expect(await withAdditions(standard, preflight)).toEqual({ ...refused, 'second-fault': { kill: 1, members: 5 } });
  expect(await withAdditions(standard, { ...preflight, given: { members: 3 } })).toEqual(refused);
});

test.each(['large-values', 'backpressure'])('a violation removes %s, and is a finding elsewhere', (name) => {
  const proposal: Proposal = { slos: [], notes: [], expect: [{ property: 'convergence', form: 'late', reason: '' }] };
  expect(whyInapplicable(name, proposal)).toContain('convergence');
  expect(whyInapplicable('second-fault', proposal)).toBeUndefined();
});
