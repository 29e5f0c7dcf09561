/** Benchmarks, tuning, known failures and published tables. */

import type { Contribution } from '../../domain/model/extension-point.ts';
import { commands } from '../../harness/cli/extension-points.ts';

export const contributions: readonly Contribution[] = [
  commands(
    {
      name: 'reproduce',
      place: ['Real systems:', 1],
      summary: 'reproduce known failures of real systems',
      load: async () => (await import('./commands/reproduce.ts')).addReproduceCommand,
    },
    {
      name: 'benchmark',
      place: ['Real systems:', 2],
      summary: 'compare real systems under the same faults',
      load: async () => (await import('./commands/benchmark.ts')).addBenchmarkCommand,
    },
    {
      name: 'tune',
      place: ['More:', 2],
      summary: 'try other settings, and measure the benefit and cost of each',
      load: async () => (await import('./commands/tune.ts')).addTuneCommand,
    },
    {
      name: 'merge',
      place: ['More:', 3],
      summary: 'combine the shards of a search, or the parts of a benchmark',
      load: async () => (await import('./commands/merge.ts')).addMergeCommand,
    },
    {
      name: 'papers',
      place: ['More:', 6],
      summary: 'reproduce published tables of gossip protocols',
      isLight: true,
      load: async () => (await import('./commands/papers.ts')).addPapersCommand,
    },
  ),
];
