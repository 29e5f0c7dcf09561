/** Chooses how a real system's first members start: one by one, together, or in waves. */

import { join } from 'node:path';
import { checkedChannels } from '../../../domain/model/claims/channel-claims.ts';
import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import type { Cluster, ClusterOptions, EndedMemberFiles, OpenCluster } from '../../../domain/model/cluster.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { initialSize } from '../../../domain/model/plans/added-members.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import { startupOf } from '../../../domain/model/systems/system-capabilities.ts';
import { pushPullScale } from '../../../impl/primitives/push-pull-scale.ts';
import { StartError } from '../../../util/errors.ts';
import { warnOnce } from '../../../util/warn-once.ts';
import { formTimeoutMs } from '../../adapters/driver/timeouts.ts';
import type { RealOptions } from '../../clusters/common/open-real.ts';
import { removeDirectory } from '../../host/directories.ts';

/** Waves save little time in a cluster of up to this size. */
const MAX_SMALL_SIZE = 9;

const failedInWaves = new WeakSet<AnySystem>();

/** Among many members, gossip is likely to miss one. The full-state sync that repairs this gets rarer with their number. */
function largeDeadlineMs(system: AnySystem, plan: Plan): number {
  const [channel] = checkedChannels(plan, conditionsOf(plan, 'local'), [system]);
  const convergenceMs = 1000 * Math.ceil((channel?.bounds.convergenceMs ?? 0) / 1000);
  return Math.max(formTimeoutMs(system), convergenceMs) * pushPullScale(initialSize(plan));
}

export async function openAtPace(
  system: AnySystem,
  options: ClusterOptions,
  openWith: (pace: RealOptions) => OpenCluster,
  isAttached: boolean,
): Promise<Cluster> {
  const { plan, directory, onMemberFiles } = options;
  const isLarge = !isAttached && initialSize(plan) > MAX_SMALL_SIZE;
  const startDeadlineMs = isLarge ? largeDeadlineMs(system, plan) : formTimeoutMs(system);
  if (startupOf(system).startsTogether && !isAttached)
    return openWith({ startDeadlineMs, startConcurrency: Number.POSITIVE_INFINITY })(options);
  const openOneByOne = () => openWith({ startDeadlineMs, startConcurrency: 1 })(options);
  // Without views, nothing would show that a member failed to reach another of its wave.
  if (!isLarge || system.role === 'dissemination' || failedInWaves.has(system)) return openOneByOne();

  let hadWave = false;
  let files: EndedMemberFiles | undefined;
  const onWave = (): void => {
    hadWave = true;
  };
  const keepFiles = (ended: EndedMemberFiles): void => {
    files = ended;
    onMemberFiles?.(ended);
  };
  try {
    const open = openWith({ startDeadlineMs, startConcurrency: Number.POSITIVE_INFINITY, onWave });
    return await open({ ...options, onMemberFiles: onMemberFiles && keepFiles });
  } catch (error) {
    if (!hadWave || !(error instanceof StartError)) throw error;
    warnOnce(`${system.name} did not form a cluster in waves, so its members now start one by one: ${error.message}`);
  }
  failedInWaves.add(system);
  files?.remove();
  if (directory !== undefined) for (const name of ['members', 'state']) removeDirectory(join(directory, name));
  return openOneByOne();
}
