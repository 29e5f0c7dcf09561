/**
 * Bandwidth is reported for both directions, with its busiest member and its peak, and idle traffic is kept apart from
 * load.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { HistoryLine, TrafficLine } from '../../../domain/model/history.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { flagsOf } from './calibration.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-bandwidth-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

async function metricsOf(name: string, flags: readonly string[]): Promise<Record<string, number>> {
  const { stdout } = await callCli('nemesis', ...flags, '--json', '--out', join(root, name));
  return JSON.parse(stdout).metrics;
}

it('a burst shows as the peak of its sender and of its receiver', async () => {
  const settings = { fillPerSecond: 2, burst: 50 };
  const metrics = await metricsOf(
    'burst',
    flagsOf({ protocol: 'exact-broadcast', settings, flags: ['--rate', '6/min'] }),
  );
  const kB = (key: string): number => (metrics[key] ?? 0) / 1000;
  expect(kB('peak_bytes_per_second')).toBeCloseTo(2 + 50, 0);
  expect(kB('busiest_received_bytes_per_second')).toBeCloseTo(4 * 2 + 50 / 20, 1);
  expect(kB('peak_received_bytes_per_second')).toBeCloseTo(4 * 2 + 50, 0);
});

it('the mean covers the whole load, and each fault has its own', async () => {
  const metrics = await metricsOf('suite', ['--cluster', 'sim', '--partition', '--loss', '0.1', '--seed', 'x']);
  const history = readFileSync(join(root, 'suite', 'history.jsonl'), 'utf8').trim();
  const lines = history.split('\n').map((text) => JSON.parse(text) as HistoryLine);
  const load = lines.filter((line): line is TrafficLine => line.type === 'traffic' && line.time <= 20e9);
  const sum = (value: (line: TrafficLine) => number): number => load.reduce((total, line) => total + value(line), 0);
  const rate = (direction: 'sent' | 'received'): number =>
    sum((line) => Object.values(line[direction]).reduce((total, [, bytes]) => total + bytes, 0)) /
    sum(({ since, time }) => (time - since) / 1e9);
  expect(metrics.bytes_per_member_second).toBeCloseTo(rate('sent'));
  expect(metrics.received_bytes_per_member_second).toBeCloseTo(rate('received'));
  expect(metrics['during:partition/received_bytes_per_member_second']).toBeLessThan(rate('received'));
});

it('capacity says that its values are simulated', async () => {
  const out = join(root, 'capacity');
  await callCli('capacity', '--protocol', 'swim', '--profile', 'quick', '--members', '4', '--runs', '1', '--out', out);
  const [head = '', ...rows] = readFileSync(join(out, 'capacity.csv'), 'utf8').trim().split('\n');
  const column = head.split(',').indexOf('origin');
  const origins = rows.filter((row) => !row.includes('_of_all')).map((row) => row.split(',')[column]);
  expect(new Set(origins)).toEqual(new Set(['simulated']));
});
