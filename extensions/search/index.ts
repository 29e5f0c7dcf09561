/** Random plans, shrinking, and searches for regressions. */

import type { Contribution } from '../../domain/model/extension-point.ts';
import { SEARCH_OPTIONS } from '../../harness/app/extension-points.ts';
import { commands, REPLAY_BREAK, SEARCH_COMPARISON } from '../../harness/cli/extension-points.ts';

export const contributions: readonly Contribution[] = [
  commands(
    {
      name: 'explore',
      place: ['Investigate:', 2],
      summary: 'search for bugs with random plans',
      load: async () => (await import('./commands/explore.ts')).addExploreCommand,
    },
    {
      name: 'shrink',
      place: ['Investigate:', 3],
      summary: 'reduce a failing plan to a minimal one that violates the same property',
      load: async () => (await import('./commands/shrink.ts')).addShrinkCommand,
    },
  ),
  SEARCH_OPTIONS.providedBy(async () => (await import('./explore/parse-options.ts')).EXPLORE_OPTIONS),
  SEARCH_COMPARISON.providedBy(() => import('./commands/compare-searches.ts')),
  REPLAY_BREAK.providedBy(async () => (await import('./commands/replay-break.ts')).replayBreak),
];
