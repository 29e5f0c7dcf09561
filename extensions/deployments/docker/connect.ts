/** Prepares a Docker engine for a run that injects faults into the user's containers. */

import { removeLeftovers, removeRunObjects } from '../../../harness/clusters/docker/cleanup.ts';
import { connectEngine } from '../../../harness/clusters/docker/engine/engine.ts';
import { ensureImage } from '../../../harness/clusters/docker/image/image.ts';
import type { GuardianClient } from '../../../harness/host/guardian-client.ts';
import type { PlatformSession } from '../attached/platform.ts';
import { DockerPlatform } from './docker-platform.ts';

/** `host` is the result of `engineHost`. */
export async function connectDocker(host: string, run: string, guard: GuardianClient): Promise<PlatformSession> {
  const cleanCommand = (id: string): string[] => ['clean', '--run-id', id, '--docker-host', host];
  guard.runOnCrash(cleanCommand(run));
  const engine = await connectEngine(host);
  const { name: image } = await ensureImage(engine);
  await removeLeftovers([engine], 'orphans');
  return {
    platform: new DockerPlatform(engine, run, image),
    cluster: 'docker',
    cleanCommand,
    close: (isRestored) => removeRunObjects(engine, run, { keepsRecord: !isRestored }),
  };
}
