/**
 * The `kubernetes` backend for a real system that hearsay starts, with one pod per member. Faults are injected and
 * members are polled the same way as with `--attach`.
 */

import {
  enterNetwork,
  type InjectionTarget,
  probeHost,
  QUEUE_COMMAND,
} from '../../../harness/clusters/agents/injector-client.ts';
import type { Backend, OpenBackend, SystemPackage } from '../../../harness/clusters/common/backend.ts';
import { CongestionControl } from '../../../harness/clusters/common/congestion-control.ts';
import { KernelFaults } from '../../../harness/clusters/common/kernel-faults.ts';
import { MulticastCounter } from '../../../harness/clusters/common/multicast-counter.ts';
import { SystemTrafficMeter } from '../../../harness/clusters/common/traffic-meter.ts';
import { checkNoLocalFiles } from '../../../harness/clusters/docker/image/system-image.ts';
import { InvariantError, UserError } from '../../../harness/model/errors.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import { sampleMember } from '../../../harness/model/systems/sample-member.ts';
import { kernelNetworkOf } from '../../../nemesis/linux/network.ts';
import { checkNetwork, unsupportedFaults, unsupportedFaultsError } from '../../../nemesis/linux/unsupported.ts';
import { isGraceful } from '../../../nemesis/registry.ts';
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
    let traffic: SystemTrafficMeter | undefined;
    let faults: KernelFaults | undefined;
    const congestion = new CongestionControl(plan.network.congestionControl);
    const multicast = new MulticastCounter();
    const close = async (): Promise<void> => {
      await multicast.end();
      await traffic?.close();
      await faults?.close();
      await Promise.all([...pods.map((pod) => pod.end()), driver?.end(), injectors.end()]);
      await removeRun(kubectl, run).catch(() => undefined);
    };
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
      const network = kernelNetworkOf(plan, true);
      checkNetwork(plan.faults, capabilities, network);
      const missing = unsupportedFaults(plan.faults, capabilities, network);
      if (missing.length > 0) throw unsupportedFaultsError(missing);
      const addresses = new Map([...slots].map(([name, { address }]) => [name, [address]]));
      const { seed, faults: expected } = plan;
      const kernel = new KernelFaults({
        addresses,
        multicast: {},
        capabilities,
        network,
        seed,
        expected,
        hasSteps: plan.steps !== undefined,
        queueCommand: QUEUE_COMMAND,
      });
      faults = kernel;
      // A pod keeps its network namespace while its member is down, so it is entered only once.
      const enter = async ([name, slot]: readonly [string, PodSlot]) => {
        const { shell } = await enterNetwork(slot);
        await kernel.open(name, { shell, receivers: [name], member: name, sender: { name, devices: [DEVICE] } });
        await congestion.set(shell);
        await multicast.open(name, shell, [slot.address]);
        return [name, shell] as const;
      };
      const shells = await Promise.all([...slots].map(enter));
      return {
        kind: 'kubernetes',
        faults: kernel,
        reportHosts: async () => ({ congestionControl: congestion.used, droppedMulticast: await multicast.end() }),
        close,
        get clocks() {
          return driver?.clocks;
        },
        addressOf: (member) => ({ host: slotOf(member).address, port: PORT }),
        start: (task, events) => slotOf(task.member).pod.start(task, events, slotOf(task.member), stopSignal),
        async startDriver(systemSpec) {
          const members = [...slots.keys()];
          driver = await startDriverPod(kubectl, { image: hearsayImage, run, systemSpec, mode: 'remote', members });
          traffic = new SystemTrafficMeter(system.name, `{ ${driver.addresses.join(', ')} }`, addresses);
          for (const [name, shell] of shells) traffic.started(name, shell);
          return driver.program;
        },
        countTraffic: async (line, ageNs) => (traffic === undefined ? line : traffic.withCounts(line, ageNs)),
      } satisfies Backend;
    } catch (error) {
      await close();
      throw toStartupError(error);
    }
  };
};
