/** Builds a `clocks` line from [host, members, errorMs, uncertaintyMs] tuples. */
import { expect, test } from 'vitest';
import { HostClocks } from './host-clocks.ts';

const line = (hosts: readonly (readonly [string, readonly string[], number, number])[]) => ({
  type: 'clocks' as const,
  time: 0,
  hosts: hosts.map(([host, members, errorMs, uncertaintyMs]) => ({ host, members, errorMs, uncertaintyMs })),
});

test('times are exact without a clock comparison, and within one host', () => {
  const clocks = new HostClocks();
  expect(clocks.maxBetweenMs).toBe(0);
  clocks.line(line([['a', ['n1', 'n2'], 0, 3]]));
  expect(clocks.maxBetweenMs).toBe(0);
  expect(clocks.boundMs('n1')).toBe(3);
});

test("the error between two hosts is the sum of each host's worst error", () => {
  const clocks = new HostClocks();
  clocks.line(
    line([
      ['a', ['n1', 'n4'], 0, 0.5],
      ['b', ['n2'], 0, 2],
      ['c', ['n3'], 0, 0.1],
    ]),
  );
  clocks.line(
    line([
      ['a', ['n1', 'n4'], -1.5, 0.25],
      ['b', ['n2'], 0.5, 1],
      ['c', ['n3'], 0, 0.1],
    ]),
  );
  expect(clocks.maxBetweenMs).toBe(3.75);
  expect(['n1', 'n2', 'n3', 'n4'].map((member) => clocks.boundMs(member))).toEqual([1.75, 2, 0.1, 1.75]);
});
