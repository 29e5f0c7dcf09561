import { expect, test, vi } from 'vitest';
import { parsePreload } from '../domain/model/plans/preload.ts';
import { parseThreshold } from '../domain/slo/threshold.ts';
import { flagOf } from '../harness/app/options/flag-names.ts';
import { CAPACITY_OPTIONS } from '../harness/capacity/parse-options.ts';
import { parseBandwidth, parseBytes, parseRate } from './units.ts';

const FLAGS = {
  bytes: (text: string) => parseBytes(text, 'x', 0, 1e12),
  'bytes/s': (text: string) => parseBandwidth(text, 'x') / 8,
  '1/s': (text: string) => parseRate(text, 'x'),
};

test.each([
  ['200Mi', 'bytes', 200 * 2 ** 20],
  ['1KB', 'bytes', 1000],
  ['200rps', '1/s', 200],
  ['1k/s', '1/s', 1000],
  ['10 Mbit/s', 'bytes/s', 1.25e6],
  ['10mbit', 'bytes/s', 1.25e6],
  ['2MB/s', 'bytes/s', 2e6],
] as const)('%s means the same in a flag and in an SLO', (text, unit, value) => {
  expect([FLAGS[unit](text), parseThreshold(`< ${text}`, unit)]).toEqual([value, { operator: '<', value }]);
});

test('refuses what may be bits or bytes, unless a release has accepted it', () => {
  expect(() => parseBandwidth('10Mb/s', '--uplink')).toThrow('--uplink');
  for (const text of ['10Mb/s', '10Mbps']) expect(parseThreshold(`< ${text}`, 'bytes/s')).toHaveProperty('what');
  expect(['1MB', '1Mi'].map(parsePreload)).toEqual([2048, 2048]);
});

const PARSERS = { ...CAPACITY_OPTIONS, bandwidth: { parse: parseBandwidth } };

test.each([
  ['rate', '1,200/s', [1, 200], /1\/s, 200\/s.*1200\/s/],
  ['members', '2,500', [2, 500], /2, 500.*2500/],
  ['preload', '2,500', [2, 500], /2, 500.*2500/],
  ['messageSize', '200,1kB', [1000, 200_000], /200000B.*200B,1kB/],
  ['bandwidth', '10Mbps', 8e7, /80mbit.*10mbit/],
  ['rate', '1/s,200/s', [1, 200], /^$/],
  ['rate', '500,1k/s', [500, 1000], /^$/],
  ['members', '10,30,100', [10, 30, 100], /^$/],
  ['members', '2, 500', [2, 500], /^$/],
  ['messageSize', '1,3kB', [1000, 3000], /^$/],
  ['preload', '200,1MB', [200, 2048], /^$/],
] as const)('warns only of a second valid reading: %s %s', (name, text, values, warning) => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const [parsed, printed] = [PARSERS[name].parse(text, flagOf(name)), write.mock.calls.join('')];
  write.mockRestore();
  expect([parsed, printed]).toEqual([values, expect.stringMatching(warning)]);
});
