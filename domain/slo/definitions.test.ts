import { expect, test } from 'vitest';
import { areCurrent, DEFINITIONS, mixesParts } from './definitions.ts';

test('values are current only if every source has this revision', () => {
  const besideCurrent = (definitions: number) => areCurrent({ definitions: DEFINITIONS }, { definitions });
  expect([DEFINITIONS - 1, DEFINITIONS, DEFINITIONS + 1].map(besideCurrent)).toEqual([false, true, false]);
});

test('convergence with the service is not compared with convergence that could not observe it', () => {
  const recovery = { atMs: 0, victims: [], times: { convergence_ms: [1, 1] } } as const;
  const old = [{ figures: {}, recoveries: [{ ...recovery, unobserved: ['service'] as const }] }];
  const current = [{ figures: {}, recoveries: [{ ...recovery, times: { service_convergence_ms: [1, 1] as const } }] }];
  const pairs = [
    [old, current],
    [old, old],
    [current, current],
  ];
  expect(pairs.map((sides) => mixesParts('convergence_ms.max', sides))).toEqual([true, false, false]);
  expect(mixesParts('merge_ms.max', [old, current])).toBe(false);
});
