import { expect, test } from 'vitest';
import type { GateStatus } from '../../gates/budget/gate-status.ts';
import type { RunProgress } from '../../run/director.ts';
import { describeWait } from '../../run/phases/wait-conditions.ts';
import { gateProgress } from './gate-progress.ts';
import { ERASE_LINE } from './progress.ts';

function progressOn(terminal?: { readonly columns: number }) {
  const written: string[] = [];
  const stderr = { ...terminal, isTTY: terminal !== undefined, write: (text: string) => written.push(text) };
  const progress = gateProgress({ stdout: stderr, stderr, environment: {} });
  const at = (seconds: number, status: Partial<GateStatus> = {}): void =>
    progress.onStatus?.({
      ...{ elapsedMs: 1000 * seconds, leftMs: 1000 * (240 - seconds), hasTimeLimit: true, scenarios: 3, covered: 3 },
      ...{ running: [{ scenario: 'partition', question: 'convergence' }], failures: [] },
      ...status,
    });
  return { progress, written, at };
}

test('a log gets a line a minute, and a failure at once but only once', () => {
  const { written, at } = progressOn();
  const failures = [{ scenario: 'crash', reason: 'new error "a\n::error::b"' }];
  for (let seconds = 0; seconds < 240; seconds += 0.5)
    at(seconds, {
      ...(seconds < 90 && { covered: 1, running: [{ scenario: 'bridge', question: undefined }] }),
      ...(seconds >= 130 && { failures }),
    });
  expect(written).toEqual([
    ' 1:00  at most 3 min left; 1 of 3 scenarios run; running: bridge\n',
    ' 2:00  at most 2 min left; deciding: convergence in partition\n',
    ' 2:10  crash: so far, new error "a ::error::b"\n',
    ' 3:00  at most 1 min left; deciding: convergence in partition\n',
  ]);
});

test('a scenario says once what it waits for, if that takes long in real time', () => {
  const { progress, written, at } = progressOn();
  const waiting = { phase: 'heal', waitingFor: 'idle', timeNs: 0 } as RunProgress;
  const runs = [1, 2].map((run) => progress.progressOf?.('crash', run));
  for (const timeNs of [0, 1e12]) runs[0]?.({ ...waiting, timeNs });
  expect(written).toEqual([]);
  for (let seconds = 0; seconds < 200; seconds++) {
    at(seconds);
    for (const report of runs) report?.(waiting);
  }
  expect(written.filter((line) => line.includes('crash'))).toEqual([
    ` 0:30  crash, run 1: faults healed, ${describeWait('idle').text}\n`,
  ]);
});

test('the time left is rounded up, and is called a bound only with a time limit', () => {
  const { written, at } = progressOn();
  at(60, { leftMs: 120_001, running: [] });
  at(120, { leftMs: 20_001, hasTimeLimit: false, running: [] });
  at(180, { leftMs: undefined, hasTimeLimit: false });
  expect(written).toEqual([
    ' 1:00  at most 3 min left\n',
    ' 2:00  about 30 s left\n',
    ' 3:00  deciding: convergence in partition\n',
  ]);
});

test('a terminal has one line that fits, and is erased before any other output', () => {
  const { progress, written, at } = progressOn({ columns: 31 });
  for (const seconds of [0, 0.5, 1]) at(seconds);
  progress.log('a note');
  at(2);
  progress.clear();
  progress.clear();
  const line = (second: number): string => `${ERASE_LINE} 0:0${second}  at most 4 min left; dec`;
  expect(written).toEqual([line(0), line(1), ERASE_LINE, 'a note\n', line(2), ERASE_LINE]);
});
