import { describe, expect, it } from 'vitest';
import { TestHistory } from './history.testkit.ts';
import { ServingLog } from './serving.ts';

/**
 * Logs each member's availability once a second, with ten probes per line. If `isServing` returns undefined, no line is
 * logged.
 */
function servingOf(
  isServing: (member: string, atMs: number) => boolean | undefined,
  change?: (history: TestHistory) => void,
) {
  const history = new TestHistory({ channels: [{ name: 'redis', role: 'membership' }] });
  change?.(history);
  for (let atMs = 1000; atMs < 20_000; atMs += 1000) {
    for (const member of history.members) {
      const serves = isServing(member, atMs);
      if (serves !== undefined) history.observe(atMs, member, 'redis', { kind: 'serves', serves, answers: 10 });
    }
  }
  const { facts, timeline } = history.end(20_000).context();
  for (const line of history.lines.sort((a, b) => ('time' in a && 'time' in b ? a.time - b.time : 0))) facts.line(line);
  return facts.serving.end(timeline);
}

describe('self-reported availability', () => {
  it('counts responses and reporting members', () => {
    const counts = { answers: 570, members: 3, refusals: 0 };
    expect(servingOf(() => true)).toEqual({ system: 'redis', ...counts, refused: [], silent: [] });
    expect(servingOf(() => undefined)).toBeUndefined();
  });

  it('lists the intervals in which members reported themselves unavailable', () => {
    const serving = servingOf((member, atMs) => !(atMs >= 5000 && atMs < (member === 'n1' ? 12_000 : 8000)));
    expect(serving?.refused).toEqual([
      { members: ['n1'], fromMs: 5000, untilMs: 12_000 },
      { members: ['n2'], fromMs: 5000, untilMs: 8000 },
      { members: ['n3'], fromMs: 5000, untilMs: 8000 },
    ]);
    // Of the ten responses in a line that reports a change, only the last has the new status.
    expect(serving?.refusals).toBe(1 + 6 * 10 + 9 + 2 * (1 + 2 * 10 + 9));
    expect(servingOf((member) => member !== 'n3')?.refused).toEqual([
      { members: ['n3'], fromMs: 1000, untilMs: 19_000 },
    ]);
  });

  it('reports from when no member could serve clients any more', () => {
    const endsWith = (last: boolean) =>
      servingOf((member, atMs) => atMs < (member === 'n1' ? 7000 : 6000) || (member === 'n1' && atMs > 15_000 && last));
    expect(endsWith(false)?.notAgain).toEqual({ fromMs: 7000, forMs: 12_000 });
    expect(endsWith(true)?.notAgain).toBeUndefined();
    const withSilentMember = servingOf((member, atMs) =>
      atMs < 5000 ? true : member === 'n1' && atMs > 9000 ? undefined : false,
    );
    expect(withSilentMember?.notAgain, 'nobody knows about n1').toBeUndefined();
  });

  it('lists running members that stopped reporting', () => {
    const isSilent = (atMs: number): boolean => atMs > 5000 && atMs < 12_000;
    const isServing = (member: string, atMs: number) => (member === 'n2' && isSilent(atMs) ? undefined : true);
    expect(servingOf(isServing)?.silent).toEqual([{ member: 'n2', forMs: 6000 }]);
    expect(servingOf((member) => (member === 'n2' ? undefined : true))).toMatchObject({ members: 2, silent: [] });
    const ended = servingOf((member, atMs) => (member === 'n2' && atMs > 5000 ? undefined : true));
    expect(ended?.silent).toEqual([{ member: 'n2', forMs: 14_000 }]);
    const pause = (history: TestHistory) => history.member('n2', 5500, 'pause').member('n2', 11_500, 'resume');
    expect(servingOf(isServing, pause)?.silent).toEqual([]);
    // A stopped member does not count as silent.
    const stopped = (history: TestHistory) => history.member('n2', 9000, 'stop');
    const until = (member: string, atMs: number) => (member === 'n2' && atMs > 8000 ? undefined : true);
    expect(servingOf(until, stopped)?.silent).toEqual([]);
  });

  it('assumes nothing about a member while it is silent', () => {
    const isServing = (member: string, atMs: number) =>
      member !== 'n2' || atMs < 4000 ? true : atMs < 6000 ? false : atMs < 15_000 ? undefined : true;
    expect(servingOf(isServing)?.refused).toEqual([{ members: ['n2'], fromMs: 4000, untilMs: 5000 }]);
  });
});

it.each([
  [14_000, { fromMs: 1000, forMs: 18_000 }],
  [15_000, undefined],
])('an available member that crashes after %i ms rules out a final outage for less than 5 s', (lastMs, notAgain) => {
  const isServing = (member: string, atMs: number) => (member !== 'n1' ? false : atMs <= lastMs || undefined);
  expect(servingOf(isServing, (history) => history.member('n1', lastMs + 1, 'crash'))?.notAgain).toEqual(notAgain);
});

it.each([
  [5000, 11_000, []],
  [5000, 12_000, [{ member: 'n2', forMs: 6000 }]],
  [14_000, 20_000, []],
  [13_000, 20_000, [{ member: 'n2', forMs: 6000 }]],
])('a gap in the reports from %i to %i ms is a silence only above 6 s', (fromMs, untilMs, silent) => {
  const isServing = (member: string, atMs: number) => member !== 'n2' || atMs <= fromMs || atMs >= untilMs || undefined;
  expect(servingOf(isServing)?.silent).toEqual(silent);
});

it('a member is unavailable since its first refusal, across a silence, until it serves again', () => {
  const log = new ServingLog();
  const report = (time: number, serves: boolean) => {
    log.add({ type: 'observe', kind: 'serves', time, member: 'n1', life: 1, channel: 'c', serves, answers: 1 });
    return log.unavailableSince('n1');
  };
  const since = [report(1e9, true), report(2e9, false), report(20e9, false), report(21e9, true)];
  expect(since).toEqual([undefined, 2e9, 2e9, undefined]);
  expect([log.hasReported('n1'), log.hasReported('n2')]).toEqual([true, false]);
});

it('unavailable intervals are listed in order of their start', () => {
  const serving = servingOf((member, atMs) => atMs !== { n1: 7000, n2: 3000, n3: 5000 }[member]);
  expect(serving?.refused.map(({ members, fromMs }) => `${members} ${fromMs}`)).toEqual([
    'n2 3000',
    'n3 5000',
    'n1 7000',
  ]);
});

it('the silences of a member add up', () => {
  const serving = servingOf((member, atMs) => member !== 'n2' || [2000, 10_000].includes(atMs) || undefined);
  expect(serving?.silent).toEqual([{ member: 'n2', forMs: 7000 + 9000 }]);
});

it('refusals in the last reports alone are no final outage', () => {
  expect(servingOf((_, atMs) => atMs < 19_000)?.notAgain).toBeUndefined();
  expect(servingOf((_, atMs) => atMs < 18_000)?.notAgain).toEqual({ fromMs: 18_000, forMs: 1000 });
});
