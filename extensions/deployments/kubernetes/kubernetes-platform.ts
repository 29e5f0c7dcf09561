/**
 * The Kubernetes implementation of `Platform`. Members are the pods of a StatefulSet or other workload, identified by
 * name.
 */
import type { Writable } from 'node:stream';
import { AgentClient } from '../../../harness/clusters/agents/agent-client.ts';
import {
  INJECTOR_CAPABILITIES,
  type Injector,
  injectorArguments,
  JOURNAL_DIRECTORY,
} from '../../../harness/clusters/agents/injector-client.ts';
import { NODE_PATH } from '../../../harness/clusters/common/image-layout.ts';
import { withTimeout } from '../../../harness/clusters/common/timeout.ts';
import type * as Contract from '../attached/platform.ts';
import type { ProcessListing } from '../attached/platform.ts';
import { startDriverPod } from './driver-pod.ts';
import { type Kubectl, KubectlError } from './kubectl.ts';
import { HEARSAY_NAMESPACE, startPod } from './managed-pod.ts';
import { lifecycleOf } from './pod-lifecycle.ts';
import { PodWatch } from './pod-watch.ts';
import { containerOf, containersOf, mountsOf, type Pod, type PodContainer, runningIdOf } from './pods.ts';
import { readRecords, writeRecord } from './run-records.ts';
import { controllerOf, type KubernetesWorkload, owns, readWorkload } from './workload.ts';

const NODE_PREFIX = 'node ';
const CACHE_DELAY_MS = 10_000;

export class KubernetesPlatform implements Contract.Platform {
  readonly #membersKubectl: Kubectl;
  readonly #hearsayKubectl: Kubectl;
  readonly #run: string;
  readonly #image: string;
  #pods: PodWatch | undefined;

  /** `kubectl` is bound to the members' namespace. `image` is hearsay's image, which the nodes must be able to pull. */
  constructor(kubectl: Kubectl, run: string, image: string) {
    this.#membersKubectl = kubectl;
    this.#hearsayKubectl = kubectl.in(HEARSAY_NAMESPACE);
    this.#run = run;
    this.#image = image;
  }

  reasonOf(error: unknown): string {
    return error instanceof Error ? error.message : String(error);
  }

  async list(attachSpec: string): Promise<readonly Contract.Container[]> {
    const workload = await readWorkload(this.#membersKubectl, attachSpec);
    const pods = await this.#membersKubectl.list<Pod>('pods', `--selector=${workload.selector}`);
    return pods
      .filter((pod) => owns(workload, pod))
      .map((pod) => ({ ...containerOf(pod), lifecycle: lifecycleOf(pod, workload) }));
  }

  /** Restricts this platform to the workload's pods, and serves lookups from a cache. The caller must end the watch. */
  async watch(workload: KubernetesWorkload): Promise<PodWatch> {
    this.#pods = await PodWatch.start(this.#membersKubectl, workload);
    return this.#pods;
  }

  async inspect(id: string): Promise<Contract.Container | undefined> {
    const pod = await this.#pod(id);
    return pod && containerOf(pod);
  }

  async processes(id: string): Promise<readonly Contract.ProcessListing[]> {
    const pod = await this.#pod(id);
    return pod === undefined ? [] : listPodProcesses(this.#membersKubectl, pod);
  }

  async mountsOf({ id, podContainer }: Contract.Server): Promise<readonly Contract.Mount[]> {
    const pod = await this.#pod(id);
    if (pod === undefined) throw new KubectlError(`pod ${id} no longer exists`);
    return mountsOf(pod, podContainer);
  }

  async whyNotRestartable(id: string): Promise<string | undefined> {
    if ((await this.#pod(id))?.spec.restartPolicy !== 'Never') return undefined;
    return 'Kubernetes would not restart this member (restartPolicy: Never)';
  }

  /**
   * Pods on a lost node still show as running. Fetching a log exposes that, because only the node itself serves logs.
   */
  async whyUnverified(id: string): Promise<string | undefined> {
    const failure = await this.#membersKubectl.run(['logs', id, '--tail=1']).then(
      () => '',
      (error: unknown) => this.reasonOf(error),
    );
    if (!/\/containerLogs\//.test(failure)) return undefined;
    return `node ${(await this.#pod(id))?.spec.nodeName} is not responding`;
  }

  async whyNotReplaceable(id: string): Promise<string | undefined> {
    const pod = await this.#pod(id);
    if (pod === undefined || controllerOf(pod)?.kind !== 'StatefulSet')
      return 'only a StatefulSet recreates a pod under the same name';
    const mayDelete = await this.#membersKubectl.can('delete', 'pods');
    return mayDelete ? undefined : 'missing permission to delete this pod (delete pods)';
  }

  /**
   * Deletes the pods as a rolling update does. A grace period of 0 would force that, and let two pods of one name run
   * together.
   */
  async stop(ids: readonly string[], graceSeconds: number): Promise<void> {
    const deletions = ids.map((id) => this.#pods?.untilDeleted(id));
    await this.#membersKubectl.delete('pod', ...ids, `--grace-period=${Math.max(1, graceSeconds)}`);
    // Until the cache has caught up, the old pods would pass for their successors.
    await withTimeout(Promise.all(deletions), CACHE_DELAY_MS, undefined);
  }

  /**
   * Deletes all pods in one call, with a 1 s grace period: given longer, a member would tell its peers that it is
   * moving.
   */
  async replace(ids: readonly string[]): Promise<void> {
    await this.#membersKubectl.delete('pod', ...ids, '--now');
  }

  async followLogs({ id, podContainer }: Contract.Server, log: Writable, until: AbortSignal): Promise<void> {
    const container = podContainer === undefined ? [] : ['--container', podContainer];
    if (until.aborted) return;
    const child = this.#membersKubectl.stream(['logs', '--follow', '--since=1s', id, ...container]);
    const stop = (): void => void child.kill();
    until.addEventListener('abort', stop);
    void child.then(() => until.removeEventListener('abort', stop));
    child.stdout.pipe(log, { end: false });
  }

  async locate(id: string): Promise<Contract.ContainerLocation | undefined> {
    const { metadata, spec } = (await this.#pod(id)) ?? {};
    if (metadata === undefined || spec?.nodeName === undefined) return undefined;
    const hasOwnNetwork = spec.hostNetwork !== true;
    return { host: NODE_PREFIX + spec.nodeName, scope: { pod: metadata.uid }, hasOwnNetwork };
  }

  async startInjector(host: string): Promise<Injector> {
    const { program } = await startPod(this.#hearsayKubectl, {
      image: this.#image,
      run: this.#run,
      role: 'injector',
      node: host.slice(NODE_PREFIX.length),
      isInjector: true,
      command: [NODE_PATH, ...injectorArguments()],
      capabilities: INJECTOR_CAPABILITIES,
      workingDirectory: JOURNAL_DIRECTORY,
    });
    return new AgentClient(program, { sendsHeartbeat: true });
  }

  startDriver(
    systemSpec: string,
    _: Contract.DriverNetworks,
    anyway: boolean,
    members: readonly string[],
  ): Promise<Contract.Driver> {
    const mode = anyway ? 'anyway' : 'attached';
    return startDriverPod(this.#hearsayKubectl, { image: this.#image, run: this.#run, systemSpec, mode, members });
  }

  storeRecord(record: Contract.RunRecord): Promise<void> {
    const { namespace } = this.#membersKubectl.target;
    return writeRecord(this.#hearsayKubectl, this.#run, { ...record, namespace, image: this.#image });
  }

  async records(): Promise<ReadonlyMap<string, Contract.RunRecord>> {
    // Pods of other namespaces may have the same names.
    const all = [...(await readRecords(this.#hearsayKubectl))];
    return new Map(all.filter(([, { namespace }]) => namespace === this.#membersKubectl.target.namespace));
  }

  async #pod(id: string): Promise<Pod | undefined> {
    if (this.#pods !== undefined) return this.#pods.get(id);
    const text = await this.#membersKubectl.run(['get', 'pod', id, '--ignore-not-found', '--output', 'json']);
    return text === '' ? undefined : JSON.parse(text);
  }
}

/** A record separator, because command lines may contain newlines. */
const SEPARATOR = '\u001e';

/**
 * Prints every command line, using only sh and cat. With the argument `shared`, skips other containers' processes by
 * cgroup.
 */
const LIST_COMMANDS = [
  'read -r own < /proc/$$/cgroup',
  'for process in /proc/[0-9]*; do',
  '  [ "$1" != shared ] || { read -r cgroup < $process/cgroup && [ "$cgroup" = "$own" ]; } || continue',
  `  cat $process/cmdline; echo '${SEPARATOR}'`,
  'done 2> /dev/null',
].join('\n');

/** Lists the processes in all containers of a pod, without an injector. */
function listPodProcesses(kubectl: Kubectl, pod: Pod): Promise<ProcessListing[]> {
  return Promise.all(containersOf(pod).map((container) => listingOf(kubectl, pod, container)));
}

async function listingOf(kubectl: Kubectl, pod: Pod, container: PodContainer): Promise<ProcessListing> {
  const { name: podContainer, image, command = [], args = [], ports = [] } = container;
  if (runningIdOf(pod, podContainer) === undefined) return { type: 'observed', podContainer, image, commands: [] };
  const pidMode = pod.spec.shareProcessNamespace === true || pod.spec.hostPID === true ? 'shared' : 'own';
  const exec = ['exec', pod.metadata.name, '--container', podContainer, '--', 'sh', '-c', LIST_COMMANDS, 'sh', pidMode];
  // This fails without the pods/exec permission, or if the image has no shell.
  const output = await kubectl.run(exec).catch(() => '');
  const commands = output.split(SEPARATOR).flatMap((line) => line.replaceAll('\0', ' ').trim() || []);
  if (commands.length > 0) return { type: 'observed', podContainer, image, commands };
  const declared = { command: [...command, ...args].join(' '), ports: ports.map(({ containerPort }) => containerPort) };
  return { type: 'declared', podContainer, image, ...declared };
}
