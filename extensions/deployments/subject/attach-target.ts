/**
 * Where the user's cluster runs: a Docker engine or Kubernetes. The target is resolved once, and all later calls use
 * that result.
 */

import type { ClusterName } from '../../../harness/app/cluster-registry.ts';
import type { WatchedCluster } from '../../../harness/clusters/common/backend.ts';
import { describeHost, engineHost } from '../../../harness/clusters/docker/engine/engine.ts';
import { changesAddress, isGraceful, operatorStepOf } from '../../../nemesis/registry.ts';
import { UserError } from '../../../util/errors.ts';
import type { AttachedMember } from '../attached/find-members.ts';
import type { ConnectPlatform } from '../attached/open-attached.ts';
import type { Platform } from '../attached/platform.ts';
import type { KubernetesTarget } from '../kubernetes/kubectl.ts';

export interface AttachTarget {
  readonly cluster: ClusterName;
  readonly platform: Platform;
  /** The value of `--attach`, with the project if it lists Compose services. */
  readonly selector: string;
  /** Flags that make a repeat command resolve the same target. */
  readonly flags: readonly string[];
  /** What a member runs in. */
  readonly unit: 'container' | 'pod';
  /** Shown in the first line of output. */
  readonly description: string;
  /** The names that identify the target, keyed by kind, e.g. `namespace`. */
  readonly names: Readonly<Record<string, string | undefined>>;
  readonly kubernetes?: KubernetesTarget;
  readonly connect: ConnectPlatform;
  /**
   * Observes the members without deploying anything to the target. If undefined, a driver (the process that runs the
   * adapter) is started on the platform instead.
   */
  watch?(systemSpec: string, members: readonly AttachedMember[]): Promise<WatchedCluster>;
}

export interface AttachTargetFlags {
  /** Address of a Docker engine, as in DOCKER_HOST. */
  readonly host?: string | undefined;
  /** kubectl context. Defaults to the current one. */
  readonly context?: string | undefined;
  /** Kubernetes namespace. Defaults to that of the context. */
  readonly namespace?: string | undefined;
  /** A target already resolved by another process. */
  readonly kubernetes?: KubernetesTarget | undefined;
  /** Kubernetes: hearsay's image, in a registry that the nodes can pull from. */
  readonly image?: string | undefined;
  /** The client port, unless a member declares a different one. */
  readonly port?: number | undefined;
}

const PRODUCTION = /(^|[^a-z])(prod|prd|production|live)([^a-z]|$)/i;

/** Throws a UserError if any of the target's names suggests production. */
export function refuseProduction({ names }: Pick<AttachTarget, 'names'>): void {
  const [kind, name] = Object.entries(names).find(([, one]) => PRODUCTION.test(one ?? '')) ?? [];
  if (kind === undefined) return;
  throw new UserError(`the ${kind} looks like production`, name, 'add --yes to inject faults there anyway');
}

/** Whether an `--attach` argument names a Kubernetes workload. Compose project names have no slash. */
export const isWorkload = (selector: string): boolean => selector.includes('/');

export function resolveAttachTarget(selector: string, run: string, flags: AttachTargetFlags): Promise<AttachTarget> {
  return isWorkload(selector) ? kubernetesTarget(selector, run, flags) : dockerTarget(selector, run, flags);
}

const imageFromEnv = (): string | undefined => process.env.HEARSAY_IMAGE || undefined;

/**
 * Returns the image for hearsay's pods: `named` (from a flag), or else HEARSAY_IMAGE. Throws a UserError if neither is
 * set.
 */
export function requireHearsayImage(named = imageFromEnv()): string {
  if (named !== undefined) return named;
  const hint =
    'push the image of docker/Dockerfile to a registry that your nodes can pull from, and set HEARSAY_IMAGE=REGISTRY/hearsay:VERSION';
  throw new UserError('hearsay injects faults from helper pods, which need an image', undefined, hint);
}

async function dockerTarget(selector: string, run: string, flags: AttachTargetFlags): Promise<AttachTarget> {
  const hint = 'leave it out, or name a workload: --attach statefulset/NAME';
  for (const name of ['namespace', 'context'] as const)
    if (flags[name] !== undefined) throw new UserError(`--${name} applies only to Kubernetes`, flags[name], hint);
  if (flags.image !== undefined)
    throw new UserError('--image cannot be used when attaching to Docker containers', flags.image, hint);
  const { connectEngine } = await import('../../../harness/clusters/docker/engine/engine.ts');
  const { DockerPlatform } = await import('../docker/docker-platform.ts');
  const host = engineHost(flags.host);
  const platform = new DockerPlatform(await connectEngine(host), run);
  const qualified = await platform.qualify(selector);
  return {
    cluster: 'docker',
    unit: 'container',
    description: `Docker host ${describeHost(host)}`,
    names: { 'Docker host': describeHost(host), project: qualified },
    selector: qualified,
    platform,
    flags: ['--docker-host', host],
    async connect(runId, guard) {
      const { connectDocker } = await import('../docker/connect.ts');
      return connectDocker(host, runId, guard);
    },
  };
}

async function kubernetesTarget(selector: string, run: string, flags: AttachTargetFlags): Promise<AttachTarget> {
  const { host, image, port, kubernetes } = flags;
  if (host !== undefined)
    throw new UserError('--docker-host applies only to Docker', host, 'leave it out, or name a Compose project');
  const { Kubectl } = await import('../kubernetes/kubectl.ts');
  const { KubernetesPlatform } = await import('../kubernetes/kubernetes-platform.ts');
  const { contextFlags, describeTarget, resolveKubectl } = await import('../kubernetes/target.ts');
  const kubectl = kubernetes === undefined ? await resolveKubectl(flags) : new Kubectl(kubernetes);
  const { target } = kubectl;
  const { context, server, namespace } = target;
  const hearsayImage = image ?? imageFromEnv();
  return {
    cluster: 'kubernetes',
    unit: 'pod',
    description: describeTarget(target),
    names: { context: context?.name, cluster: context?.cluster, 'API server': server, namespace, workload: selector },
    selector,
    kubernetes: target,
    platform: new KubernetesPlatform(kubectl, run, hearsayImage ?? ''),
    flags: [...contextFlags(target), '--namespace', namespace, ...(image === undefined ? [] : ['--image', image])],
    async connect(runId, guard, { faults }, members) {
      const { connectKubernetes, connectUnprivileged } = await import('../kubernetes/connect.ts');
      const request = { kubectl, attachSpec: selector, run: runId, guard, members, port };
      const needsNoInjector = faults.every(
        (fault) => changesAddress(fault) || isGraceful(fault) || operatorStepOf(fault) !== undefined,
      );
      // Use the fault-injector pods whenever an image is available: they count traffic, and members rejoin even if this
      // host goes away.
      return needsNoInjector && hearsayImage === undefined
        ? connectUnprivileged(request)
        : connectKubernetes(request, requireHearsayImage(hearsayImage));
    },
    async watch(systemSpec, members) {
      const { watchPods } = await import('../kubernetes/port-forward.ts');
      return watchPods(kubectl, { systemSpec, members, port });
    },
  };
}
