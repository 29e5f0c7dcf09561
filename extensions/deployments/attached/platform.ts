/**
 * Contract for a platform that hosts the user's cluster: Docker or Kubernetes. hearsay uses it to discover members,
 * inject faults and restore them.
 */
import type { Writable } from 'node:stream';
import type { ProcessId, Scope } from '../../../harness/clusters/agents/container-processes.ts';
import type { Injector } from '../../../harness/clusters/agents/injector-client.ts';
import type { DeploymentClocks } from '../../../harness/clusters/common/deployment.ts';
import type { ReadUsage } from '../../../harness/clusters/usage/usage-reader.ts';
import type { RunningProgram } from '../../../nemesis/linux/shell.ts';

/** IPv4 addresses, keyed by network name. */
export type Addresses = { readonly [network: string]: string };

export interface Network {
  /** Identifies the network namespace: equal for containers that share one. */
  readonly key: string;
  readonly isHostNetwork: boolean;
  readonly addresses: Addresses;
  /** The addresses that the platform chose dynamically, which may change on restart. */
  readonly chosen: Addresses;
  /** A routable IPv6 address, if there is one. */
  readonly ipv6?: string | undefined;
}

/** How the platform stops a container in a deployment, and brings it back. */
export interface Lifecycle {
  /** The time from the stop request to SIGKILL. */
  readonly graceMs: number;
  /** How long it must have been ready before a rollout goes on. */
  readonly minReadyMs?: number | undefined;
  /** An estimate of what the platform adds to the duration of a restart, with hooks and probes. */
  readonly overheadMs: number;
  readonly keepsAddress: boolean;
  /** It would be recreated from a changed template. */
  readonly hasPendingUpdate?: boolean | undefined;
  /** Why its hooks, if it has any, cannot be run. */
  readonly whyNoHooks?: string | undefined;
}

/** Hooks that the user's tool runs, and the platform does not. `Platform.start` begins those that follow a start. */
export interface LifecycleHooks {
  /** Runs the hooks that precede a graceful stop and its grace period. Rejects if one fails. */
  beforeStop(id: string): Promise<void>;
  /** Waits for the hooks of the container's latest start, and resolves to why one failed. */
  startFailure(id: string): Promise<string | undefined>;
}

/** A Docker container or a pod: processes that start together and share a network namespace. */
export interface Container {
  /** Stable when the platform replaces the container, even though its addresses may change. */
  readonly id: string;
  /** The name shown by the platform's CLI. */
  readonly name: string;
  /** `running`, or the platform's own name for any other state. */
  readonly state: string;
  /** The container is down, and the platform will not restart it automatically. */
  readonly needsStart?: boolean | undefined;
  /** Command suggested to the user for getting the container running. */
  readonly startCommand: string;
  /** The image name as the user specified it. */
  readonly image?: string | undefined;
  /** The container's service and its replica number. Undefined if the user named the container directly. */
  readonly service?: string | undefined;
  readonly number?: string | undefined;
  /** The names by which the user's tools know it. */
  readonly aliases?: readonly string[] | undefined;
  readonly network: Network;
  /** Whether its readiness probes or its health check pass. Undefined if the platform does not check that. */
  readonly isReady?: boolean | undefined;
  /** Set in the results of `Platform.list`. */
  readonly lifecycle?: Lifecycle | undefined;
}

/** The processes of a Docker container, or of one container in a pod. */
export type ProcessListing = { readonly podContainer?: string | undefined; readonly image?: string | undefined } & (
  | { readonly type: 'observed'; readonly commands: readonly string[] }
  /** Its processes cannot be listed, so this is its declared command, which may be a script or only arguments. */
  | { readonly type: 'declared'; readonly command: string; readonly ports: readonly number[] }
);

/** A writable file system of a container, possibly its root. */
export interface Mount {
  readonly path: string;
  /** Description for messages, such as `an emptyDir`. */
  readonly kind: string;
  /** The most disruptive event that the files are guaranteed to survive: a container restart, or also a replacement. */
  readonly survives: 'nothing' | 'restart' | 'replacement';
  /** The files also survive a replacement if the new container is scheduled on the same host. */
  readonly isOnHost?: boolean;
}

/** What is needed to restart a member's container. */
export interface MemberContainer {
  readonly id: string;
  /** The addresses that the platform chose dynamically, which the container should get back. */
  readonly chosen: Addresses;
}

/** Identifies a member's server among the processes of its container. */
export interface Server {
  /** Container id. */
  readonly id: string;
  /** Name of the server's container within its pod. */
  readonly podContainer?: string | undefined;
  /** Other members run in the same container. */
  readonly sharesContainer?: true | undefined;
  /** Matches the server's command line, also after a restart. */
  isServer(command: string): boolean;
}

export interface ProcessHandle {
  /** Resolves to the exit reason. Stays pending if the exit can no longer be observed. */
  readonly exited: Promise<string>;
  /** For SIGKILL, resolves once the process has exited. */
  signal(signal: NodeJS.Signals): Promise<void>;
  isStopped(): Promise<boolean>;
  /** Undefined without an injector. */
  readonly readUsage?: ReadUsage;
  /** Stops watching the process and leaves it running. */
  release(): Promise<void>;
}

export interface ServerControl {
  /** Resolves to whether the server has a process that is not stopped. */
  isRunning(server: Server): Promise<boolean>;
  /** Starts watching the server's process. Rejects if there is none. */
  acquire(server: Server): Promise<ProcessHandle>;
}

/** The program that polls members and acts as their client (driver.ts), running where it can reach all of them. */
export interface Driver {
  readonly program: RunningProgram;
  readonly addresses: readonly string[];
  /** Undefined if the driver uses this machine's clocks. */
  readonly clocks?: DeploymentClocks;
  /** Local endpoint that forwards to each member, by name. Undefined if the driver connects to members directly. */
  readonly forwardedPorts?: ReadonlyMap<string, { readonly address: string; readonly port: number }>;
  end(): Promise<void>;
}

/** Names of the networks that a driver joins, or the key of a network namespace that it shares. */
export type DriverNetworks = readonly [string, ...string[]];

/**
 * Lists the containers that a run may inject faults into. Stored on the platform before the first fault and removed
 * after a verified restoration, so that another process can restore the cluster and no other run uses the same members.
 */
export interface RunRecord {
  readonly members: readonly MemberContainer[];
  /** Ids of non-member containers that get packet rules (`--partition-clients`). */
  readonly clients?: readonly string[] | undefined;
  /** Processes in these containers that were already stopped before the run. */
  readonly alreadyStopped?: readonly ProcessId[] | undefined;
  /**
   * The longest grace period of the run's graceful stops, if the platform does not restart the containers after them.
   */
  readonly graceMs?: number | undefined;
}

export interface ContainerLocation {
  /** Names the host in messages and keys its injector, such as `node a`. */
  readonly host: string;
  readonly scope: Scope;
  readonly hasOwnNetwork: boolean;
}

export interface Platform {
  readonly hooks?: LifecycleHooks;
  /** Lists the containers that match the value of `--attach`. Rejects with a UserError if there are none. */
  list(attachSpec: string): Promise<readonly Container[]>;
  /** Returns undefined if the container does not exist. */
  inspect(id: string): Promise<Container | undefined>;
  /** Lists the container's processes without needing privileges. */
  processes(id: string): Promise<readonly ProcessListing[]>;
  mountsOf(server: Server): Promise<readonly Mount[]>;
  /** Returns why the container would not come back after a kill, or undefined if it would. */
  whyNotRestartable(id: string): Promise<string | undefined>;
  /** Returns why the container may be down even though the platform reports it as running, or undefined. */
  whyUnverified?(id: string): Promise<string | undefined>;
  /**
   * Stops containers gracefully; the platform kills them after the grace period. If it has `replace`, it recreates
   * them. Otherwise they stay down, and this resolves only once they are.
   */
  stop(ids: readonly string[], graceSeconds: number): Promise<void>;
  /**
   * Deletes containers immediately, so that the platform recreates them under the same names. Undefined if unsupported.
   */
  replace?(ids: readonly string[]): Promise<void>;
  /** Returns why the platform would not recreate this container, or undefined if it would. */
  whyNotReplaceable?(id: string): Promise<string | undefined>;
  /**
   * Kills the container so that it stays down. If undefined, the injector kills its processes and the platform restarts
   * it.
   */
  kill?(id: string): Promise<void>;
  /**
   * Resolves to the container's exit reason; never rejects. Undefined if the platform reports exits too late to be
   * useful.
   */
  awaitExit?(id: string, signal: AbortSignal): Promise<string>;
  /**
   * Starts a container that `needsStart`, at its previous addresses if possible. Undefined if containers never need
   * that.
   */
  start?(member: MemberContainer): Promise<void>;
  /** Streams the new output of the server's container to `log`. Never rejects, since some logs are unreadable. */
  followLogs(server: Server, log: Writable, until: AbortSignal): Promise<void>;
  /** Returns undefined if the container does not exist or has no host yet. */
  locate(id: string): Promise<ContainerLocation | undefined>;
  startInjector(host: ContainerLocation['host']): Promise<Injector>;
  /**
   * `system` is the value of `--system`. `anyway` (`--allow-unconverged`) starts even if the members' views disagree.
   * `members` are names.
   */
  startDriver(system: string, networks: DriverNetworks, anyway: boolean, members: readonly string[]): Promise<Driver>;
  storeRecord(record: RunRecord): Promise<void>;
  /** Returns the records of all runs on this platform, keyed by run id. */
  records(): Promise<ReadonlyMap<string, RunRecord>>;
  /** Formats a platform error as one line. */
  reasonOf(error: unknown): string;
}

/** A connection to a platform, prepared for one run. */
export interface PlatformSession {
  readonly platform: Platform;
  /** The backend's name, as in `--cluster`. */
  readonly cluster: string;
  /** Set if the run has no injector. Members can then only be replaced, and traffic is not measured. */
  readonly unprivileged?: ServerControl;
  /** Returns the arguments of the `hearsay` command that restores the cluster after a run. */
  cleanCommand(run: string): readonly string[];
  /** Translates a platform error that prevents the run from starting into the error to show the user. */
  toStartupError?(error: unknown): unknown;
  /** Removes the run's own objects, keeping its record unless the cluster is restored. Rejects if a removal fails. */
  close(isRestored: boolean): Promise<void>;
}
