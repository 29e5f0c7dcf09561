/** Tests the playground's captions on simulated runs. */
import { expect, it } from 'vitest';
import { simulate } from '../simulate.ts';
import { captionOf } from './captions.ts';
import { readLink } from './link.ts';
import { momentsOf } from './moments.ts';
import { PlaybackState } from './playback-state.ts';
import { explainView } from './view-provenance.ts';

const playbackOf = (link: string): PlaybackState => new PlaybackState(simulate(readLink(link).scenario));

function captionAt(playback: PlaybackState, ms: number): string {
  playback.seek(ms);
  return captionOf(playback);
}

it('describes a partition and its recovery, seeking forwards and backwards', () => {
  const playback = playbackOf('#scene=split');
  const [before, partitioned, apart, after] = [2000, 2600, 7000, 9500];
  const captions = [before, partitioned, apart, after].map((ms) => captionAt(playback, ms));
  expect(captions[1]).toContain('n1–n4 | n5–n7');
  expect(captions[3]).toBe(captions[0]);
  expect(captions).toMatchInlineSnapshot(`
    [
      "All members are up, and all views agree.",
      "Partition: n1–n4 | n5–n7. No member has detected it.",
      "Partition: n1–n4 | n5–n7. Each side marks the other dead.",
      "All members are up, and all views agree.",
    ]
  `);
  expect(captionAt(playback, apart)).toBe(captions[2]);
  expect(captionAt(playback, before)).toBe(captions[0]);
  const moments = momentsOf(playback.run).map(({ text }) => text);
  expect(moments).toMatchInlineSnapshot(`
    [
      "the cluster has formed",
      "the network is partitioned",
      "n3 suspects n6",
      "n3 falsely marks n6 dead",
      "the partition heals",
      "n4 suspects n3",
      "no false positives remain",
      "all faults are healed",
    ]
  `);
});

it('reports that textbook SWIM stays split after the partition ends', () => {
  const playback = playbackOf('#scene=bug');
  expect(captionAt(playback, 9500)).toMatchInlineSnapshot(
    `"The partition has healed, but each side still marks the other dead."`,
  );
  expect(playback.falsePositives().length).toBeGreaterThan(0);
  expect(playback.run.analysis?.verdict).toBe('invalid');
  const correct = playback.run.comparison?.run;
  expect(correct && captionAt(new PlaybackState(correct), 9500)).toBe(captionAt(playback, 2000));
});

it('counts the members that detected a crash, and traces the detection back to a ping', () => {
  const playback = playbackOf('#scene=death');
  expect(captionAt(playback, 2510)).toMatchInlineSnapshot(`"n5 is down. No member has detected it."`);
  expect(captionAt(playback, 7400)).toMatchInlineSnapshot(`"n5 is down. All others have detected it."`);
  const steps = explainView(playback, 0, 4);
  expect(steps.length).toBeGreaterThan(0);
  expect(steps.map(({ ms }) => ms)).toEqual(steps.map(({ ms }) => ms).toSorted((a, b) => b - a));
  expect(steps.at(-1)?.text).toMatchInlineSnapshot(
    `"n6 pinged n5. The ping never arrived, so n6 suspected n5 at 3.07 s."`,
  );
});

it('traces a rumor back to its origin', () => {
  const playback = playbackOf('#scene=rumour&n=30');
  expect(captionAt(playback, 100)).toMatchInlineSnapshot(`"Nobody has received the rumour yet."`);
  playback.seek(playback.run.endMs);
  const last = playback.run.observer.at(-1) ?? 0;
  const steps = explainView(playback, last, -1);
  expect(steps.at(-1)?.text).toMatchInlineSnapshot(`"n1 is the origin."`);
  expect(steps.length).toBeGreaterThan(1);
});

it('names the false positives that a Byzantine member causes', () => {
  const playback = playbackOf('#scene=split&do=lie:2500-:2');
  playback.seek(9000);
  expect(playback.falsePositives().length).toBeGreaterThan(0);
  expect(captionOf(playback)).toMatchInlineSnapshot(
    `"n2 is spreading false suspicions. 3 of 7 are falsely marked dead."`,
  );
  expect(captionAt(playback, 11_000)).toMatchInlineSnapshot(
    `"n2 is spreading false suspicions. 3 of 7 are falsely marked dead."`,
  );
});
