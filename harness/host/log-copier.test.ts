import { appendFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { beforeEach, expect, test, vi } from 'vitest';
import { addSecrets } from '../../util/mask.ts';
import { LogCopier } from './log-copier.ts';
import { readTimedLogs } from './log-times.ts';
import { Scratch } from './scratch.ts';

const SECRET = 'wvkpzjxqbfgh-log-copier';
let root = '';
beforeEach(() => {
  const scratch = new Scratch();
  root = scratch.path;
  addSecrets({ API_TOKEN: SECRET });
  vi.useFakeTimers();
  return () => {
    vi.useRealTimers();
    scratch.remove();
  };
});

let runs = 0;
function open() {
  const [raw, run] = [join(root, `raw-${++runs}`), join(root, `run-${runs}`)];
  for (const directory of [raw, join(run, 'members')]) mkdirSync(directory, { recursive: true });
  const write = (text: string): void => appendFileSync(join(raw, 'n1.log'), text);
  return { raw, run, write, copier: new LogCopier(raw, join(run, 'members')), read: () => readTimedLogs(run).logs[0] };
}

test('a line has the time at which it was complete, or at most 15 ms later, however it is written and read', async () => {
  const piece = fc.constantFrom('a', 'äö', '\n', 'line\n', ` ${SECRET}\n`, 'x'.repeat(400_000));
  const writes = fc.array(fc.tuple(piece, fc.integer({ min: 0, max: 700 })), { minLength: 1, maxLength: 12 });
  const property = fc.property(writes, fc.double({ min: 0, max: 1, noNaN: true }), (all, cut) => {
    fc.pre(all.filter(([text]) => text.length > 1000).length < 3);
    const { copier, write, read } = open();
    copier.begin();
    const [startMs, expected] = [performance.now(), [] as number[]];
    for (const [text, waitMs] of [...all, ['end\n', 20] as const]) {
      write(text);
      if (text.endsWith('\n')) expected.push(performance.now() - startMs);
      vi.advanceTimersByTime(waitMs);
    }
    copier.close();
    const log = read();
    const middle = Math.floor(cut * (log?.bytes ?? 0));
    const lines = [...(log?.lines(0, middle) ?? []), ...(log?.lines(middle, Infinity) ?? [])];
    expect(lines.map(({ ms }, index) => ms >= (expected[index] ?? 0) && ms <= (expected[index] ?? 0) + 15)).toEqual(
      expected.map(() => true),
    );
    expect(lines.some(({ text }) => text.includes(SECRET))).toBe(false);
  });
  await fc.assert(property, { seed: 1, numRuns: 60 });
});

test('lines before time zero have negative times, and those after the end are left out', () => {
  const { copier, write, read } = open();
  write('starting\n');
  vi.advanceTimersByTime(3000);
  copier.begin();
  write('unfinished');
  copier.end();
  write(' and dumped\n');
  copier.close();
  expect(read()?.lines(0, Infinity)).toMatchObject([
    { ms: -2985, text: 'starting' },
    { ms: 0, text: 'unfinished' },
  ]);
  expect([-3000, -1, 0].map((ms) => read()?.offsetAt(ms))).toEqual([0, 9, 19]);
});

test('a run on members that were already running gets only what they log from then on', () => {
  const [earlier, { copier, read }] = [open(), open()];
  earlier.write('one\n');
  copier.moveTo(earlier.raw);
  copier.begin();
  earlier.write('two\n');
  for (const each of [copier, earlier.copier]) each.close();
  expect(read()?.lines(0, Infinity)).toMatchObject([{ text: 'two' }]);
});

test('damaged times are skipped, and a link is no log', () => {
  const { run, copier } = open();
  copier.close();
  const marks = [[5, 2], null, [4, 4], ['6', 4], [7, 1e3]];
  writeFileSync(join(run, 'members/times.jsonl'), `null\n{\n${JSON.stringify({ log: 'n1.log', marks })}\n`);
  writeFileSync(join(run, 'members/n1.log'), 'a\r\nb\n');
  symlinkSync('n1.log', join(run, 'members/n2.log'));
  expect(readTimedLogs(run).logs.map((log) => log.lines(0, Infinity))).toMatchObject([
    [{ ms: 7, text: 'a' }, { text: 'b' }],
  ]);
});
