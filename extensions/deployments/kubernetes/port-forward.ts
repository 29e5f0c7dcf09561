/**
 * Polls members from this machine through one `kubectl port-forward` per pod. hearsay runs nothing inside the cluster.
 */

import type { WatchedCluster } from '../../../harness/clusters/common/backend.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { localShell } from '../../../nemesis/linux/shell.ts';
import { UnavailableError } from '../../../util/errors.ts';
import { type AttachedMember, LOOPBACK } from '../attached/find-members.ts';
import { firstErrorLine, type Kubectl } from './kubectl.ts';
import { ipv4Of, type Pod } from './pods.ts';
import { ReconnectingCall } from './reconnecting-call.ts';

const READY_TIMEOUT_MS = 20_000;

/** The value of `--system`, and the members to forward ports to. */
export interface PortForwardOptions {
  readonly systemSpec: string;
  readonly members: readonly AttachedMember[];
  /** Default client port, for members whose command line names none. */
  readonly port: number | undefined;
}

/**
 * Forwards a port to each member and starts a local driver. In mode `anyway`, the members' views may disagree at the
 * start.
 */
export async function watchPods(
  kubectl: Kubectl,
  { systemSpec, members, port }: PortForwardOptions,
  mode: 'attached' | 'anyway' = 'attached',
): Promise<WatchedCluster> {
  const addresses = new Map(members.map(({ id, network }) => [id, Object.values(network.addresses)[0]]));
  /** Reports a changed pod address. Called after each reconnect, which may reach a replacement pod. */
  const checkReplaced = async ({ id, name }: AttachedMember): Promise<void> => {
    const podIP = ipv4Of(await kubectl.get<Pod>('pod', id));
    if (podIP === undefined || podIP === addresses.get(id)) return;
    addresses.set(id, podIP);
    watched.onReplaced?.(name, podIP);
  };
  const opening = members.map((member) =>
    forwardPort(kubectl, member.id, member.port ?? port ?? 0, () => void checkReplaced(member).catch(() => undefined)),
  );
  const forwards = await Promise.all(opening).catch(async (error: unknown) => {
    for (const forward of await Promise.allSettled(opening))
      if (forward.status === 'fulfilled') forward.value.tunnel.close();
    throw error;
  });
  const driver = localShell().start([process.execPath, programPath('driver.js'), systemSpec, mode]);
  const watched: WatchedCluster = {
    driver,
    members: members.map(({ name, network, port: memberPort }, index) => {
      const podAddresses = Object.values(network.addresses);
      const peerAddress = { address: podAddresses[0] ?? '', port: memberPort };
      const localPort = forwards[index]?.port ?? 0;
      return { name, address: LOOPBACK, port: localPort, addresses: [LOOPBACK, ...podAddresses], among: peerAddress };
    }),
    async end() {
      for (const { tunnel } of forwards) tunnel.close();
      await driver.stop();
    },
  };
  return watched;
}

interface PortForward {
  readonly port: number;
  readonly tunnel: ReconnectingCall;
}

/** Forwards a local port to the pod, and reconnects if the pod is replaced, calling `onReconnect`. */
function forwardPort(kubectl: Kubectl, pod: string, podPort: number, onReconnect: () => void): Promise<PortForward> {
  return new Promise((resolve, reject) => {
    // Reconnects reuse the first local port, because callers already have it.
    let port = 0;
    const fail = (reason: string): void => {
      clearTimeout(timer);
      tunnel.close();
      const message = `kubectl port-forward to this pod failed${reason === '' ? '' : `: ${reason}`}`;
      const hint = 'see docs/extensions/deployments.md for the required permissions';
      reject(new UnavailableError(message, `${pod}:${podPort}`, hint));
    };
    const timer = setTimeout(fail, READY_TIMEOUT_MS, '');
    const tunnel = new ReconnectingCall({
      kubectl,
      args: () => ['port-forward', `pod/${pod}`, `${port || ''}:${podPort}`],
      onLine(line) {
        const [, localPort] = /^Forwarding from 127\.0\.0\.1:(\d+)/.exec(line) ?? [];
        if (localPort === undefined) return;
        if (port > 0) onReconnect();
        port = Number(localPort);
        clearTimeout(timer);
        resolve({ port, tunnel });
      },
      // A permission error is permanent, so do not retry.
      onEnd: (reason) => /\bforbidden\b/i.test(reason) && fail(firstErrorLine(reason)),
    });
  });
}
