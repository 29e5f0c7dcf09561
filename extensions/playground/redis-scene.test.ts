import { expect, it } from 'vitest';
import { redisScene } from './redis-scene.ts';
import { captionOf } from './view/captions.ts';
import { PlaybackState } from './view/playback-state.ts';

it('contains the failure that its text describes, and a passing control', () => {
  const failure = redisScene();
  const seen = [failure, failure.comparison?.run ?? failure].map((run) => {
    const state = new PlaybackState(run);
    state.seek(35_000);
    return [captionOf(state), run.analysis?.verdict];
  });
  expect(seen.map(([, verdict]) => verdict)).toEqual(['invalid', 'valid']);
  expect(seen.map(([caption]) => caption)).toMatchInlineSnapshot(`
    [
      "All clocks are 1 h back. n1 is down. No member has detected it.",
      "n1 is down. All others have detected it.",
    ]
  `);
});
