/** The workload that `--attach` names, and the pods that it owns. */
import { UserError } from '../../../util/errors.ts';
import { type Kubectl, KubectlError } from './kubectl.ts';
import type { Pod } from './pods.ts';

export interface KubernetesWorkload {
  readonly name: string;
  readonly uid: string;
  /** Label selector for `--selector`. Only a prefilter: other workloads' pods may match it too. */
  readonly selector: string;
  readonly minReadySeconds?: number | undefined;
  /**
   * A StatefulSet creates pods from the revision `update`, or from `current` if their ordinal is below `firstUpdated`.
   */
  readonly revisions?: { readonly current: string; readonly update: string; readonly firstUpdated: number } | undefined;
}

interface WorkloadObject {
  readonly metadata?: { readonly name: string; readonly uid: string };
  readonly spec?: {
    readonly selector?: {
      readonly matchLabels?: Readonly<Record<string, string>>;
      readonly matchExpressions?: unknown;
    };
    readonly minReadySeconds?: number;
    readonly ordinals?: { readonly start?: number };
    readonly updateStrategy?: { readonly rollingUpdate?: { readonly partition?: number } };
  };
  readonly status?: { readonly currentRevision?: string; readonly updateRevision?: string };
}

/** Reads a workload such as `statefulset/NAME`. Rejects with a UserError if it is unreadable or cannot own pods. */
export async function readWorkload(kubectl: Kubectl, attachSpec: string): Promise<KubernetesWorkload> {
  const { metadata, spec, status } = await kubectl.get<WorkloadObject>(attachSpec).catch((error: unknown) => {
    if (!(error instanceof KubectlError)) throw error;
    const message = `cannot read the --attach target from this Kubernetes cluster: ${error.message}`;
    throw new UserError(message, attachSpec, 'see kubectl get statefulsets --all-namespaces');
  });
  const { matchLabels, matchExpressions } = spec?.selector ?? {};
  if (metadata === undefined || (matchLabels ?? matchExpressions) === undefined)
    throw new UserError(
      '--attach matches no workload that owns pods',
      attachSpec,
      'specify a StatefulSet: statefulset/NAME',
    );
  const labels = Object.entries(matchLabels ?? {}).map(([name, value]) => `${name}=${value}`);
  const { currentRevision: current, updateRevision: update } = status ?? {};
  const firstUpdated = (spec?.ordinals?.start ?? 0) + (spec?.updateStrategy?.rollingUpdate?.partition ?? 0);
  const revisions = current === undefined || update === undefined ? undefined : { current, update, firstUpdated };
  const { name, uid } = metadata;
  return { name, uid, selector: labels.join(','), minReadySeconds: spec?.minReadySeconds, revisions };
}

/** Returns the owner reference of the pod's controller. */
export const controllerOf = ({ metadata }: Pod) =>
  metadata.ownerReferences?.find(({ controller }) => controller === true);

/**
 * Whether the workload controls the pod. A Deployment does so through a ReplicaSet named after it and the pod template
 * hash; comparing that name avoids needing permission to read ReplicaSets.
 */
export function owns({ name, uid }: KubernetesWorkload, pod: Pod): boolean {
  const owner = controllerOf(pod);
  if (owner?.uid === uid) return true;
  const [, hash] = Object.entries(pod.metadata.labels ?? {}).find(([key]) => key.endsWith('pod-template-hash')) ?? [];
  return owner?.kind === 'ReplicaSet' && hash !== undefined && owner.name === `${name}-${hash}`;
}
