/** Prepares a Kubernetes cluster for a run that injects faults into the user's pods. */

import type { GuardianClient } from '../../../harness/host/guardian-client.ts';
import type { PlatformSession } from '../attached/platform.ts';
import { cleanRuns } from './cleanup.ts';
import { type Kubectl, KubectlError, toStartupError } from './kubectl.ts';
import { KubernetesPlatform } from './kubernetes-platform.ts';
import { cleanupArgs, HEARSAY_NAMESPACE, removeRun } from './managed-pod.ts';
import type { PortForwardOptions } from './port-forward.ts';
import type { PodRecord } from './run-records.ts';
import { contextFlags } from './target.ts';
import { podStatusControl, UnprivilegedPlatform } from './unprivileged-platform.ts';
import { readWorkload } from './workload.ts';

export interface KubernetesRun extends Omit<PortForwardOptions, 'systemSpec'> {
  /** Bound to the members' namespace. */
  readonly kubectl: Kubectl;
  /** The value of `--attach`. */
  readonly attachSpec: string;
  readonly run: string;
  readonly guard: GuardianClient;
}

const throwStartupError = (error: unknown): never => {
  throw toStartupError(error);
};

const sessionBase = ({ target }: Kubectl) => ({
  cluster: 'kubernetes',
  toStartupError,
  cleanCommand: (run: string) => ['clean', '--cluster', 'kubernetes', ...contextFlags(target), '--run-id', run],
});

/** `image` is hearsay's image, which the nodes must be able to pull. */
export async function connectKubernetes(options: KubernetesRun, image: string): Promise<PlatformSession> {
  const { kubectl, attachSpec, run, guard, members } = options;
  const isMember = ({ id }: { readonly id: string }): boolean => members.some((member) => member.id === id);
  const overlaps = (record: PodRecord) =>
    record.namespace === kubectl.target.namespace && record.members.some(isMember);
  await cleanRuns(kubectl, 'orphans', overlaps).catch(throwStartupError);
  guard.runOnCrash(cleanupArgs(kubectl, run));
  const platform = new KubernetesPlatform(kubectl, run, image);
  const pods = await platform.watch(await readWorkload(kubectl, attachSpec)).catch(throwStartupError);
  return {
    ...sessionBase(kubectl),
    platform,
    async close(isRestored) {
      pods.end();
      await removeRun(kubectl.in(HEARSAY_NAMESPACE), run, { keepsRecord: !isRestored });
    },
  };
}

/** Prepares a run that only replaces pods, and so needs none of hearsay's pods in the cluster. */
export async function connectUnprivileged(options: KubernetesRun): Promise<PlatformSession> {
  const { kubectl, attachSpec, run, members, port } = options;
  if (!(await kubectl.can('watch', 'pods'))) throwStartupError(new KubectlError('missing permission: watch pods'));
  const platform = new UnprivilegedPlatform(kubectl, run, { members, port });
  const pods = await platform.watch(await readWorkload(kubectl, attachSpec)).catch(throwStartupError);
  return {
    ...sessionBase(kubectl),
    platform,
    unprivileged: podStatusControl(pods),
    async close() {
      pods.end();
      await platform.end();
    },
  };
}
