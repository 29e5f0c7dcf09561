/** `--preload` on protocols in the simulator, from the flag to the verdict. */
import { expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { parsePreload } from '../../../domain/model/plans/preload.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import { failuresOf, planOf, propertyOf, runOnSim } from './scenario.testkit.ts';

const planWith = (options: Partial<PlanRequest>) =>
  planOf(
    'preload',
    { kill: 'n2' },
    { protocols: ['anti-entropy'], nodes: 4, timeMs: 8000, withoutState: true, preloadKeys: 100, ...options },
  );

it('reads a number of keys or a size, up to a limit', () => {
  expect(['10', '1kB', '20MB', '64 MiB'].map(parsePreload)).toEqual([10, 2, 40_960, 131_072]);
  for (const text of ['0', '1.5', '-1', '65MB', '1GB', 'many', ''])
    expect(() => parsePreload(text)).toThrow(/^--preload /);
});

it('refuses a protocol without shared state, and more than a protocol can take', () => {
  expect(() => planWith({ protocols: ['swim'] })).toThrow('swim has no shared keys');
  expect(() => planWith({ protocols: ['push'], preloadKeys: 129 })).toThrow('is too large for push');
});

it.each(['anti-entropy', 'push', 'hybrid'])('%s restores the keys of an empty member, unseen by checkers', (name) => {
  const lines: HistoryLine[] = [];
  const { properties } = runOnSim(planWith({ protocols: [name] }), { record: (line) => lines.push(line) });
  expect(failuresOf(properties)).toEqual([]);
  expect(propertyOf(properties, 'preload')).toMatchObject({ verdict: 'valid', judged: 100 });
  const last = lines.findLast((line) => line.type === 'view' && line.member === 'n2');
  expect(last).toMatchObject({ life: 2 });
  expect(JSON.stringify(last)).toContain('"#preload":100');
  expect(lines.filter((line) => line.type !== 'view' && JSON.stringify(line).includes('#preload'))).toEqual([]);
});
