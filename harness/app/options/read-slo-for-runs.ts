import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { FILES } from '../../run/store/store.ts';
import type { PlannedRequest } from '../support/measurable-slos.ts';
import { type LoadedSlos, readSlo } from './read-slo.ts';

/** Reads the SLO file of runs that are about to start, and refuses it if they cannot measure what it needs. */
export async function readSloForRuns(
  path: string | undefined,
  request: PlannedRequest,
  log: (line: string) => unknown,
): Promise<LoadedSlos | undefined> {
  if (path === undefined) return undefined;
  const notes: string[] = [];
  const loaded = await readSlo(path, request.planOf(1), (note) => notes.push(note), request.subject);
  // A run is replayed with its own file, which may have the SLOs that its scenario shared with others.
  const isReplay = request.planning?.plan !== undefined && existsSync(join(dirname(path), FILES.verdict));
  if (!isReplay) await (await import('../support/measurable-slos.ts')).checkSloFile(path, loaded?.slos ?? [], request);
  for (const note of notes) log(note);
  return loaded;
}
