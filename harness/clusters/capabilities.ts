/** What each backend can do to each kind of subject. A backend does not run a kind that it has no entry for. */
import { CAPABILITIES, type Capability, type Support } from '../../nemesis/contract/capabilities.ts';

/**
 * What members run: protocols, a Maelstrom program, or a real system that is installed (`system`), in an image, or
 * already running.
 */
export type SubjectKind = 'protocols' | 'program' | 'system' | 'image' | 'attached';

interface BackendCapabilities extends Partial<Record<SubjectKind, readonly Capability[]>> {
  /** Missing capabilities that are a limit of the cluster (exit code 69). */
  readonly unavailable?: readonly Capability[];
}

const BASIC = ['packets', 'transport', 'kill', 'pause', 'operator'] as const;
/** Possible wherever hearsay starts and configures the members. */
const MANAGED = [...BASIC, 'leave', 'add', 'remove', 'upgrade', 'preload', 'network', 'steps', 'logs'] as const;
const SEEDS = ['seeds', 'seed-lookups'] as const;
const ADDRESSES = ['new-address', 'reused-address', 'foreign-member'] as const;
/** What hearsay's member program can inject into itself. */
const IN_PROCESS = ['wall-clock', 'timers', 'blocked-io', 'disk', 'byzantine', 'link-jitter', ...SEEDS] as const;

const PROCESSES = [...MANAGED, ...IN_PROCESS, 'cpu', 'new-build'] as const;
const SIMULATED = [...PROCESSES, 'tcp-packets', 'host-failure', ...ADDRESSES] as const;
/** What the kernel can deny to any process. */
const RESOURCES = ['cpu', 'blocked-io', 'disk'] as const;
/** What needs a real system's own network on this machine. */
const OWN_NETWORK = ['copies', 'ports', 'tcp-connections', 'congestion-control', 'dependencies'] as const;
const SYSTEM_IN_DOCKER = [
  ...MANAGED,
  ...RESOURCES,
  ...OWN_NETWORK,
  'host-failure',
  'wall-clock',
  'new-build',
  'new-address',
  'tcp-packets',
] as const;
const SYSTEM = [...MANAGED, 'tcp-packets', 'host-failure', 'wall-clock', 'new-build', ...ADDRESSES, ...SEEDS] as const;
/** What the simulator adds for Go services. */
const GO_MACHINE = ['preemption', 'system-calls'] as const;

const without = (all: readonly Capability[], ...missing: readonly Capability[]): Capability[] =>
  all.filter((one) => !missing.includes(one));

const BACKENDS = {
  docker: {
    protocols: [...MANAGED, ...IN_PROCESS, 'cpu', 'tcp-packets', 'host-failure', 'congestion-control'],
    system: SYSTEM_IN_DOCKER,
    image: SYSTEM_IN_DOCKER,
    attached: [...BASIC, 'tcp-packets', 'ports', 'steps'],
  },
  netns: {
    protocols: [...PROCESSES, 'tcp-packets', 'host-failure', 'congestion-control'],
    system: [...SYSTEM, ...RESOURCES, ...OWN_NETWORK],
  },
  local: {
    protocols: PROCESSES,
    program: ['packets', 'kill', 'pause', 'remove', 'blocked-io', 'byzantine', 'preload', 'network', 'link-jitter'],
  },
  sim: {
    protocols: without([...SIMULATED, ...GO_MACHINE], 'logs'),
    program: without(SIMULATED, 'logs', 'steps'),
    system: without([...SYSTEM, ...GO_MACHINE, 'disk'], 'logs'),
  },
  kubernetes: {
    protocols: [...MANAGED, ...IN_PROCESS],
    image: [...MANAGED, 'tcp-packets', 'ports', 'host-failure', 'congestion-control'],
    attached: [...BASIC, 'tcp-packets', 'ports', 'new-address'],
    unavailable: ['cpu', 'wall-clock', 'new-address'],
  },
} satisfies Record<string, BackendCapabilities>;

type BackendName = keyof typeof BACKENDS;

const backends: Readonly<Record<BackendName, BackendCapabilities>> = BACKENDS;

const KIND_NAMES = { protocols: 'protocols', program: 'a program', system: 'a real system', image: 'a real system' };

export const runsKind = (backend: BackendName, kind: SubjectKind): boolean => backends[backend][kind] !== undefined;

/** Whether any backend has this capability for this kind of subject. */
export const isOffered = (kind: SubjectKind, need: Capability): boolean =>
  Object.values(backends).some((backend) => backend[kind]?.includes(need));

export function backendSupport(name: BackendName, kind: SubjectKind): Support {
  const backend = backends[name];
  return (need) => {
    if (backend[kind]?.includes(need)) return undefined;
    const what = CAPABILITIES[need];
    if (kind === 'attached')
      return { reason: `--attach does not support ${what}${isOffered(kind, need) ? ` on ${name}` : ''}` };
    const subject = KIND_NAMES[kind];
    if (!isOffered(kind === 'image' ? 'system' : kind, need))
      return { reason: `no backend supports ${what} for ${subject}` };
    const isUnavailable = backend.unavailable?.includes(need);
    return { reason: `--cluster ${name} does not support ${what} for ${subject}`, isUnavailable };
  };
}
