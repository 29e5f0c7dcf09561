/**
 * Kubernetes platform for developer permissions only: reading and deleting pods, and forwarding ports. hearsay runs
 * nothing in the cluster, so members can only be replaced.
 */

import type { WatchedCluster } from '../../../harness/clusters/common/backend.ts';
import type * as Contract from '../attached/platform.ts';
import type { Kubectl } from './kubectl.ts';
import { KubernetesPlatform } from './kubernetes-platform.ts';
import type { PodWatch } from './pod-watch.ts';
import { runningIdOf } from './pods.ts';
import { type PortForwardOptions, watchPods } from './port-forward.ts';

/** Tracks servers through their container status. Cannot send signals. */
export function podStatusControl(pods: PodWatch): Contract.ServerControl {
  const instanceOf = ({ id, podContainer }: Contract.Server): string | undefined => {
    const pod = pods.get(id);
    return pod && runningIdOf(pod, podContainer);
  };
  return {
    isRunning: async (server) => instanceOf(server) !== undefined,
    async acquire(server) {
      const instance = instanceOf(server);
      if (instance === undefined) throw new Error('its server is not running');
      return {
        exited: pods.until(() => instanceOf(server) !== instance).then(() => 'its process ended'),
        signal: async () => undefined,
        isStopped: async () => false,
        release: async () => undefined,
      };
    },
  };
}

export class UnprivilegedPlatform extends KubernetesPlatform {
  readonly #kubectl: Kubectl;
  readonly #forwardOptions: Omit<PortForwardOptions, 'systemSpec'>;
  #watched: WatchedCluster | undefined;

  constructor(kubectl: Kubectl, run: string, forwardOptions: Omit<PortForwardOptions, 'systemSpec'>) {
    super(kubectl, run, '');
    this.#kubectl = kubectl;
    this.#forwardOptions = forwardOptions;
  }

  override async startDriver(
    systemSpec: string,
    _: Contract.DriverNetworks,
    anyway: boolean,
  ): Promise<Contract.Driver> {
    const mode = anyway ? 'anyway' : 'attached';
    const watched = await watchPods(this.#kubectl, { systemSpec, ...this.#forwardOptions }, mode);
    this.#watched = watched;
    const forwardedPorts = new Map(watched.members.map(({ name, address, port = 0 }) => [name, { address, port }]));
    return { program: watched.driver, addresses: [], forwardedPorts, end: () => watched.end() };
  }

  /** No-op: hearsay creates nothing in the cluster, so there is nowhere to store a record. */
  override async storeRecord(): Promise<void> {}

  override async records(): Promise<ReadonlyMap<string, Contract.RunRecord>> {
    return new Map();
  }

  async end(): Promise<void> {
    await this.#watched?.end();
  }
}
