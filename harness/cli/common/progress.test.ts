import { expect, test } from 'vitest';
import type { CliIo } from './io.ts';
import { createProgressLine, createStepLogger, describeProgress, type ProgressReport } from './progress.ts';

const PLAN = { healAtMs: 30_000, deadlineMs: 20_000, faults: [{ atMs: 6000, untilMs: 21_000 }] };
const report = (overrides: Partial<ProgressReport> = {}): ProgressReport => ({
  phase: 'load',
  timeNs: 18e9,
  operationsDone: 340,
  operationsPlanned: 600,
  activeFaults: [{ id: 'partition-1' }, { id: 'loss-1' }],
  agree: 4,
  up: 7,
  ...overrides,
});

function watch(isTTY: boolean, environment: CliIo['environment'] = {}, isVerbose = false) {
  let text = '';
  let now = 0;
  const stream = { isTTY, columns: 60, write: (more: string) => (text += more) };
  const io: CliIo = { stdout: stream, stderr: stream, environment };
  const line = createProgressLine(io, PLAN, () => now, isVerbose);
  return {
    line,
    read: () => text,
    advance: (ms: number) => {
      now += ms;
    },
  };
}

test('shows phase, time left, operations, faults and agreement', () => {
  expect(describeProgress(report(), PLAN)).toMatchInlineSnapshot(
    `"load  ····▒▒▒▒▒▒▒▒|▒▒······  12.0 s left  340/600 operations  faults: partition-1, loss-1"`,
  );
  const ids = ['byzantine-1', 'byzantine-2', 'byzantine-3', 'loss-1'];
  expect(describeProgress(report({ activeFaults: ids.map((id) => ({ id })) }), PLAN)).toContain(
    'faults: 3 × byzantine, loss-1',
  );
  expect(describeProgress(report({ phase: 'heal', timeNs: 31e9, activeFaults: [] }), PLAN)).toMatchInlineSnapshot(
    `"faults healed, waiting until all members agree  at most 19.0 s left  4 of 7 agree"`,
  );
});

test('says what the run waits for once the members agree', () => {
  const text = describeProgress(report({ phase: 'heal', waitingFor: 'epoch', timeNs: 31e9, agree: 7 }), PLAN);
  expect(text).toBe('faults healed, waiting for a fresh cluster-wide average  at most 19.0 s left  7 of 7 agree');
});

test('omits agreement while all members are down', () => {
  const down = report({ phase: 'final', agree: 1, up: 0, activeFaults: [] });
  expect(describeProgress(down, PLAN)).toMatchInlineSnapshot(`"final reads  340/600 operations  faults: none"`);
});

test('without a terminal, prints the start, the heal, and a line every minute', () => {
  const { line, read, advance } = watch(false);
  for (const phase of ['load', 'load', 'heal', 'final', 'final', 'done'] as const) {
    line.update(report({ phase }));
    advance(30_000);
  }
  expect(read()).toBe('load is running, 12 s left\nfaults healed, waiting until all members agree\nfinal reads\n');
});

test('with --verbose and without a terminal, prints a plain line every five seconds and at each new phase', () => {
  const { line, read, advance } = watch(false, {}, true);
  for (let ms = 0; ms < 12_000; ms += 100) {
    line.update(report());
    advance(100);
  }
  line.update(report({ phase: 'heal' }));
  line.clear();
  expect(read().split('\n').filter(Boolean)).toHaveLength(4);
  expect(read()).not.toContain('\u001b');
  expect(read()).not.toContain('\r');
});

test('on a terminal, rewrites one line within the width and erases it at the end', () => {
  const { line, read } = watch(true, { NO_COLOR: '1' });
  line.update(report());
  line.clear();
  const shown = read().split('\r\u001b[2K');
  expect(shown).toHaveLength(3);
  expect(shown[1]?.length).toBeLessThan(60);
  expect(read()).not.toContain('\n');
});

test('NO_COLOR disables the colours', () => {
  const coloured = watch(true);
  coloured.line.update(report());
  expect(coloured.read()).toContain('\u001b[1m');
  const plain = watch(true, { NO_COLOR: '1' });
  plain.line.update(report());
  expect(plain.read()).not.toContain('\u001b[1m');
});

test('reports each step once for runs without a progress line', () => {
  const steps: string[] = [];
  const update = createStepLogger((step) => steps.push(step));
  for (const progress of [
    report({ timeNs: 1e9, activeFaults: [] }),
    report(),
    report(),
    report({ phase: 'heal', timeNs: 31e9 }),
  ])
    update(progress);
  expect(steps).toMatchInlineSnapshot(`
    [
      "1 s: no fault is active",
      "18 s: active: partition-1, loss-1",
      "31 s: faults healed, waiting until all members agree",
    ]
  `);
});
