/** A build's networks. One of the user's that it names, the default bridge included, becomes an empty one of its own. */
import type Docker from 'dockerode';
import { messageOf } from '../../../clusters/docker/engine/engine.ts';
import type { Call, Decision } from '../proxy/server.ts';
import { allowOnly, isDisposable, namesIn, refuse } from '../refusal.ts';
import { type BuildEngine, notFound, orMissing, PROJECT_LABEL } from './build-engine.ts';

const NETWORK_FIELDS = namesIn(`Name CheckDuplicate Driver Scope Internal Attachable IPAM EnableIPv4 EnableIPv6 Options
  Labels`);
const MTU = 'com.docker.network.driver.mtu';
/** Any other option could select a bridge of the user's. */
const KEPT_OPTIONS = /\.(mtu|enable_icc|enable_ip_masquerade|host_binding_ipv4|enable_ipv[46])$/;
const ENDPOINT_FIELDS = namesIn(
  'IPAMConfig Links Aliases DNSNames MacAddress GwPriority DriverOpts NetworkID IPAddress IPv6Gateway',
);

export interface Endpoint {
  readonly Aliases?: readonly string[] | null | undefined;
  readonly Links?: readonly string[] | null | undefined;
}

const inspect = async (engine: BuildEngine, name: string) =>
  orMissing<Docker.NetworkInspectInfo>((await engine.docker()).getNetwork(name).inspect());

async function findOwn(engine: BuildEngine, reference: string): Promise<string | undefined> {
  const found = (await inspect(engine, engine.prefixed(reference))) ?? (await inspect(engine, reference));
  return engine.isOwn(found?.Labels) ? found?.Name : undefined;
}

/** Resolves to the name of the network that the build gets for a name or an id, or to undefined if there is none. */
export async function networkFor(engine: BuildEngine, reference: string): Promise<string | undefined> {
  if (reference === 'none') return reference;
  const own = await findOwn(engine, reference);
  const users = own === undefined ? await inspect(engine, reference) : undefined;
  if (users === undefined || engine.removed.has(`network ${users.Name}`)) return own;
  if (users.Driver === 'null') return users.Name;
  if (users.Driver === 'host') {
    refuse("the host's network");
    return users.Name;
  }
  // An earlier step of the job may have started the build's database there.
  if (isDisposable() && users.Labels?.[PROJECT_LABEL] === undefined && users.Name !== 'bridge') return users.Name;
  const Name = engine.prefixed(users.Name);
  await engine.once(`network ${Name}`, async () => {
    if (users.Name !== 'bridge') engine.scope.withhold(`the network ${users.Name}`);
    engine.renumbered.add(Name);
    const mtu = users.Options?.[MTU];
    const settings = { Internal: users.Internal, Options: mtu ? { [MTU]: mtu } : {} };
    if ((await findOwn(engine, users.Name)) === undefined)
      await (await engine.docker()).createNetwork({ Name, ...settings, Labels: engine.labelled(users.Labels) });
  });
  return Name;
}

/** Other containers look one up by the name that the build gave it. */
export function endpointIn(
  engine: BuildEngine,
  network: string,
  given: Endpoint | null,
  name: string | undefined,
): object {
  allowOnly(given, ENDPOINT_FIELDS, (field) => `the network setting ${field}`);
  if (!network.startsWith(engine.prefixed(''))) return given ?? {};
  const addresses = engine.renumbered.has(network) && { IPAMConfig: undefined, IPAddress: undefined };
  return {
    ...given,
    ...addresses,
    NetworkID: undefined,
    Aliases: [...(given?.Aliases ?? []), ...(name ? [name] : [])],
  };
}

export async function createNetwork(engine: BuildEngine, call: Call): Promise<Decision> {
  const given = await call.json<Docker.NetworkCreateOptions>();
  allowOnly(given, NETWORK_FIELDS, (field) => `a network with ${field}`);
  if (!/^(bridge|default|)$/.test(given.Driver ?? ''))
    refuse(`the network ${given.Name} with the driver ${given.Driver}`);
  const Name = engine.prefixed(given.Name);
  const Options = Object.fromEntries(Object.entries(given.Options ?? {}).filter(([key]) => KEPT_OPTIONS.test(key)));
  const own = { ...given, Name, Options, CheckDuplicate: true, Labels: engine.labelled(given.Labels) };
  const docker = await engine.docker();
  const { id } = await docker.createNetwork(own).catch((error) => {
    // Two networks cannot have the same subnet.
    if (!/overlap|subnet .* already used/i.test(messageOf(error))) throw error;
    engine.renumbered.add(Name);
    const { IPAM: _, ...rest } = own;
    return docker.createNetwork(rest);
  });
  return { status: 201, json: { Id: id, Warning: '' } };
}

export function listNetworks(engine: BuildEngine, call: Call): Decision {
  const isWanted = engine.filterOwn(call);
  return { edit: (all: Docker.NetworkInspectInfo[]) => all.filter(({ Name }) => isWanted(Name)) };
}

export async function inspectNetwork(engine: BuildEngine, _: Call, reference: string): Promise<Decision> {
  const name = reference === 'host' ? reference : await networkFor(engine, reference);
  if (name === undefined) throw notFound(`network ${reference} not found`);
  return { path: `/networks/${name}`, hasNames: true };
}

export async function removeNetwork(engine: BuildEngine, _: Call, reference: string): Promise<Decision> {
  const name = await networkFor(engine, reference);
  if (!name?.startsWith(engine.prefixed(''))) throw notFound(`network ${reference} not found`);
  engine.removed.add(`network ${engine.shown(name)}`);
  return { path: `/networks/${name}`, hasNames: true };
}

export async function connectContainer(
  engine: BuildEngine,
  call: Call,
  reference: string,
  action: string,
): Promise<Decision> {
  const given = await call.json<{ Container: string; EndpointConfig?: Endpoint; Force?: boolean }>();
  const [network, Container] = [await networkFor(engine, reference), await engine.container(given.Container)];
  if (network === undefined) throw notFound(`network ${reference} not found`);
  if (Container === undefined) throw notFound(`No such container: ${given.Container}`);
  const { Name } = await (await engine.docker()).getContainer(Container).inspect();
  const EndpointConfig = endpointIn(engine, network, given.EndpointConfig ?? null, engine.shown(Name).slice(1));
  return {
    path: `/networks/${network}/${action}`,
    body: { Container, EndpointConfig, Force: given.Force },
    hasNames: true,
  };
}
