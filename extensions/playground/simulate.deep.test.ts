/** Faults injected in the playground must give the same run as on the command line. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { planText } from '../../domain/model/plan.ts';
import { callCli } from '../../harness/cli/call-cli.testkit.ts';
import { generateSpec } from './random-link.testkit.ts';
import { planOf, simulate } from './simulate.ts';
import { captionOf } from './view/captions.ts';
import { readLink } from './view/link.ts';
import { PlaybackState } from './view/playback-state.ts';
import type { Recording } from './view/recording.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-play-'));
afterAll(() => rmSync(directory, { recursive: true }));

describe('simulate', () => {
  it.each(['a', 'b', 'c', 'e'])('produces the same history as --cluster sim: link %s', async (seed) => {
    const spec = generateSpec(seed);
    const [plan, out] = [join(directory, `${seed}.json`), join(directory, seed)];
    writeFileSync(plan, planText(planOf(spec)));
    await callCli('nemesis', '--plan', plan, '--cluster', 'sim', '--out', out);
    const { historyHash } = JSON.parse(readFileSync(join(out, 'verdict.json'), 'utf8'));
    expect(historyHash).toMatch(/^[0-9a-f]{64}$/);
    expect(simulate(spec).analysis?.historyHash).toBe(historyHash);
  });

  it('streams prefixes of a large run that match the final result and have no verdict', () => {
    const spec = { ...readLink('#scene=death&n=101&do=kill:100-1200:5').scenario, timeMs: 1500 };
    const prefixes: Recording[] = [];
    const complete = new PlaybackState(simulate(spec, (_, prefix) => prefix && prefixes.push(prefix)));
    expect(prefixes.length).toBeGreaterThan(0);
    for (const prefix of prefixes) {
      const early = new PlaybackState(prefix);
      for (const state of [early, complete]) state.seek(prefix.readyMs ?? 0);
      expect(early.views.join()).toBe(complete.views.join());
      expect(prefix.analysis).toBeUndefined();
    }
    complete.seek(50);
    expect(captionOf(complete)).toMatchInlineSnapshot(`"All members are up, and all views agree."`);
  });

  it('leaves the history before a new action unchanged', () => {
    const { scenario: spec } = readLink('#scene=split');
    const before = new PlaybackState(simulate(spec));
    const after = new PlaybackState(
      simulate({ ...spec, actions: [...spec.actions, { type: 'kill', atMs: 6000, untilMs: 10_000, member: 2 }] }),
    );
    for (const ms of [1000, 3000, 5999]) {
      before.seek(ms);
      after.seek(ms);
      expect(after.views).toEqual(before.views);
    }
    after.seek(6001);
    expect(after.truth[2]).toBe(0);
  });
});
