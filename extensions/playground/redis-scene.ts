/**
 * The playground's demo that replays real Redis: a failing run beside its control. tools/redis-scene.testkit.ts
 * generates its data from two runs.
 */

import runs from './redis-scene.json' with { type: 'json' };
import type { Recording } from './view/recording.ts';
import { REDIS } from './view/scenes.ts';
import { recordingOf, type StoredPlayback } from './view/stored-run.ts';

export function redisScene(): Recording {
  const { failure, control } = runs as unknown as Record<'failure' | 'control', StoredPlayback>;
  return {
    ...recordingOf(failure),
    description: REDIS.about,
    comparison: { run: recordingOf(control), titles: REDIS.titles },
  };
}
