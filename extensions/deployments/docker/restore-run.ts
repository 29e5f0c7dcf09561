import type Docker from 'dockerode';
import type { RestoredContainers } from '../../../harness/clusters/docker/extension-points.ts';
import { InjectorPool } from '../attached/injector-pool.ts';
import { describeLeftovers, restoreAbandoned } from '../attached/restore.ts';
import { DockerPlatform, type StoredRecord } from './docker-platform.ts';

export async function restoreRun(engine: Docker, run: string, text: string): Promise<RestoredContainers> {
  const record = JSON.parse(text) as StoredRecord;
  const platform = new DockerPlatform(engine, run, record.image);
  const injectors = new InjectorPool(platform, { isSuccessor: true });
  const { started, verified, leftovers } = await restoreAbandoned(platform, injectors, record);
  await injectors.end();
  return { started, verified, failed: describeLeftovers(leftovers, (id) => id.slice(0, 12)) };
}
