/** The subset of the Kubernetes Pod API that hearsay uses, and functions that interpret it. */
import { isIPv4 } from 'node:net';
import type { Container, Mount } from '../attached/platform.ts';

export interface Probe {
  readonly initialDelaySeconds?: number;
  readonly periodSeconds?: number;
  readonly successThreshold?: number;
}

export interface PodContainer {
  readonly name: string;
  readonly image: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly ports?: readonly { readonly containerPort: number }[];
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string; readonly readOnly?: boolean }[];
  readonly securityContext?: { readonly readOnlyRootFilesystem?: boolean };
  readonly lifecycle?: { readonly preStop?: { readonly sleep?: { readonly seconds: number } } };
  readonly startupProbe?: Probe;
  readonly readinessProbe?: Probe;
  /** `Always` makes an init container a sidecar. */
  readonly restartPolicy?: string;
}

interface ContainerStatus {
  readonly name: string;
  /** Such as `containerd://ID`. */
  readonly containerID?: string;
  readonly state: { readonly [state: string]: { readonly reason?: string; readonly message?: string } };
}

export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly creationTimestamp?: string;
    readonly deletionTimestamp?: string;
    readonly labels?: { readonly [name: string]: string };
    readonly ownerReferences?: readonly {
      readonly kind: string;
      readonly name: string;
      readonly uid: string;
      readonly controller?: boolean;
    }[];
  };
  readonly spec: {
    readonly nodeName?: string;
    readonly hostNetwork?: boolean;
    readonly hostPID?: boolean;
    readonly shareProcessNamespace?: boolean;
    readonly restartPolicy?: string;
    readonly terminationGracePeriodSeconds?: number;
    readonly containers: readonly PodContainer[];
    readonly initContainers?: readonly PodContainer[];
    /** Besides `name`, each volume has one key that gives its type, such as `emptyDir` or `persistentVolumeClaim`. */
    readonly volumes?: readonly { readonly name: string }[];
  };
  readonly status: {
    readonly phase?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
    readonly podIP?: string;
    readonly podIPs?: readonly { readonly ip: string }[];
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
  };
}

/** Name for the flat network in which all pods can reach each other. */
const POD_NETWORK = 'pods';

/** Returns the pod's long-running containers: regular ones and sidecars. */
export const containersOf = ({ spec }: Pod): PodContainer[] => [
  ...spec.containers,
  ...(spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always'),
];

const statusOf = ({ status }: Pod, container: string | undefined): ContainerStatus | undefined =>
  [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])].find(({ name }) => name === container);

/** Returns the id of the container's current instance, or undefined if it is not running. */
export function runningIdOf(pod: Pod, container: string | undefined): string | undefined {
  const { containerID, state = {} } = statusOf(pod, container) ?? {};
  return 'running' in state ? containerID : undefined;
}

function addressesOf({ status }: Pod): string[] {
  return status.podIPs?.map(({ ip }) => ip) ?? (status.podIP === undefined ? [] : [status.podIP]);
}

/** A dual-stack pod may list its IPv6 address first. */
export const ipv4Of = (pod: Pod): string | undefined => addressesOf(pod).find((address) => isIPv4(address));

/** A pod counts as running while any of its containers does. `ServerControl` checks the server process itself. */
function stateOf(pod: Pod): string {
  if (pod.metadata.deletionTimestamp !== undefined) return 'ending';
  const states = (pod.status.containerStatuses ?? []).flatMap(({ state }) => Object.entries(state));
  if (states.some(([state]) => state === 'running')) return 'running';
  return states[0]?.[1].reason ?? states[0]?.[0] ?? pod.status.phase ?? 'unknown';
}

const isReady = ({ metadata, status: { conditions = [] } }: Pod): boolean =>
  metadata.deletionTimestamp === undefined &&
  conditions.some(({ type, status }) => type === 'Ready' && status === 'True');

export function containerOf(pod: Pod): Container {
  const { name } = pod.metadata;
  const isHostNetwork = pod.spec.hostNetwork === true;
  const ipv4 = ipv4Of(pod);
  return {
    id: name,
    name,
    state: stateOf(pod),
    isReady: isReady(pod),
    startCommand: `kubectl describe pod ${name}`,
    network: {
      key: isHostNetwork ? 'host' : `pod:${name}`,
      isHostNetwork,
      addresses: ipv4 === undefined ? {} : { [POD_NETWORK]: ipv4 },
      chosen: {},
      ipv6: addressesOf(pod).find((address) => !isIPv4(address)),
    },
  };
}

/** Volume types that outlive the pod and its node. All other types are assumed to be lost with the pod. */
const PERSISTENT_VOLUME_TYPES = [
  'persistentVolumeClaim',
  'nfs',
  'iscsi',
  'fc',
  'cephfs',
  'rbd',
  'awsElasticBlockStore',
  'gcePersistentDisk',
  'azureDisk',
  'azureFile',
];
const READ_ONLY_VOLUME_TYPES = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'];

/** Returns the writable file systems of one container. */
export function mountsOf(pod: Pod, container: string | undefined): Mount[] {
  const { volumeMounts = [], securityContext } = containersOf(pod).find(({ name }) => name === container) ?? {};
  const volumes = volumeMounts.flatMap(({ name, mountPath: path, readOnly }): Mount[] => {
    const volume = pod.spec.volumes?.find((candidate) => candidate.name === name) ?? {};
    const type = Object.keys(volume).find((key) => key !== 'name') ?? 'emptyDir';
    if (readOnly === true || READ_ONLY_VOLUME_TYPES.includes(type)) return [];
    const kind = `a volume of type ${type}`;
    if (PERSISTENT_VOLUME_TYPES.includes(type)) return [{ path, kind, survives: 'replacement' }];
    return [{ path, kind, survives: 'restart', isOnHost: type === 'hostPath' }];
  });
  const root: Mount = { path: '/', kind: "the container's ephemeral file system", survives: 'nothing' };
  return securityContext?.readOnlyRootFilesystem === true ? volumes : [root, ...volumes];
}

const FATAL_START_REASONS = /^(Err|Image|InvalidImage|CreateContainer|RunContainer|StartError|ContainerCannotRun)/;

/** Returns why one of hearsay's pods can never start, or undefined if it still might. */
export function startFailureOf(pod: Pod): { readonly message: string; readonly hint: string } | undefined {
  const { reason, message = '' } = Object.values(pod.status.containerStatuses?.[0]?.state ?? {})[0] ?? {};
  if (reason === undefined || !FATAL_START_REASONS.test(reason)) return undefined;
  if (/exec: "sh"/.test(message)) {
    const hint = 'use an image with sh, or --cluster docker';
    return { message: 'this image has no shell, which hearsay needs to start members in Kubernetes', hint };
  }
  const hint = 'push it to a registry that the nodes can pull from';
  return { message: `Kubernetes cannot start a pod with this image (${reason})`, hint };
}
