/** Pods that hearsay creates for a run, in a dedicated namespace. */
import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { ROLE_LABEL, RUN_LABEL } from '../../../harness/clusters/docker/engine/labels.ts';
import type { RunningProgram } from '../../../nemesis/linux/shell.ts';
import { UnavailableError } from '../../../util/errors.ts';
import type { Kubectl } from './kubectl.ts';
import { ipv4Of, type Pod, startFailureOf } from './pods.ts';

export const HEARSAY_NAMESPACE = 'hearsay';
/** Backstop for pods of a run that was never cleaned up. */
const MAX_LIFETIME_S = 24 * 3600;
const READY_TIMEOUT_S = 120;
/** Gives a deleted injector time to restore its targets before it is killed. */
const INJECTOR_GRACE_S = 30;
/** How often a starting pod is checked for fatal errors. */
const POLL_INTERVAL_MS = 2000;
const MEMBER_ROLE = 'member';

export interface ManagedPodSpec {
  readonly image: string;
  readonly run: string;
  /** The pod's role in the run, used in its name. */
  readonly role: string;
  /** Must read stdin, and exit when it closes. */
  readonly command: readonly string[];
  /** Pins the pod to this node. By default the scheduler chooses. */
  readonly node?: string | undefined;
  /** The pod shares the node's pid namespace, and is restarted if killed. */
  readonly isInjector?: true;
  readonly capabilities?: readonly string[];
  /** Mounted as a writable emptyDir, and used as the working directory. */
  readonly workingDirectory?: string | undefined;
  /** The pod runs a real system, with the image's user and default privileges. */
  readonly isRealSystem?: true;
}

/** Creates a pod, waits until it is ready, and attaches to it. `kubectl` must be bound to hearsay's namespace. */
export async function startPod(
  kubectl: Kubectl,
  { image, run, role, command, node, isInjector, capabilities = [], workingDirectory, isRealSystem }: ManagedPodSpec,
): Promise<{ readonly name: string; readonly program: RunningProgram }> {
  const name = `hearsay-${run}-${role}-${randomUUID().slice(0, 8)}`;
  const nodePlacement =
    node === undefined ? {} : { nodeName: node, hostPID: isInjector, tolerations: [{ operator: 'Exists' }] };
  const labels = { [RUN_LABEL]: run, ...(isRealSystem ? { [ROLE_LABEL]: MEMBER_ROLE } : {}) };
  const restrictedContext = {
    runAsUser: 0,
    readOnlyRootFilesystem: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'], add: capabilities },
  };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels },
    spec: {
      ...(isRealSystem
        ? { topologySpreadConstraints: [{ ...TOPOLOGY_SPREAD, labelSelector: { matchLabels: labels } }] }
        : nodePlacement),
      restartPolicy: isInjector ? 'OnFailure' : 'Never',
      activeDeadlineSeconds: MAX_LIFETIME_S,
      terminationGracePeriodSeconds: isInjector ? INJECTOR_GRACE_S : 5,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      volumes: workingDirectory === undefined ? [] : [{ name: 'folder', emptyDir: {} }],
      containers: [
        {
          name: 'hearsay',
          image,
          imagePullPolicy: 'IfNotPresent',
          // Escape `$`: Kubernetes expands $(NAME) in commands, and reads $$ as $.
          command: command.map((arg) => arg.replaceAll('$', () => '$$')),
          stdin: true,
          stdinOnce: true,
          workingDir: workingDirectory,
          volumeMounts: workingDirectory === undefined ? [] : [{ name: 'folder', mountPath: workingDirectory }],
          securityContext: isRealSystem ? {} : restrictedContext,
        },
      ],
    },
  };
  await kubectl.run(['create', '--filename', '-'], JSON.stringify(pod));
  await awaitReady(kubectl, name, image);
  return { name, program: kubectl.attach(name) };
}

/** Returns the IPv4 address of one of hearsay's pods. Throws UnavailableError if it has none. */
export async function podAddress(kubectl: Kubectl, name: string): Promise<string> {
  const address = ipv4Of(await kubectl.get<Pod>('pod', name));
  if (address !== undefined) return address;
  const message = 'hearsay supports IPv4 only, and Kubernetes assigned its pod no IPv4 address';
  throw new UnavailableError(message, name, 'use an IPv4 or dual-stack cluster');
}

/** Spreads the pods evenly across nodes, on a best-effort basis. */
const TOPOLOGY_SPREAD = { maxSkew: 1, topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'ScheduleAnyway' };

/** Waits for the pod to become ready. Fails fast on errors that waiting cannot fix. */
async function awaitReady(kubectl: Kubectl, name: string, image: string): Promise<void> {
  const abortController = new AbortController();
  const pollForFailure = async (): Promise<void> => {
    while (!abortController.signal.aborted) {
      await delay(POLL_INTERVAL_MS, undefined, { signal: abortController.signal }).catch(() => undefined);
      if (abortController.signal.aborted) return;
      const failure = startFailureOf(await kubectl.get<Pod>('pod', name));
      if (failure !== undefined) throw new UnavailableError(failure.message, image, failure.hint);
    }
  };
  const wait = ['wait', '--for=condition=Ready', `pod/${name}`, `--timeout=${READY_TIMEOUT_S}s`];
  const ready = kubectl.run(wait, '', abortController.signal);
  try {
    await Promise.race([ready, pollForFailure()]);
  } finally {
    abortController.abort();
    ready.catch(() => undefined);
  }
}

/** Returns the ids of running or starting runs. All pods except members exit within seconds of their controller. */
export async function liveRuns(kubectl: Kubectl): Promise<ReadonlySet<string>> {
  const pods = await kubectl.list<Pod>('pods', '--selector', RUN_LABEL);
  const alive = pods.filter(({ metadata, status }) => {
    if (metadata.deletionTimestamp !== undefined) return false;
    const isNew = Date.now() - Date.parse(metadata.creationTimestamp ?? '') < 2 * READY_TIMEOUT_S * 1000;
    const hasLiveController = status.phase === 'Running' && metadata.labels?.[ROLE_LABEL] !== MEMBER_ROLE;
    return hasLiveController || (isNew && ['Pending', 'Running'].includes(status.phase ?? ''));
  });
  return new Set(alive.flatMap(({ metadata }) => metadata.labels?.[RUN_LABEL] ?? []));
}

/**
 * Removes the pods of dead runs and returns their count. Run records stay until the members are restored (cleanup.ts).
 */
export async function removeOrphans(kubectl: Kubectl): Promise<number> {
  const alive = [...(await liveRuns(kubectl))].join(',');
  return removeObjects(kubectl, 'pods', alive === '' ? RUN_LABEL : `${RUN_LABEL},${RUN_LABEL} notin (${alive})`);
}

/** Deletes the run's pods and, unless `keepsRecord`, its record. */
export function removeRun(kubectl: Kubectl, run: string, { keepsRecord = false } = {}): Promise<number> {
  return removeObjects(kubectl, keepsRecord ? 'pods' : 'pods,configmaps', `${RUN_LABEL}=${run}`);
}

export async function removeObjects(kubectl: Kubectl, kinds: string, selector: string): Promise<number> {
  const removed = await kubectl.delete(kinds, '--selector', selector, '--ignore-not-found', '--output', 'name');
  // Count only `kind/name` lines: kubectl also prints a message when nothing matches.
  return removed.split('\n').filter((line) => line.includes('/')).length;
}

/** Returns the `hearsay` arguments that the guardian runs if this process dies. */
export function cleanupArgs({ target }: Kubectl, run: string): readonly string[] {
  return ['clean', '--cluster', 'kubernetes', '--run-id', run, '--target', JSON.stringify(target)];
}
