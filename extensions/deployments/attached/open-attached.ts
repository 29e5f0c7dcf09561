/** Attaches to a running cluster, after checking that the run can restore it afterwards. */

import type { Plan } from '../../../domain/model/plan.ts';
import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { AgentError } from '../../../harness/clusters/agents/agent-client.ts';
import type { ProcessId } from '../../../harness/clusters/agents/container-processes.ts';
import { probeHost } from '../../../harness/clusters/agents/injector-client.ts';
import type { Backend, BackendContext, OpenBackend } from '../../../harness/clusters/common/backend.ts';
import { checkKernel } from '../../../harness/clusters/common/member-networks.ts';
import type { GuardianClient } from '../../../harness/host/guardian-client.ts';
import type { KernelCapabilities } from '../../../nemesis/linux/capabilities.ts';
import { isPacketFault } from '../../../nemesis/linux/unsupported.ts';
import { longestGraceMs } from '../../../nemesis/registry.ts';
import { UnavailableError, UserError } from '../../../util/errors.ts';
import { AttachedBackend } from './attached-backend.ts';
import { detectBypass } from './bypass-detector.ts';
import { checkNoOtherRun, checkPacketFaults } from './check-run.ts';
import type { AttachedMember } from './find-members.ts';
import { InjectorPool } from './injector-pool.ts';
import { type ClientContainer, resolveEndpoints } from './member-endpoints.ts';
import type { Platform, PlatformSession } from './platform.ts';
import { Restoration, type RestorationSetup } from './restoration.ts';
import { injectorControl } from './server-control.ts';

/** Connects to the members' platform. Changes nothing there except for removing leftovers of dead runs. */
export type ConnectPlatform = (
  run: string,
  guard: GuardianClient,
  plan: Plan,
  members: readonly AttachedMember[],
) => Promise<PlatformSession>;

/** Safety checks that the user has overridden. */
export interface SafetyOverrides {
  /** `--allow-unconverged`: start the run even if the members' views disagree. */
  readonly anyway?: boolean | undefined;
  readonly allowDataLoss?: boolean | undefined;
  /** Asserts that dual-stack members do not talk to each other over IPv6. */
  readonly ipv4Only?: boolean | undefined;
}

export interface AttachedOptions extends Omit<SafetyOverrides, 'allowDataLoss'> {
  readonly system: SystemWith<'core'>;
  /** The value of `--system`. */
  readonly systemSpec: string;
  readonly members: readonly AttachedMember[];
  readonly connect: ConnectPlatform;
  /** Rejects if the cluster might not recover from the plan's faults. */
  checkFaults(plan: Plan): Promise<void>;
  /** Non-member containers that are partitioned together with a member. */
  readonly partitionedClients?: readonly ClientContainer[] | undefined;
  /** Returns the `hearsay` arguments that rejoin replaced members. The guardian runs them if this process dies. */
  readonly rejoinArgs?: ((plan: Plan) => readonly string[]) | undefined;
  /** Receives the result of bypass-detector.ts, for `checkFaults`. */
  onBypass(description: string | undefined): void;
  /** Receives each run's Restoration before any fault is injected. */
  onConnect(restoration: Restoration): void;
}

const NO_PACKET_FAULTS: KernelCapabilities = { features: new Set(), reasons: new Map() };

export const attachedBackend =
  (options: AttachedOptions): OpenBackend =>
  async (context) => {
    const { members } = options;
    const { plan, guard, cluster } = context;
    await options.checkFaults(plan);
    const run = cluster.toString(16).padStart(8, '0');
    const session = await options.connect(run, guard, plan, members);
    const pool = new InjectorPool(session.platform);
    const injectors = session.unprivileged === undefined ? pool : undefined;
    const control = session.unprivileged ?? injectorControl(session.platform, pool);
    const setup = { run, session, injectors, control, guard };
    const restoration = new Restoration(setup);
    options.onConnect(restoration);
    try {
      return await open(options, context, setup, restoration);
    } catch (error) {
      await restoration.finish();
      if (!(error instanceof AgentError)) throw session.toStartupError?.(error) ?? error;
      const hint = 'check that it is allowed to run there, and retry';
      throw new UnavailableError("hearsay's injector failed", error.message, hint);
    }
  };

async function open(
  { system, systemSpec, members, anyway, ipv4Only, partitionedClients = [], rejoinArgs, ...options }: AttachedOptions,
  { plan, proxySocket }: BackendContext,
  setup: RestorationSetup,
  restoration: Restoration,
): Promise<Backend> {
  const { run, session, injectors, guard } = setup;
  const { platform } = session;
  await checkNoOtherRun(session, run, members);
  const running = await Promise.all(members.map((member) => refreshMember(platform, member)));
  const clients = partitionedClients.map(async (client) => ({ ...client, ...(await platform.inspect(client.id)) }));
  const { networks, endpoints, others } = resolveEndpoints(running, await Promise.all(clients));
  checkPacketFaults(plan, endpoints, ipv4Only === true);
  const alreadyStopped = injectors === undefined ? [] : await checkProcesses(injectors, system, members, others);
  const target = await injectors?.targetOf(members[0]?.id ?? '');
  // Assumes that all hosts run the same kernel.
  const capabilities = target === undefined ? NO_PACKET_FAULTS : await probeHost(target.injector);
  checkKernel({ plan, members: 'attached', capabilities });
  const record = {
    members: endpoints.map(({ id, chosen }) => ({ id, chosen })),
    clients: others.map(({ id }) => id),
    alreadyStopped,
    graceMs: platform.replace === undefined ? longestGraceMs(plan.faults) : undefined,
  };
  await platform.storeRecord(record);
  // Check again: another run may have started concurrently. Neither has injected a fault yet.
  await checkNoOtherRun(session, run, members);
  restoration.setTargets({ record, members: endpoints, clients: others });
  if (injectors !== undefined) injectors.alreadyStopped = alreadyStopped;
  const names = endpoints.map(({ name }) => name);
  const driver = await platform.startDriver(systemSpec, networks, anyway === true, names);
  const onReplace = rejoinArgs && (() => guard.runOnCrash(rejoinArgs(plan)));
  const backend = new AttachedBackend({
    ...setup,
    restoration,
    capabilities,
    plan,
    endpoints,
    others,
    system,
    driver,
    onReplace,
  });
  await backend.prepareNetworks();
  if (!plan.faults.some(isPacketFault)) return backend;
  const memberAddresses = endpoints.flatMap(({ addresses }) => addresses);
  const detector = detectBypass(backend.shells, memberAddresses, driver.addresses);
  const checkBypass = async (): Promise<void> => {
    options.onBypass(await detector.find());
    // Only a step-by-step run has a proxy socket. It may never inject a packet fault, and checks each step.
    if (proxySocket === undefined) await options.checkFaults(plan);
  };
  // Check before the views are compared, which may list a proxy's address, and again after any warm-up has made quiet
  // members talk.
  await checkBypass().catch((error: unknown) => backend.close().then(() => Promise.reject(error)));
  return Object.assign(backend, { beforeRun: () => checkBypass().finally(detector.stop) });
}

/** Returns the member with its current addresses, since an earlier run may have restarted it. Throws if it is down. */
async function refreshMember(platform: Platform, member: AttachedMember): Promise<AttachedMember> {
  const container = await platform.inspect(member.id);
  if (container?.state === 'running')
    return { ...member, network: container.network, isReady: member.isReady || container.isReady };
  const hint = container === undefined ? 'it was removed: restart the cluster' : `run ${container.startCommand}`;
  throw new UserError('a member is not running', member.name, hint);
}

/**
 * Throws a UserError unless the injector sees every member's server running. Returns other processes that are already
 * stopped.
 */
async function checkProcesses(
  injectors: InjectorPool,
  system: SystemWith<'core'>,
  members: readonly AttachedMember[],
  clients: readonly { readonly id: string }[],
): Promise<ProcessId[]> {
  const listings = await Promise.all([...members, ...clients].map(({ id }) => injectors.processes(id)));
  for (const [index, member] of members.entries()) {
    const server = listings[index]?.find(({ command }) => member.isServer(command));
    if (server === undefined) {
      const hint = 'wait until it has started; faults cannot be injected into sandboxes such as gVisor or Kata';
      throw new UserError(`the injector found no ${system.name} process in this member`, member.name, hint);
    }
    if (server.state === 'stopped')
      throw new UserError('a member is paused', member.name, `resume it: kill -CONT ${server.pid} on its host`);
  }
  return listings
    .flat()
    .filter(({ state }) => state === 'stopped')
    .map(({ pid, startTime }) => ({ pid, startTime }));
}
