/**
 * Cleans up after Kubernetes runs: restores the pods in their records, then removes the runs' own pods and the records.
 */

import type { RunSelector } from '../../../harness/clusters/docker/cleanup.ts';
import { RUN_LABEL } from '../../../harness/clusters/docker/engine/labels.ts';
import { InjectorPool } from '../attached/injector-pool.ts';
import { describeLeftovers, restoreContainers } from '../attached/restore.ts';
import type { Kubectl } from './kubectl.ts';
import { KubernetesPlatform } from './kubernetes-platform.ts';
import { HEARSAY_NAMESPACE, liveRuns, removeObjects, removeOrphans, removeRun } from './managed-pod.ts';
import type { Pod } from './pods.ts';
import { type PodRecord, readRecords } from './run-records.ts';

export interface KubernetesCleanupResult {
  /** Number of hearsay's pods and records that were removed. */
  readonly removed: number;
  /** Number of user pods that were restored and verified. */
  readonly restored: number;
  /** User pods that were replaced during a killed run. Their members may not have rejoined. */
  readonly replaced: readonly string[];
  /** Faults left in user pods, and pods that could not be verified. */
  readonly failed: readonly string[];
}

/** Cleans up the selected runs. `filter` restricts which of their records are restored. */
export async function cleanRuns(
  kubectl: Kubectl,
  runs: RunSelector,
  filter = (_: PodRecord) => true,
): Promise<KubernetesCleanupResult> {
  const hearsayKubectl = kubectl.in(HEARSAY_NAMESPACE);
  // Read records first: a run starts its injectors before writing its record, so a starting run is never mistaken for
  // dead.
  const records = await readRecords(hearsayKubectl);
  const alive = runs === 'orphans' ? await liveRuns(hearsayKubectl) : new Set<string>();
  // Remove the injectors first, so that a surviving controller cannot inject further faults.
  let removed = await (runs === 'orphans'
    ? removeOrphans(hearsayKubectl)
    : removeObjects(hearsayKubectl, 'pods', runs === 'all' ? RUN_LABEL : `${RUN_LABEL}=${runs.run}`));
  let restored = 0;
  const failed: string[] = [];
  const replaced: string[] = [];
  for (const [run, record] of records) {
    if (alive.has(run) || (typeof runs === 'object' && runs.run !== run) || !filter(record)) continue;
    const { verified = 0, leftovers = [] } = (await restoreRecord(kubectl, run, record)) ?? {};
    restored += verified;
    replaced.push(...(await replacedPods(kubectl.in(record.namespace), record)));
    failed.push(...describeLeftovers(leftovers, (pod) => `${record.namespace}/${pod}`));
    // This removes only the injectors started just now, so they are not counted as leftovers.
    await removeRun(hearsayKubectl, run, { keepsRecord: leftovers.length > 0 });
    if (leftovers.length === 0) removed++;
  }
  return { removed, restored, replaced, failed };
}

async function replacedPods(kubectl: Kubectl, { namespace, members, createdAt = '' }: PodRecord): Promise<string[]> {
  const pods = await kubectl.list<Pod>('pods').catch(() => []);
  return pods
    .filter(({ metadata }) => members.some(({ id }) => id === metadata.name))
    .filter(({ metadata }) => Date.parse(metadata.creationTimestamp ?? '') > Date.parse(createdAt))
    .map(({ metadata }) => `${namespace}/${metadata.name}`);
}

async function restoreRecord(kubectl: Kubectl, run: string, record: PodRecord) {
  const image = record.image ?? process.env.HEARSAY_IMAGE;
  if (!image) return undefined;
  const platform = new KubernetesPlatform(kubectl.in(record.namespace), run, image);
  const injectors = new InjectorPool(platform, { isSuccessor: true });
  return restoreContainers(platform, injectors, record).finally(() => injectors.end());
}
