/**
 * The `kubernetes` backend for protocols: members are processes in hearsay's pods, one pod per node. As on `local`,
 * members inject faults in-process, so the pods need no privileges.
 */

import { readFileSync } from 'node:fs';
import type { OpenBackend } from '../../../harness/clusters/common/backend.ts';
import { EngineClocks } from '../../../harness/clusters/docker/hosts/engine-clocks.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { UnavailableError } from '../../../util/errors.ts';
import { bundleCustomProtocols } from './custom-protocol-files.ts';
import { type Kubectl, toStartupError } from './kubectl.ts';
import { cleanupArgs, removeOrphans, removeRun } from './managed-pod.ts';
import { MemberPod } from './member-pod.ts';

interface KubernetesNode {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly unschedulable?: boolean; readonly taints?: readonly { readonly effect: string }[] };
  readonly status: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

const PROGRAM = 'member.mjs';

/** `kubectl` must be bound to hearsay's namespace. `image` must have Node at `NODE_PATH`. */
export const kubernetesProtocolBackend =
  (kubectl: Kubectl, image: string, protocolFiles: readonly string[]): OpenBackend =>
  async ({ plan, cluster, guard }) => {
    const run = cluster.toString(16).padStart(8, '0');
    guard.runOnCrash(cleanupArgs(kubectl, run));
    const close = () => removeRun(kubectl, run).catch(() => undefined);
    try {
      await removeOrphans(kubectl);
      const nodes = (await readyNodes(kubectl)).slice(0, plan.members.length);
      const pods = await Promise.all(nodes.map((node) => MemberPod.start(kubectl, { image, run, node })));
      const podAt = (index: number) => pods[index % pods.length] as MemberPod;
      const podByMember = new Map(plan.members.map(({ name }, index) => [name, podAt(index)]));
      const environment = await uploadPrograms(pods, protocolFiles);
      const clocks = await EngineClocks.start(
        pods.map((pod, index) => ({
          host: nodes[index] ?? pod.name,
          members: [...podByMember].flatMap(([name, memberPod]) => (memberPod === pod ? [name] : [])),
          compare: () => pod.compareClocks(),
        })),
      );
      const podOf = (member: string) => podByMember.get(member) as MemberPod;
      return {
        kind: 'kubernetes',
        faults: undefined,
        clocks,
        addressOf: (member) => ({ host: podOf(member).address, port: undefined }),
        stateFile: (member, life) => `${member}.${life}.jsonl`,
        start: (task, events) => podOf(task.member).start(task.log, PROGRAM, environment, events),
        async close() {
          await Promise.all(pods.map((pod) => pod.end()));
          await close();
        },
      };
    } catch (error) {
      await close();
      throw toStartupError(error);
    }
  };

/** Returns the names of ready, schedulable nodes without blocking taints. */
async function readyNodes(kubectl: Kubectl): Promise<readonly string[]> {
  const ready = (await kubectl.list<KubernetesNode>('nodes')).filter(
    ({ spec, status }) =>
      spec.unschedulable !== true &&
      !spec.taints?.some(({ effect }) => effect !== 'PreferNoSchedule') &&
      status.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True'),
  );
  if (ready.length === 0)
    throw new UnavailableError('the Kubernetes cluster has no schedulable node', undefined, 'see kubectl get nodes');
  return ready.map(({ metadata }) => metadata.name);
}

/** Uploads the member program and custom protocols to the pods. Resolves to the environment that members need. */
async function uploadPrograms(pods: readonly MemberPod[], protocolFiles: readonly string[]) {
  const { files, environment } = await bundleCustomProtocols(protocolFiles);
  const all = { ...files, [PROGRAM]: readFileSync(programPath('member.js'), 'utf8') };
  for (const pod of pods) for (const [name, text] of Object.entries(all)) pod.write(name, text);
  return environment;
}
