/** Lists the processes in all containers of a pod, without an injector. */
import type { ProcessListing } from '../attached/platform.ts';
import type { Kubectl } from './kubectl.ts';
import { containersOf, type Pod, type PodContainer, runningIdOf } from './pods.ts';

/** A record separator, because command lines may contain newlines. */
const SEPARATOR = '\u001e';

/** Prints every command line, using only sh and cat. With the argument `shared`, skips other containers' processes by cgroup. */
const LIST_COMMANDS = [
  'read -r own < /proc/$$/cgroup',
  'for process in /proc/[0-9]*; do',
  '  [ "$1" != shared ] || { read -r cgroup < $process/cgroup && [ "$cgroup" = "$own" ]; } || continue',
  `  cat $process/cmdline; echo '${SEPARATOR}'`,
  'done 2> /dev/null',
].join('\n');

export function listPodProcesses(kubectl: Kubectl, pod: Pod): Promise<ProcessListing[]> {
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
