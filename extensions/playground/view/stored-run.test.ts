/** Plays back a stored run of a real system: Serf, with a killed member. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { captionOf } from './captions.ts';
import { PlaybackState } from './playback-state.ts';
import { PlaybackLineFilter, recordingOf, type StoredPlayback } from './stored-run.ts';
import { explainView } from './view-provenance.ts';

const dir = fileURLToPath(new URL('../../../harness/test/compat/f8a873a/run-serf/', import.meta.url));
const fileOf = (name: string): string => readFileSync(dir + name, 'utf8');
const lines = fileOf('history.jsonl')
  .trim()
  .split('\n')
  .map((text) => JSON.parse(text));
const [plan, verdict] = ['plan.json', 'verdict.json'].map((name) => JSON.parse(fileOf(name)));

describe('a stored run of Serf', () => {
  const run = recordingOf({ lines, plan, verdict });
  const playback = new PlaybackState(run);

  it("describes the members' views and which member was really down", () => {
    const captionAt = (ms: number): string => {
      playback.seek(ms);
      return captionOf(playback);
    };
    expect([5000, 10_000, 15_000, 20_000].map(captionAt)).toMatchInlineSnapshot(`
      [
        "All members are up, and all views agree.",
        "n1 is down. No member has detected it.",
        "n1 is down. 1 of 2 has detected it.",
        "n1 is down. All others have detected it.",
      ]
    `);
    expect(captionAt(39_000)).toBe(captionAt(5000));
  });

  it('explains when a view changed, but never which message caused it', () => {
    playback.seek(20_000);
    expect(explainView(playback, 2, 0).map(({ text }) => text)).toMatchInlineSnapshot(`
      [
        "From then on n3 marked n1 dead.",
        "From then on n3 marked n1 alive.",
      ]
    `);
  });

  it("shows the fault's actual interval, and the verdict", () => {
    expect(run.faults).toMatchObject([{ kind: 'kill', members: [0] }]);
    expect(run.faults[0]?.atMs).toBeCloseTo(8001.8, 1);
    expect(run.analysis?.properties.length).toBeGreaterThan(3);
    expect(run.description).toMatch(/serf.*\b3\b.*netns/);
    expect(run.description).toMatchInlineSnapshot(
      `"Stored run of serf 0.8.2-dev: 3 members on netns. Its history has no messages."`,
    );
  });

  const captionWith = (edited: HistoryLine[], ms: number): string => {
    const state = new PlaybackState(recordingOf({ lines: edited, plan, verdict }));
    state.seek(ms);
    return captionOf(state);
  };

  it('dates a crash by its kill, since peers can notice it before hearsay does', () => {
    const late = lines.map((line) => (line.event === 'crash' ? { ...line, time: 9e9 } : line));
    expect(captionWith(late, 8500)).toMatch(/^n1 is down/);
  });

  it('does not call a member down that restarts and never responds', () => {
    const start = { type: 'process', time: 32.01e9, member: 'n1', life: 1, event: 'start' };
    const hung = [...lines.filter(({ member, time }) => member !== 'n1' || time < 32e9), start];
    hung.sort((a, b) => a.time - b.time);
    expect(captionWith(hung, 20_000)).toMatch(/^n1 is down/);
    expect(captionWith(hung, 35_000)).toMatch(/^n1 is running, not responding/);
  });

  it('plays back from the history alone', () => {
    const alone = recordingOf({ lines });
    expect(alone.members).toEqual(['n1', 'n2', 'n3']);
    expect(alone.faults).toMatchObject([{ kind: 'kill', members: [] }]);
    expect(alone.analysis).toBeUndefined();
    expect(alone.description).toContain('plan.json');
  });
});

it('tracks the first write if the history has no membership events', () => {
  const played = new PlaybackLineFilter(10);
  const add = (ms: number, member: string, rest: object): void =>
    played.add({ time: ms * 1e6, member, life: 1, ...rest } as HistoryLine);
  for (const member of ['n1', 'n2', 'n10']) add(0, member, { type: 'member', event: 'up' });
  const apply = { type: 'observe', channel: 'c', kind: 'apply', key: 'k' };
  add(100, 'n1', { ...apply, version: '1' });
  add(200, 'n2', { ...apply, version: '2' });
  add(300, 'n10', { ...apply, version: '1' });
  const playback = new PlaybackState(recordingOf(played));
  playback.seek(400);
  expect(playback.run.members).toEqual(['n1', 'n2', 'n10']);
  expect(captionOf(playback)).toContain('2 of 3');
  expect(captionOf(playback)).toMatchInlineSnapshot(`"2 of 3 have the first write."`);
});

it("keeps each side of a partition contiguous, whatever the members' names", () => {
  const [a, b] = [
    ['redis-1', 'redis-3'],
    ['redis-0', 'redis-2', 'redis-4'],
  ];
  const cuts = [
    { from: a, to: b },
    { from: b, to: a },
  ];
  const fault = { id: 'p', type: 'partition', shape: 'halves', atMs: 1000, untilMs: 2000, cuts };
  const members = ['redis-0', 'redis-1', 'redis-2', 'redis-3', 'redis-4'].map((name) => ({ name, startAtMs: 0 }));
  const line = (event: 'start' | 'end', ms: number) =>
    ({ type: 'fault', time: ms * 1e6, fault: 'p', kind: 'partition', event }) as const;
  const plan = { members, faults: [fault] } as unknown as StoredPlayback['plan'];
  const run = recordingOf({ lines: [line('start', 1000), line('end', 2000)], plan });
  expect(run.members).toEqual(['redis-0', 'redis-2', 'redis-4', 'redis-1', 'redis-3']);
  expect(run.faults[0]?.partition?.sides.map((side) => side.map((member) => run.members[member]))).toEqual([a, b]);
});
