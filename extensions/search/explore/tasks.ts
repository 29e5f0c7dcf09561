/** What a search can ask of a worker thread, by name. */

import { compareSources, discoverApis, pair } from './differential/pair-tasks.ts';
import { batch, shrink } from './trial-tasks.ts';

export const TASKS = { batch, shrink, compareSources, discoverApis, pair };
export type Tasks = typeof TASKS;
