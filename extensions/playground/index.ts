/** The simulator in a browser, and the playback of stored runs. */

import type { Contribution } from '../../domain/model/extension-point.ts';
import { PLAYBACK } from '../../harness/app/extension-points.ts';
import { commands } from '../../harness/cli/extension-points.ts';

export const contributions: readonly Contribution[] = [
  commands({
    name: 'play',
    place: ['Investigate:', 4],
    summary: 'inject faults by hand in the browser, or play back a stored run',
    load: async () => (await import('./play.ts')).addPlayCommand,
  }),
  PLAYBACK.providedBy(async () => {
    const { PlaybackRecorder } = await import('./playback-page.ts');
    return () => new PlaybackRecorder();
  }),
];
