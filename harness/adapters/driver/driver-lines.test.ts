import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { onReport, ReportWriter } from './driver-lines.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'setImmediate', 'performance'] }));
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

function connected() {
  const [lines, reports]: [string[], object[]] = [[], []];
  let receive = (_line: string): void => undefined;
  onReport({ onLine: (callback) => (receive = callback) }, (report) => reports.push(report));
  const writer = new ReportWriter((line) => {
    lines.push(line);
    receive(line.trimEnd());
  });
  return { writer, lines, reports, receive };
}

test('rare reports are passed on at once, as they were when they were added', () => {
  const { writer, reports } = connected();
  for (let second = 1; second <= 30; second++) {
    const report = { second };
    writer.add(report);
    report.second = 0;
    vi.advanceTimersByTime(0);
    expect(reports.at(-1)).toEqual({ second });
    vi.advanceTimersByTime(1000);
  }
});

test('frequent reports share lines, keep their order, and wait at most 20 ms', () => {
  const { writer, lines, reports } = connected();
  for (let ms = 0; ms < 1000; ms++) {
    writer.add({ ms });
    vi.advanceTimersByTime(1);
    expect(reports.length).toBeGreaterThanOrEqual(ms - 20);
  }
  writer.flush();
  expect(reports).toEqual(Array.from({ length: 1000 }, (_, ms) => ({ ms })));
  // The burst, one for each 20 ms, and the last.
  expect(lines.length).toBeLessThanOrEqual(20 + 50 + 1);
});

test.each(['hello', '42', '[1, 2]', 'null'])('what an adapter writes to stdout is printed: %s', (line) => {
  const { receive, reports } = connected();
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  receive(line);
  expect(String(write.mock.lastCall?.[0]).endsWith(`${line}\n`)).toBe(true);
  expect(reports).toEqual([]);
});

test("a hint is printed once for all clusters, and an adapter's output each time", () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  for (const { receive } of [connected(), connected()])
    receive(JSON.stringify([{ printed: 'no view yet', isHint: true }, { printed: 'hello' }]));
  expect(write.mock.calls.map(([text]) => /[a-z ]+\n/.exec(String(text))?.[0])).toEqual([
    'no view yet\n',
    'hello\n',
    'hello\n',
  ]);
});

test('reports that were cut off are not printed', () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  connected().receive(JSON.stringify(Array(1000).fill({ boot: 'n1/1/1' })).slice(0, -9));
  expect(write.mock.calls).toEqual([[expect.stringMatching(/^[^{]*cut off\n$/)]]);
});
