import { expect, test } from 'vitest';
import { whyNotCarried } from './preflight.ts';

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
