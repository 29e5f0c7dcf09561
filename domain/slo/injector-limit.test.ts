import { expect, it } from 'vitest';
import { compareRuns, exitCodeOf } from '../../harness/gates/multi-run/comparison.ts';
import { type Pair, pairedGate, sidesOf } from '../../harness/gates/multi-run/paired-gate.testkit.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { LIMIT } from '../facts/timeline/injector-load.testkit.ts';
import { unexplainedDiscards } from './discarded-runs.ts';

const run = (ms: number, bytes: number, behindMs?: number) => ({
  figures: { 'detection_ms.p50': ms, bytes_per_member_second: bytes },
  cpuWait: { fraction: 0, maxMs: 0 },
  injectorLimit: behindMs === undefined ? undefined : { ...LIMIT, behindMs },
});

it.each<[string, Pair, number]>([
  ['floods the network', [run(1000, 1e5), run(1000, 5e7, 9000)], EXIT.slo],
  ['also overloads the host with it', [run(1000, 1e5), { ...run(1000, 5e7, 9000), isOverloaded: true }], EXIT.slo],
  ['is slower by more than the queue added', [run(1000, 1e7), run(3000, 1e7, 900)], EXIT.slo],
  ['is slower, with the same bursts', [run(1000, 1e7, 900), run(1800, 1e7, 900)], EXIT.slo],
  ['is slower by what the queue added', [run(1000, 1e7), run(1800, 1e7, 900)], EXIT.unknown],
  ['looks the same, because the queue caps both', [run(1000, 5e7, 9000), run(1000, 5e7, 9000)], EXIT.unknown],
  ['is the same, with a short burst', [run(1000, 1e7, 150), run(1000, 1e7, 200)], EXIT.ok],
])('compares a build that %s', (_, pair, code) => {
  const stored = exitCodeOf(compareRuns(...sidesOf(Array(10).fill(pair))));
  expect([pairedGate(() => pair).code, stored]).toEqual([code, code]);
});

it('does not let a repetition hide a flood that only some runs have', () => {
  const discarded = [{ run: 1, directory: 'd', cause: 'host', reason: '', bytesAtLimit: 5e7 }] as const;
  const doubts = (bytes: number) => unexplainedDiscards({ runs: [run(1000, bytes)], discarded }).length;
  expect([doubts(1e5), doubts(4.5e7)]).toEqual([1, 0]);
});
