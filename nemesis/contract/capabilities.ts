/**
 * What faults and plans need, and what backends and subjects offer. Refusals, and the faults that searches sample,
 * follow from these.
 */

/** Each capability with its name in messages. */
export const CAPABILITIES = {
  packets: 'network faults',
  transport: 'faults of TCP or UDP alone',
  'tcp-packets': 'faults of TCP alone other than partitions',
  ports: 'faults of single ports',
  'tcp-connections': 'faults of single TCP connections',
  kill: 'stopping members',
  'host-failure': 'host failures',
  pause: 'pausing members',
  leave: 'graceful leaves',
  add: 'adding members',
  remove: 'removing members',
  operator: 'operator steps',
  dependencies: 'faults of dependencies',
  'wall-clock': 'wall clock faults',
  timers: 'timer drift',
  'blocked-io': 'blocked network I/O',
  cpu: 'CPU limits',
  disk: 'full disks',
  'system-calls': 'failing system calls',
  preemption: 'preemption of goroutines',
  byzantine: 'Byzantine members',
  copies: 'twins, clones and stale restarts',
  seeds: 'wrong seeds',
  'seed-lookups': 'slow or failing lookups of seeds',
  'new-address': 'new addresses',
  'reused-address': 'reused addresses',
  'foreign-member': 'members of another cluster',
  upgrade: 'upgrades',
  'new-build': 'an upgrade to another image, binary or module',
  network: 'regions, round trips or uplinks',
  'congestion-control': 'a choice of TCP congestion control',
  'link-jitter': 'jitter on the links of a plan',
  steps: 'steps',
  logs: 'waits for a log line',
  preload: 'preloaded keys',
} as const;

export type Capability = keyof typeof CAPABILITIES;

/** Why a capability is missing. */
export interface Unsupported {
  readonly reason: string;
  /** The cause is this machine or cluster, not the command (exit code 69). */
  readonly isUnavailable?: boolean | undefined;
}

/** Returns undefined if the capability is there. */
export type Support = (need: Capability) => Unsupported | undefined;
