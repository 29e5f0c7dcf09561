/** Runs a system's driver in its own pod, from which it can reach all members. */
import { AgentClient, agentArguments } from '../../../harness/clusters/agents/agent-client.ts';
import { bundleAdapter } from '../../../harness/clusters/common/bundle-adapter.ts';
import { NODE_PATH, PROGRAM_DIRECTORY } from '../../../harness/clusters/common/image-layout.ts';
import { EngineClocks } from '../../../harness/clusters/docker/hosts/engine-clocks.ts';
import type { Driver } from '../attached/platform.ts';
import { type Kubectl, KubectlError } from './kubectl.ts';
import { type ManagedPodSpec, podAddress, startPod } from './managed-pod.ts';

const ADAPTER_DIRECTORY = '/adapter';

interface DriverPodOptions extends Pick<ManagedPodSpec, 'image' | 'run'> {
  /** The value of `--system`. */
  readonly systemSpec: string;
  /**
   * `remote`: a cluster that hearsay starts. `attached`: an existing one. `anyway`: an existing one whose views may
   * disagree at the start.
   */
  readonly mode: 'remote' | 'attached' | 'anyway';
  /** Member names. */
  readonly members: readonly string[];
}

/** `kubectl` must be bound to hearsay's namespace. */
export async function startDriverPod(kubectl: Kubectl, options: DriverPodOptions): Promise<Driver> {
  const { image, run, systemSpec, mode, members } = options;
  // `linger` lets the pod outlive the controller until the driver has removed its keys and rejoined replaced members.
  const command = [NODE_PATH, ...agentArguments('sidecar', 'linger')];
  const spec = { image, run, role: 'driver', command, workingDirectory: ADAPTER_DIRECTORY };
  const { name, program: pod } = await startPod(kubectl, spec);
  const agent = new AgentClient(pod, { sendsHeartbeat: false });
  const shell = kubectl.shellIn(name);
  const isCustom = systemSpec.includes('/');
  const adapter = `${ADAPTER_DIRECTORY}/adapter.mjs`;
  if (isCustom) await shell.run(['sh', '-c', `cat > ${adapter}`], await bundleAdapter(systemSpec));
  const address = await podAddress(kubectl, name);
  const program = shell.start([NODE_PATH, `${PROGRAM_DIRECTORY}/driver.js`, isCustom ? adapter : systemSpec, mode]);
  const compare = () => agent.compareClocks().catch((error: Error) => Promise.reject(new KubectlError(error.message)));
  // The driver timestamps all member events, so its clock offset applies to every member.
  const clocks = await EngineClocks.start([{ host: name, members, compare }]);
  return { program, clocks, addresses: [address], end: () => agent.end() };
}
