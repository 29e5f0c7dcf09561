/** How Kubernetes stops a pod and starts its successor. */
import type { Lifecycle } from '../attached/platform.ts';
import { containersOf, type Pod, type Probe } from './pods.ts';
import type { KubernetesWorkload } from './workload.ts';

/** Kubernetes' defaults for `terminationGracePeriodSeconds` and for a probe's `periodSeconds`. */
const GRACE_S = 30;
const PROBE_PERIOD_S = 10;
/** Allows for removing a pod, and for scheduling and starting the next. */
const RECREATION_S = 7;

/** Returns how long a probe may take to notice that a new container is well. */
function probeSeconds(probe: Probe | undefined): number {
  if (probe === undefined) return 0;
  const { initialDelaySeconds = 0, periodSeconds = PROBE_PERIOD_S, successThreshold = 1 } = probe;
  return initialDelaySeconds + periodSeconds * successThreshold;
}

export function lifecycleOf(pod: Pod, { minReadySeconds = 0, revisions }: KubernetesWorkload): Lifecycle {
  const { terminationGracePeriodSeconds: graceS = GRACE_S, hostNetwork } = pod.spec;
  const waits = containersOf(pod).map(({ lifecycle, startupProbe, readinessProbe }) => {
    const { preStop } = lifecycle ?? {};
    const hookS = preStop === undefined ? 0 : (preStop.sleep?.seconds ?? graceS);
    return hookS + probeSeconds(startupProbe) + probeSeconds(readinessProbe);
  });
  const { name, labels } = pod.metadata;
  const ordinal = Number(name.slice(name.lastIndexOf('-') + 1));
  const nextRevision = revisions && (ordinal < revisions.firstUpdated ? revisions.current : revisions.update);
  const revision = labels?.['controller-revision-hash'];
  return {
    graceMs: graceS * 1000,
    minReadyMs: minReadySeconds * 1000,
    overheadMs: (RECREATION_S + Math.max(0, ...waits)) * 1000,
    keepsAddress: hostNetwork === true,
    hasPendingUpdate: revision !== undefined && nextRevision !== undefined && revision !== nextRevision,
  };
}
