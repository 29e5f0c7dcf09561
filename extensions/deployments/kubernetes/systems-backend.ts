/**
 * The `kubernetes` backend for a real system that hearsay starts, with one pod per member. Faults are injected and
 * members are polled the same way as with `--attach`.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import { sampleMember } from '../../../domain/model/systems/sample-member.ts';
import {
  enterNetwork,
  type InjectionTarget,
  probeHost,
  QUEUE_COMMAND,
} from '../../../harness/clusters/agents/injector-client.ts';
import type { Backend, OpenBackend, SystemPackage } from '../../../harness/clusters/common/backend.ts';
import { checkKernel, MemberNetworks } from '../../../harness/clusters/common/member-networks.ts';
import { checkNoLocalFiles } from '../../../harness/clusters/docker/image/system-image.ts';
import { isGraceful } from '../../../nemesis/registry.ts';
import { InvariantError, UserError } from '../../../util/errors.ts';
import { InjectorPool } from '../attached/injector-pool.ts';
import type { Driver } from '../attached/platform.ts';
import { startDriverPod } from './driver-pod.ts';
import { type Kubectl, KubectlError, toStartupError } from './kubectl.ts';
import { KubernetesPlatform } from './kubernetes-platform.ts';
import { cleanupArgs, podAddress, removeOrphans, removeRun } from './managed-pod.ts';
import { findStopSignal } from './stop-signal.ts';
import { SystemPod } from './system-pod.ts';

/** A pod's only network device. */
const DEVICE = 'eth0';
/** Unused: the driver knows the system's port. */
const PORT = 0;

export interface PodImages {
  /** The image of the system under test. */
  readonly image: string;
  readonly hearsayImage: string;
}

interface PodSlot extends InjectionTarget {
  readonly address: string;
  readonly pod: SystemPod;
}

/** A comparison of logs would pass without their lines. */
function checkNoLogFiles(system: SystemPackage, plan: Plan): void {
  const [file] = system.command(sampleMember(plan, system.name)).logFiles ?? [];
  if (file === undefined) return;
  const hint = 'log to stdout and remove logFiles, or use --cluster docker';
  throw new UserError("the adapter's logFiles cannot be read on Kubernetes", file, hint);
}

/** `kubectl` must be bound to hearsay's namespace. */
export const kubernetesSystemBackend = (kubectl: Kubectl, { image, hearsayImage }: PodImages): OpenBackend => {
  return async ({ plan, cluster, guard }, system) => {
    if (system === undefined) throw new InvariantError('this backend runs only real systems');
    checkNoLocalFiles(system, plan, image);
    checkNoLogFiles(system, plan);
    const run = cluster.toString(16).padStart(8, '0');
    guard.runOnCrash(cleanupArgs(kubectl, run));
    const injectors = new InjectorPool(new KubernetesPlatform(kubectl, run, hearsayImage));
    const pods: SystemPod[] = [];
    let driver: Driver | undefined;
    await using resources = new AsyncDisposableStack();
    resources.defer(async () => void (await removeRun(kubectl, run).catch(() => undefined)));
    resources.defer(async () => {
      await Promise.all([...pods.map((pod) => pod.end()), driver?.end(), injectors.end()]);
    });
    try {
      await removeOrphans(kubectl);
      const stopSignal = plan.faults.some(isGraceful) ? await findStopSignal(kubectl, image, run) : undefined;
      const start = async (): Promise<PodSlot> => {
        const pod = await SystemPod.start(kubectl, system, { image, run });
        pods.push(pod);
        const target = await injectors.target(pod.name);
        if (target === undefined) throw new KubectlError(`pod ${pod.name} no longer exists`);
        return { ...target, pod, address: await podAddress(kubectl, pod.name) };
      };
      const starting = plan.members.map(start);
      // Wait for every pod before throwing: cleanup would miss pods that are still being created.
      await Promise.allSettled(starting);
      const started = await Promise.all(starting);
      const slots = new Map(plan.members.map(({ name }, index) => [name, started[index] as PodSlot]));
      const slotOf = (member: string): PodSlot => slots.get(member) as PodSlot;
      const capabilities = { ...(await probeHost((started[0] as PodSlot).injector)), ownsDevices: true };
      const kernelPlan = { plan, members: 'system', capabilities } as const;
      checkKernel(kernelPlan);
      const addresses = new Map([...slots].map(([name, { address }]) => [name, [address]]));
      const networks = new MemberNetworks({ ...kernelPlan, addresses, multicast: {}, queueCommand: QUEUE_COMMAND });
      resources.use(networks);
      // A pod keeps its network namespace while its member is down, so it is entered only once.
      const enter = async ([name, slot]: readonly [string, PodSlot]): Promise<void> => {
        const { shell } = await enterNetwork(slot);
        await networks.open(name, { shell, devices: [DEVICE], ownAddresses: [slot.address] });
      };
      await Promise.all([...slots].map(enter));
      const opened = resources.move();
      return {
        kind: 'kubernetes',
        faults: networks.faults,
        reportHosts: () => networks.report(),
        close: () => opened.disposeAsync(),
        get clocks() {
          return driver?.clocks;
        },
        addressOf: (member) => ({ host: slotOf(member).address, port: PORT }),
        start: (task, events) => slotOf(task.member).pod.start(task, events, slotOf(task.member), stopSignal),
        async startDriver(systemSpec) {
          const members = [...slots.keys()];
          driver = await startDriverPod(kubectl, { image: hearsayImage, run, systemSpec, mode: 'remote', members });
          networks.startCounting(system.name, driver.addresses);
          return driver.program;
        },
        countTraffic: (line, ageNs) => networks.countTraffic(line, ageNs),
      } satisfies Backend;
    } catch (error) {
      throw toStartupError(error);
    }
  };
};
