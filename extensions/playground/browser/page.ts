/** The script of `hearsay play`. The same bundle runs as the page and as its Web Worker, which does the simulation. */

import { playFiles, playStoredRun } from '../dropped-files.ts';
import { redisScene } from '../redis-scene.ts';
import { planOf, simulate } from '../simulate.ts';
import type { PlayRequest, PlayResponse } from '../view/page/runner.ts';
import { startPage } from '../view/page.ts';
import type { Recording } from '../view/recording.ts';

const respond = (message: PlayResponse): void => postMessage(message);

function play(request: PlayRequest): Recording | Promise<Recording> {
  if ('scenario' in request) return simulate(request.scenario, (progress, partial) => respond({ progress, partial }));
  if ('scene' in request) return redisScene();
  return 'stored' in request ? playStoredRun(request.stored) : playFiles(request.files);
}

function startWorker(): void {
  globalThis.onmessage = async ({ data }: MessageEvent<PlayRequest>) => {
    try {
      respond({ run: await play(data) });
    } catch (error) {
      respond({ error: error instanceof Error ? error.message : String(error) });
    }
  };
}

if (typeof document === 'undefined') startWorker();
else startPage(planOf);
