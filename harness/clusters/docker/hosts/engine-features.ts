/**
 * What some engines cannot do to a container, such as rootless ones. Each is tried on a helper, as it would be done to
 * a member.
 */

import type Docker from 'dockerode';
import type { Capability } from '../../../../nemesis/contract/capabilities.ts';
import { clockShifterOf } from '../../../../nemesis/linux/process-clock.ts';
import type { NamespaceShell } from '../../../../nemesis/linux/shell.ts';
import { TCP_FEATURE, whyNoTcpFaults } from '../../../../nemesis/linux/tcp-probe.ts';
import { quotaUpdate } from '../container-cpu.ts';
import { reasonOf, statusOf, supportsCpuQuotas } from '../engine/engine.ts';
import { clockShifterIn, type Helper } from '../engine/sidecar.ts';

export interface ProbeTarget {
  readonly engine: Docker;
  readonly helper: Helper;
  /** Runs commands in the helper's network namespace. */
  readonly shell: NamespaceShell;
  /** This process can reach the helper's. */
  readonly isDirect: boolean;
  /** Why the helper did not get the capabilities that it asked for. */
  readonly refusal: string | undefined;
}

export const ENGINE_FEATURES = {
  cpu: {
    name: 'CPU quotas for containers',
    hint: 'enable the cpu cgroup controller for the engine (delegate it if rootless), on a kernel with CONFIG_CFS_BANDWIDTH',
    async probe({ engine, helper }: ProbeTarget) {
      if (!(await supportsCpuQuotas(engine))) throw new Error('the engine has no CPU quotas');
      await helper.container.update(quotaUpdate(1)).catch((error: unknown) => {
        throw statusOf(error) === 404 ? new Error('the engine cannot update a container') : error;
      });
    },
  },
  pause: {
    name: 'pausing containers',
    hint: 'use an engine that gives containers a cgroup; a rootless one needs cgroup v2',
    probe: ({ helper: { container } }: ProbeTarget) => container.pause().then(() => container.unpause()),
  },
  'wall-clock': {
    name: 'clock faults for real systems',
    hint: 'use an x86-64 engine that grants containers SYS_PTRACE',
    async probe({ helper, isDirect, refusal }: ProbeTarget) {
      if (refusal !== undefined && !isDirect) throw new Error(refusal);
      await (isDirect ? clockShifterOf(helper.pid) : clockShifterIn(helper))(0);
    },
  },
  'tcp-connections': {
    ...TCP_FEATURE,
    async probe({ shell }: ProbeTarget) {
      const reason = await whyNoTcpFaults((script) => shell.run(['sh'], script));
      if (reason !== undefined) throw new Error(reason);
    },
  },
} as const;

export type EngineFeature = keyof typeof ENGINE_FEATURES;
/** Why each is missing. */
export type MissingFeatures = Partial<Record<EngineFeature, string>>;

/** Returns the features among a fault's needs. hearsay's own members shift their clocks by themselves. */
export const featuresAmong = (needs: readonly Capability[], hasSystem: boolean): EngineFeature[] =>
  needs.filter((need): need is EngineFeature => need in ENGINE_FEATURES && (hasSystem || need !== 'wall-clock'));

export async function probeFeatures(features: readonly EngineFeature[], target: ProbeTarget): Promise<MissingFeatures> {
  const missing: MissingFeatures = {};
  for (const feature of new Set(features))
    await ENGINE_FEATURES[feature].probe(target).catch((error: unknown) => (missing[feature] = reasonOf(error)));
  return missing;
}
