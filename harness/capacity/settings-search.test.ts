import { expect, it } from 'vitest';
import { builtinProtocols } from '../app/protocol-registry.ts';
import type { Estimates } from './estimates.ts';
import type { CapacityRequest } from './request.ts';
import { findSettings, parseUpperThreshold } from './settings-search.ts';

const REQUEST = { protocols: ['consul'], profile: 'default', asked: [10], overrides: [] } as unknown as CapacityRequest;

/** At a probe interval of 1 s, a member sends 400 B/s, of which 300 are payload, and detection takes 5 s. */
async function search(goal: { detection?: string; bandwidth?: string }, isDetected = (_factor: number) => true) {
  const lines: string[] = [];
  const { best } = await findSettings(
    REQUEST,
    builtinProtocols(),
    {
      detect: goal.detection === undefined ? undefined : parseUpperThreshold(goal.detection, '', 'ms'),
      budget: goal.bandwidth === undefined ? undefined : parseUpperThreshold(goal.bandwidth, '', 'bytes/s'),
    },
    async (overrides) => {
      const factor = Number(overrides.find(({ key }) => key === 'probeIntervalMs')?.text) / 1000;
      const values: Record<string, object> = {
        wire_bytes_per_member_second: { value: 400 / factor },
        bytes_per_member_second: { value: 300 / factor },
        'detection_ms.max': { value: 5000 * factor, isCensored: !isDetected(factor) },
      };
      return { valueAt: (_: number, metric: string) => values[metric] } as unknown as Estimates;
    },
    (line) => lines.push(line),
  );
  return { factor: best?.factor, last: lines.at(-1) };
}

it.each([
  ['350B/s', 400 / 350],
  ['40B/s', 10],
  ['1000B/s', 0.4],
])('finds the fastest settings within %s with headers, also if no detection completes', async (bandwidth, least) => {
  for (const isDetected of [true, false]) {
    const { factor } = await search({ bandwidth }, () => isDetected);
    expect(factor).toBeGreaterThanOrEqual(least);
    expect(factor).toBeLessThan(1.1 * least);
  }
});

it('prefers settings that detect a crash to faster ones that do not', async () => {
  expect((await search({ bandwidth: '1000B/s' }, (factor) => factor >= 0.5)).factor).toBe(0.5);
});

it('finds the cheapest settings that detect a crash in time', async () => {
  expect((await search({ detection: '10s', bandwidth: '1000B/s' })).factor).toBe(2);
});

it('names the cheapest settings as the closest to a budget that none meets', async () => {
  expect(await search({ bandwidth: '1B/s' }, (factor) => factor < 4)).toEqual({
    factor: undefined,
    last: expect.stringContaining('probeIntervalMs=16000'),
  });
});
