/** A build's containers. It cannot see the user's. */
import type Docker from 'dockerode';
import type { Call, Decision } from '../proxy/server.ts';
import { allowOnly, isDisposable, namesIn, refuse } from '../refusal.ts';
import { type BuildEngine, type Labels, notFound } from './build-engine.ts';
import { type MountSettings, ownMounts } from './container-mounts.ts';
import { checkSettings, type HostSettings } from './container-settings.ts';
import { type Endpoint, endpointIn, networkFor } from './networks.ts';

type PortBindings = Readonly<Record<string, readonly { readonly HostPort?: string }[] | null>>;

interface HostConfig extends HostSettings, MountSettings {
  readonly NetworkMode?: string;
  readonly Links?: readonly string[] | null;
  readonly VolumesFrom?: readonly string[] | null;
  readonly PortBindings?: PortBindings | null;
}

interface Config {
  readonly Image: string;
  readonly Labels?: Labels;
  readonly HostConfig?: HostConfig | null;
  readonly NetworkingConfig?: { readonly EndpointsConfig?: Readonly<Record<string, Endpoint | null>> | null } | null;
}

export async function createContainer(engine: BuildEngine, call: Call): Promise<Decision> {
  const config = await call.json<Config>();
  const [host, name] = [config.HostConfig ?? {}, call.query.get('name') || undefined];
  checkSettings(config, host);
  if (name !== undefined) call.query.set('name', engine.prefixed(name));
  const { EndpointsConfig, ...network } = await ownNetworks(engine, config, name?.replace(/^\//, ''));
  const VolumesFrom = (host.VolumesFrom ?? []).map(async (each) => {
    const [container = '', ...mode] = each.split(':');
    return [await ownContainer(engine, container, 'the volumes'), ...mode].join(':');
  });
  const HostConfig = {
    ...host,
    ...network,
    VolumesFrom: await Promise.all(VolumesFrom),
    PidMode: await ownNamespace(engine, host.PidMode, 'the processes'),
    IpcMode: await ownNamespace(engine, host.IpcMode, 'the shared memory'),
    PortBindings: await ownPorts(engine, host.PortBindings ?? {}),
    ...(await ownMounts(engine, config, host)),
    ...(!isDisposable() && withoutHost(engine, host)),
  };
  return {
    body: { ...config, Labels: engine.labelled(config.Labels), HostConfig, NetworkingConfig: { EndpointsConfig } },
    async edit(created: { Id: string }) {
      const { Mounts } = await (await engine.docker()).getContainer(created.Id).inspect();
      const isAnonymous = (each: string): boolean => /^[0-9a-f]{64}$/.test(each);
      // On a disposable machine, it may have the volumes of another container.
      if (!host.VolumesFrom?.length)
        engine.addAnonymousVolumes(Mounts.flatMap(({ Name }) => Name ?? []).filter(isAnonymous));
      return created;
    },
  };
}

/** A log driver may send to the user's services, and the gateway has their published ports. An empty list unmasks all paths. */
function withoutHost(engine: BuildEngine, { LogConfig, ExtraHosts }: HostConfig) {
  const names = ExtraHosts?.filter((each) => each.endsWith('host-gateway')) ?? [];
  for (const each of names) engine.scope.withhold(`the host as ${each.split(/[:=]/)[0]}`);
  return {
    LogConfig: /^(json-file|local|none|)$/.test(LogConfig?.Type ?? '') ? LogConfig : undefined,
    ExtraHosts: ExtraHosts?.map((each) => each.replace(/host-gateway$/, '127.0.0.1')),
    MaskedPaths: undefined,
    ReadonlyPaths: undefined,
  };
}

async function ownContainer(engine: BuildEngine, reference: string, shared: string): Promise<string> {
  const id = await engine.container(reference);
  if (id === undefined) refuse(`${shared} of the container ${reference}`);
  return id ?? reference;
}

async function ownNamespace(
  engine: BuildEngine,
  mode: string | undefined,
  shared: string,
): Promise<string | undefined> {
  const reference = /^container:(.*)/s.exec(mode ?? '')?.[1];
  return reference === undefined ? mode : `container:${await ownContainer(engine, reference, shared)}`;
}

async function ownNetworks(engine: BuildEngine, { HostConfig, NetworkingConfig }: Config, name: string | undefined) {
  allowOnly(NetworkingConfig, namesIn('EndpointsConfig'), (field) => `the network setting ${field}`);
  const { NetworkMode: mode = '', Links } = HostConfig ?? {};
  if (mode.startsWith('container:'))
    return { NetworkMode: await ownNamespace(engine, mode, 'the network'), EndpointsConfig: {} };
  const resolve = async (given: string): Promise<string> => {
    const isDefault = /^(|default|bridge)$/.test(given);
    const found = await networkFor(engine, isDefault ? 'bridge' : given);
    // An engine may have no default bridge.
    if (found === undefined && !isDefault) throw notFound(`network ${given} not found`);
    return found ?? 'none';
  };
  const given = NetworkingConfig?.EndpointsConfig ?? {};
  const [first = ''] = Object.keys(given);
  const NetworkMode = await resolve(/^(|default)$/.test(mode) ? first : mode);
  const endpoints = new Map<string, Endpoint | null>([[NetworkMode, null]]);
  for (const [network, endpoint] of Object.entries(given)) endpoints.set(await resolve(network), endpoint);
  // On any network but the default bridge, a link is an alias in DNS.
  const main = endpoints.get(NetworkMode);
  if (Links?.length) endpoints.set(NetworkMode, { ...main, Links: [...new Set([...(main?.Links ?? []), ...Links])] });
  const own = [...endpoints].map(([network, endpoint]) => [network, endpointIn(engine, network, endpoint, name)]);
  return { NetworkMode, Links: undefined, EndpointsConfig: Object.fromEntries(own) };
}

/** The engine chooses a free port in place of one that a container of the user's publishes. */
async function ownPorts(engine: BuildEngine, given: PortBindings): Promise<PortBindings> {
  const asked = Object.values(given).flatMap((each) => (each ?? []).map(({ HostPort }) => Number(HostPort)));
  if (!asked.some(Boolean)) return given;
  const users = await engine.usersContainers();
  const ownerOf = (port: number) => users.find(({ Ports }) => Ports?.some(({ PublicPort }) => PublicPort === port));
  const [taken, { networkClient }] = [asked.filter(ownerOf), engine.scope];
  for (const port of taken) {
    const name = ownerOf(port)?.Names[0]?.slice(1);
    // That program would connect to the user's container, and take it for the build's.
    if (networkClient !== undefined)
      refuse(`the port ${port}, at which ${networkClient} would reach your container ${name}`, `stop ${name}`);
    engine.scope.withhold(`the port ${port}`);
  }
  const own = Object.entries(given).map(([port, bindings]) => [
    port,
    bindings?.map((each) => (taken.includes(Number(each.HostPort)) ? { ...each, HostPort: '' } : each)),
  ]);
  return Object.fromEntries(own);
}

export function listContainers(engine: BuildEngine, call: Call): Decision {
  const isWanted = engine.filterOwn(call);
  return { edit: (all: Docker.ContainerInfo[]) => all.filter(({ Names }) => Names.some(isWanted)) };
}

export async function useContainer(engine: BuildEngine, call: Call, reference: string, action = ''): Promise<Decision> {
  const id = await engine.container(reference);
  if (id === undefined) throw notFound(`No such container: ${reference}`);
  const path = `/containers/${id}${action && `/${action}`}`;
  if (action === 'rename') call.query.set('name', engine.prefixed(call.query.get('name') ?? ''));
  // Before version 1.24 of the API, a start could change the container's settings.
  if (action === 'start') allowOnly(await call.json(), /^$/, (field) => `a start with ${field}`);
  if (action === 'start') return { path, body: {}, hasNames: true };
  if (action === 'json') return { path, edit: withDefaultAddress };
  if (action !== 'exec') return { path, ...(action === 'attach' && { upgrade: true }) };
  const body = await call.json<object>();
  const fields =
    'AttachStdin AttachStdout AttachStderr ConsoleSize Detach DetachKeys Tty Env Cmd User WorkingDir [cC]ontainer(Id)? id';
  allowOnly(body, namesIn(fields), (field) => `a command with ${field}`);
  return { path, body, edit: (exec: { Id: string }) => engine.execs.add(exec.Id) && exec };
}

/** Older engines repeat a container's address on the default bridge at the top. */
function withDefaultAddress(info: {
  NetworkSettings: Docker.ContainerInspectInfo['NetworkSettings'] & { IPAddress?: string };
}) {
  const { IPAddress, Networks } = info.NetworkSettings;
  const bridge = Object.entries(Networks ?? {}).find(([name]) => /^hearsay-\w+-bridge$/.test(name))?.[1];
  if (IPAddress === '' && bridge !== undefined) info.NetworkSettings.IPAddress = bridge.IPAddress;
  return info;
}

export function useExec(engine: BuildEngine, _: Call, id: string): Decision {
  if (!engine.execs.has(id)) throw notFound(`No such exec instance: ${id}`);
  return { upgrade: true };
}
