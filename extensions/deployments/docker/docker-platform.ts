/** The Docker implementation of `Platform`, for attaching to the user's containers. */

import { randomUUID } from 'node:crypto';
import type { Writable } from 'node:stream';
import type Docker from 'dockerode';
import { isOtherClock } from '../../../harness/clusters/agents/clock-comparison.ts';
import type { Injector } from '../../../harness/clusters/agents/injector-client.ts';
import { startDriver } from '../../../harness/clusters/docker/driver-container.ts';
import { signalContainer } from '../../../harness/clusters/docker/engine/container-process.ts';
import { reasonOf, statusOf, throwStartFailure } from '../../../harness/clusters/docker/engine/engine.ts';
import { labelsOf, RUN_LABEL } from '../../../harness/clusters/docker/engine/labels.ts';
import { startHelper, startInjector } from '../../../harness/clusters/docker/engine/sidecar.ts';
import { RECORD_LABEL } from '../../../harness/clusters/docker/extension-points.ts';
import { EngineClocks } from '../../../harness/clusters/docker/hosts/engine-clocks.ts';
import { ensureImage } from '../../../harness/clusters/docker/image/image.ts';
import type * as Contract from '../attached/platform.ts';
import type { Lifecycle } from '../attached/platform.ts';
import { ComposeHooks } from './compose-hooks.ts';
import { restartAtSameAddresses } from './restart-same-address.ts';
import { COMPOSE, qualifyServices, selectContainers } from './select-containers.ts';

export interface StoredRecord extends Contract.RunRecord {
  /** hearsay's image, already present on the engine. */
  readonly image: string;
}

const SIGKILL_EXIT_CODE = 137;

export class DockerPlatform implements Contract.Platform {
  readonly reasonOf = reasonOf;
  readonly hooks: ComposeHooks;
  readonly #engine: Docker;
  readonly #run: string;
  #image: string | undefined;

  /** `image` is used for helper containers. If omitted, it is built when the first one starts. */
  constructor(engine: Docker, run: string, image?: string) {
    this.hooks = new ComposeHooks(engine);
    this.#engine = engine;
    this.#run = run;
    this.#image = image;
  }

  /** Adds the project to a list of services, so that all later calls select the same containers. */
  async qualify(attachSpec: string): Promise<string> {
    return qualifyServices(attachSpec, await this.#listUserContainers());
  }

  async list(attachSpec: string): Promise<readonly Contract.Container[]> {
    const { containers: selected, areServices } = selectContainers(attachSpec, await this.#listUserContainers());
    const containers = await Promise.all(selected.map(({ Id: id }) => this.inspect(id)));
    return containers.flatMap((container) =>
      container === undefined ? [] : areServices ? container : { ...container, service: undefined },
    );
  }

  async inspect(id: string): Promise<Contract.Container | undefined> {
    const container = await this.#find(id);
    if (container === undefined) return undefined;
    const { Id: fullId, Name: path, State: status, Config: config } = container;
    const name = path.replace(/^\//, '');
    const [service, number] = [config.Labels[`${COMPOSE}.service`], config.Labels[`${COMPOSE}.container-number`]];
    const hooks = await this.hooks.of(config.Labels);
    const isHealthy = status.Running && (status.Health?.Status ?? 'healthy') === 'healthy';
    return {
      id: fullId,
      name,
      state: status.Status,
      needsStart: !['running', 'restarting', 'removing'].includes(status.Status),
      network: await this.#networkOf(container),
      startCommand: `docker ${status.Status === 'paused' ? 'unpause' : 'start'} ${name}`,
      isReady: (status.Health ?? hooks.post_start) && isHealthy && this.hooks.hasStarted(fullId),
      lifecycle: { ...lifecycleOf(config), whyNoHooks: hooks.whyUnknown },
      image: config.Image,
      service,
      number,
      aliases: service === undefined ? [name] : [name, service, `${service}-${number ?? 1}`],
    };
  }

  async processes(id: string): ReturnType<Contract.Platform['processes']> {
    const { Processes: rows } = await this.#engine.getContainer(id).top({ ps_args: '-eo pid,args' });
    const commands = (rows ?? []).map(([, ...args]: readonly string[]) => args.join(' ').trim());
    return [{ type: 'observed', commands }];
  }

  async mountsOf({ id }: Contract.Server): Promise<readonly Contract.Mount[]> {
    const { Mounts: mounts = [], HostConfig: host } = (await this.#find(id)) ?? {};
    const inMemory = (path: string): Contract.Mount => ({ path, kind: 'a tmpfs', survives: 'nothing' });
    const mounted = mounts.map(async ({ Type: type, Name: name = '', Destination: path }): Promise<Contract.Mount> => {
      const volume = type === 'volume' ? await this.#engine.getVolume(name).inspect() : undefined;
      if (type === 'tmpfs' || volume?.Options?.type === 'tmpfs') return inMemory(path);
      return { path, kind: 'a volume', survives: 'replacement' };
    });
    return [
      { path: '/', kind: "the container's ephemeral file system", survives: 'restart' },
      ...Object.keys(host?.Tmpfs ?? {}).map(inMemory),
      ...(await Promise.all(mounted)),
    ];
  }

  async whyNotRestartable(id: string): Promise<string | undefined> {
    const { HostConfig: host, Config: config } = (await this.#find(id)) ?? {};
    if (host?.AutoRemove === true || config?.Labels['com.docker.swarm.task.id'] !== undefined) {
      return 'Docker would remove this member when it is killed (--rm, or a Swarm task)';
    }
    const containers = await this.#listUserContainers();
    const dependent = containers.find(({ HostConfig }) => HostConfig.NetworkMode === `container:${id}`);
    return dependent && `${dependent.Names[0]} shares this member's network namespace and would lose its network`;
  }

  /** Kills through the engine, so that a restart policy does not restart the container. */
  kill(id: string): Promise<void> {
    return signalContainer(this.#engine.getContainer(id), 'SIGKILL', false);
  }

  /** As `docker stop`: sends each container's stop signal. The engine completes the stop even if this process dies. */
  async stop(ids: readonly string[], graceSeconds: number): Promise<void> {
    const stops = ids.map((id) => this.#engine.getContainer(id).stop({ t: graceSeconds }));
    for (const stop of await Promise.allSettled(stops)) {
      // 304 means that it was already down.
      if (stop.status === 'rejected' && statusOf(stop.reason) !== 304) throw stop.reason;
    }
  }

  async awaitExit(id: string, abortSignal: AbortSignal): Promise<string> {
    try {
      const { StatusCode: code } = await this.#engine.getContainer(id).wait({ condition: 'not-running', abortSignal });
      if (code !== 0) return code === SIGKILL_EXIT_CODE ? 'SIGKILL' : `exit code ${code}`;
      // Engine 20.10 loses the exit code of a container that it restarts.
      const isRunning = (await this.#find(id))?.State.Running === true;
      return isRunning ? 'it ended, and the engine starts it again' : 'exit code 0';
    } catch (error) {
      return `the engine does not report how it ended: ${reasonOf(error)}`;
    }
  }

  async start(member: Contract.MemberContainer): Promise<void> {
    if ((await this.#find(member.id))?.State.Paused === true) return this.#engine.getContainer(member.id).unpause();
    const startPlaceholder = async (network: string) =>
      startHelper(this.#engine, { ...(await this.#identity('place')), network, capabilities: [] });
    const started = restartAtSameAddresses(this.#engine, startPlaceholder, member);
    this.hooks.afterStart(member.id, started);
    await started.catch(throwStartFailure);
  }

  async followLogs({ id }: Contract.Server, log: Writable, until: AbortSignal): Promise<void> {
    const since = Math.floor(Date.now() / 1000);
    const options = { stdout: true, stderr: true, since, follow: true as const, abortSignal: until };
    const container = this.#engine.getContainer(id);
    const lines = await container.logs(options).catch(() => undefined);
    lines?.on('error', () => undefined);
    if (lines !== undefined) this.#engine.modem.demuxStream(lines, log, log);
  }

  async locate(id: string): Promise<Contract.ContainerLocation | undefined> {
    const container = await this.inspect(id);
    if (container === undefined) return undefined;
    const hasOwnNetwork = !container.network.isHostNetwork;
    return { host: 'the Docker host', scope: { container: container.id }, hasOwnNetwork };
  }

  async startInjector(): Promise<Injector> {
    return startInjector(this.#engine, await this.#identity('injector'));
  }

  async startDriver(
    systemSpec: string,
    [network, ...otherNetworks]: Contract.DriverNetworks,
    anyway: boolean,
    members: readonly string[],
  ): Promise<Contract.Driver> {
    const image = await this.#helperImage();
    const mode = anyway ? 'anyway' : 'attached';
    const { program, helper } = await startDriver(this.#engine, { image, run: this.#run, mode, systemSpec, network });
    // Join all networks: a member may redirect clients to any address of another member.
    for (const networkName of otherNetworks)
      await this.#engine.getNetwork(networkName).connect({ Container: helper.container.id });
    const { NetworkSettings: settings } = await helper.container.inspect();
    const addresses = Object.values(settings.Networks).flatMap(({ IPAddress: address }) => address || []);
    const compare = () => helper.agent.compareClocks();
    if (!isOtherClock(await compare())) return { program, addresses, end: helper.remove };
    const clocks = await EngineClocks.start([{ host: 'the engine', members, compare }]);
    return { program, addresses, clocks, end: helper.remove };
  }

  async storeRecord(record: Contract.RunRecord): Promise<void> {
    const stored: StoredRecord = { ...record, image: await this.#helperImage() };
    const labels = { ...labelsOf(this.#run, 'note'), [RECORD_LABEL]: JSON.stringify(stored) };
    await this.#engine.createVolume({ Name: `hearsay-${this.#run}-attached`, Labels: labels });
  }

  async records(): Promise<ReadonlyMap<string, Contract.RunRecord>> {
    const { Volumes: volumes } = await this.#engine.listVolumes({ filters: { label: [RECORD_LABEL] } });
    return new Map(
      (volumes ?? []).map(({ Labels: labels }) => [labels[RUN_LABEL] ?? '', JSON.parse(labels[RECORD_LABEL] ?? '')]),
    );
  }

  async #listUserContainers(): Promise<readonly Docker.ContainerInfo[]> {
    const all = await this.#engine.listContainers({ all: true });
    return all.filter(({ Labels: labels }) => labels[RUN_LABEL] === undefined);
  }

  async #find(id: string): Promise<Docker.ContainerInspectInfo | undefined> {
    const container = this.#engine.getContainer(id);
    return container.inspect().catch((error) => (statusOf(error) === 404 ? undefined : Promise.reject(error)));
  }

  async #networkOf(container: Docker.ContainerInspectInfo): Promise<Contract.Network> {
    const { NetworkMode: mode = '' } = container.HostConfig;
    const [, owner] = /^container:(.+)$/.exec(mode) ?? [];
    if (owner !== undefined) {
      const ownerContainer = await this.#find(owner);
      if (ownerContainer !== undefined) return { ...(await this.#networkOf(ownerContainer)), chosen: {} };
    }
    const isHostNetwork = mode === 'host';
    const key = isHostNetwork ? mode : `container:${container.Id}`;
    const { Networks: networks } = container.NetworkSettings;
    const all = Object.entries(networks).filter(([, { IPAddress: address }]) => address);
    const addresses = (entries: typeof all): Contract.Addresses =>
      Object.fromEntries(entries.map(([network, { IPAddress: address }]) => [network, address]));
    const dynamic = addresses(all.filter(([, { IPAMConfig: ipam }]) => !ipam?.IPv4Address));
    const ipv6 = Object.values(networks).find((endpoint) => endpoint.GlobalIPv6Address)?.GlobalIPv6Address;
    return { key, isHostNetwork, addresses: addresses(all), chosen: dynamic, ipv6 };
  }

  async #helperImage(): Promise<string> {
    this.#image ??= (await ensureImage(this.#engine)).name;
    return this.#image;
  }

  async #identity(role: string) {
    const name = `hearsay-${this.#run}-${role}-${randomUUID().slice(0, 8)}`;
    return { image: await this.#helperImage(), run: this.#run, name };
  }
}

/** The engine's defaults for the stop timeout, and for the interval of a health check. */
const STOP_TIMEOUT_S = 10;
const HEALTH_INTERVAL_NS = 30e9;
/** Allows for stopping and starting a container, with the placeholders that keep its address. */
const RESTART_MS = 3000;

interface ContainerConfig {
  /** Compose's `stop_grace_period`, in seconds. Negative for no limit. */
  readonly StopTimeout?: number | undefined;
  readonly Healthcheck?:
    | { readonly Test?: readonly string[] | undefined; readonly Interval?: number | undefined }
    | undefined;
}

/** How a Docker engine stops a container and starts it again. */
function lifecycleOf({ StopTimeout: timeoutS = STOP_TIMEOUT_S, Healthcheck: check }: ContainerConfig): Lifecycle {
  const isChecked = check !== undefined && check.Test?.[0] !== 'NONE';
  return {
    graceMs: timeoutS < 0 ? Number.POSITIVE_INFINITY : timeoutS * 1000,
    overheadMs: RESTART_MS + (isChecked ? (check.Interval || HEALTH_INTERVAL_NS) / 1e6 : 0),
    keepsAddress: true,
  };
}
