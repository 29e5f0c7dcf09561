/** `--cluster kubernetes`: members run in pods that hearsay manages. All runs of a command use the cluster resolved for the first. */
import type { Kubectl } from '../kubernetes/kubectl.ts';

export interface PodFlags {
  readonly image: string;
  /** kubectl context. Defaults to the current one. */
  readonly context?: string | undefined;
}

async function resolve(context: string | undefined): Promise<Kubectl> {
  const { HEARSAY_NAMESPACE } = await import('../kubernetes/managed-pod.ts');
  const { resolveKubectl } = await import('../kubernetes/target.ts');
  return resolveKubectl({ context, namespace: HEARSAY_NAMESPACE });
}

/** Returns lazy access to the Kubernetes cluster, so that a plan can be built without one. */
export function managedPods(context: string | undefined) {
  let resolved: Promise<Kubectl> | undefined;
  const kubectl = (): Promise<Kubectl> => (resolved ??= resolve(context));
  return {
    kubectl,
    flags: context === undefined ? [] : ['--context', context],
    async describe(): Promise<string> {
      const { describeTarget } = await import('../kubernetes/target.ts');
      return `in pods started by hearsay (${describeTarget((await kubectl()).target)})`;
    },
  };
}
