/**
 * Writes the data of the Redis scene from the directories of a failing run and its control:
 *   npm run hearsay -- reproduce redis-dead-master-unnoticed --runs 1 --out runs/scene
 *   npm run -s tool -- redis-scene FAILURE CONTROL
 */
import { writeFileSync } from 'node:fs';
import { readRun } from '../extensions/playground/read-run.ts';
import type { StoredPlayback } from '../extensions/playground/view/stored-run.ts';

/** Strips what the page does not show, and all details of the host. */
function stripRun({ lines, plan, verdict }: StoredPlayback): unknown {
  return {
    lines: lines.filter(({ type }) => type !== 'environment'),
    plan: { members: plan?.members, faults: plan?.faults },
    verdict: verdict && {
      ...verdict,
      runDir: null,
      properties: verdict.properties.map(({ details: _, witness, ...property }) => ({
        ...property,
        witness: witness && { ...witness, lines: [] },
      })),
    },
  };
}

const [failure, control] = process.argv.slice(2).map((dir) => stripRun(readRun(dir)));
if (control === undefined) throw new Error('give the folders of a failure and of its control');
writeFileSync('extensions/playground/redis-scene.json', `${JSON.stringify({ failure, control })}\n`);
