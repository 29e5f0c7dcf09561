/** Discovers the members of a running cluster by looking for the system's server processes. */
import { basename } from 'node:path/posix';
import type { Endpoint } from '../../../domain/model/system.ts';
import { installationOf, type SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { NAME_PATTERN } from '../../../nemesis/contract/plan-limits.ts';
import { UserError } from '../../../util/errors.ts';
import type { Container, Network, Platform, ProcessListing, Server } from './platform.ts';

/** What it takes to recognize a system's servers among a container's processes. */
export type Findable = SystemWith<'attachment' | 'core' | 'installation' | 'connectivity' | 'configuration'>;

/** A server that listens only on this address is unreachable from other network namespaces. */
export const LOOPBACK = '127.0.0.1';

/** A server process of the system under test in one of the user's containers. */
export interface AttachedMember
  extends Server,
    Pick<Endpoint, 'port' | 'prefix' | 'dataDirectory' | 'settings'>,
    Pick<Container, 'lifecycle' | 'isReady' | 'aliases'> {
  /**
   * The service name, plus a number if the service has several containers; without a service, the container name. The
   * port is appended if the container has several members.
   */
  readonly name: string;
  readonly image?: string | undefined;
  readonly network: Network;
  /** The server's bind address, if its command line names one. */
  readonly bindAddress?: string | undefined;
  /** Hint for the user if the server refuses connections. */
  readonly ifRefused?: string | undefined;
}

export interface FoundMembers {
  readonly members: readonly AttachedMember[];
  /** The Compose services that run members. */
  readonly services: readonly string[];
  /** Containers that match `--attach` but run no member. */
  readonly others: readonly Container[];
}

type FoundServer = Endpoint & Pick<ProcessListing, 'podContainer' | 'image'>;

/** A container with the servers found in it. */
interface ScanResult extends Container {
  readonly found: readonly FoundServer[];
}

/** `attachSpec` is the value of `--attach`. Throws a UserError if it matches no running member. */
export async function findMembers(platform: Platform, attachSpec: string, system: Findable): Promise<FoundMembers> {
  const listed = await platform.list(attachSpec);
  const scanned = await Promise.all(listed.map((container) => scan(platform, container, system)));
  const containers = scanned.flatMap((container) => container ?? []);
  const memberContainers = containers.filter(({ found }) => found.some(({ alone }) => alone === undefined));
  if (memberContainers.length === 0) throw noMembersError(attachSpec, system.name, containers);
  for (const container of memberContainers) checkIpv4(container);
  const members = memberContainers.flatMap((container) =>
    membersIn(container, baseNameOf(container, memberContainers), system),
  );
  members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  const duplicate = members.find(({ name }, index) => members.findIndex((other) => other.name === name) !== index);
  const services = [...new Set(memberContainers.flatMap(({ service }) => service ?? []))].sort();
  if (duplicate === undefined)
    return { members, services, others: containers.filter((container) => !memberContainers.includes(container)) };
  const hint = 'list the containers with --attach A,B,C';
  throw new UserError('two members would get the same name', duplicate.name, hint);
}

function checkIpv4({ name, network }: Container): void {
  if (network.ipv6 === undefined || Object.keys(network.addresses).length > 0) return;
  const message = `hearsay supports IPv4 only, and this member has only the IPv6 address ${network.ipv6}`;
  throw new UserError(message, name, 'test it in an IPv4 or dual-stack network');
}

function membersIn(container: ScanResult, name: string, system: Findable): AttachedMember[] {
  const { id, network, lifecycle, isReady, found } = container;
  const servers = found.filter(({ alone }) => alone === undefined);
  return servers.map((server) => {
    const { port, prefix, dataDirectory, settings, address: bindAddress, podContainer } = server;
    const isLoopbackOnly = bindAddress === LOOPBACK && system.listenFlag !== undefined;
    const ifRefused = isLoopbackOnly ? `start it with ${system.listenFlag}: it listens only on ${LOOPBACK}` : undefined;
    const isServer = (command: string): boolean => {
      const endpoint = endpointOf(system, command, container);
      // `alone` marks a standalone, non-cluster server. A starting server may not show its port yet.
      return endpoint !== undefined && endpoint.alone === undefined && (found.length === 1 || endpoint.port === port);
    };
    const member = {
      id,
      network,
      lifecycle,
      isReady,
      aliases: container.aliases,
      name,
      image: server.image ?? container.image,
      podContainer,
      port,
      prefix,
      dataDirectory,
      settings,
      bindAddress,
      ifRefused,
      isServer,
    };
    if (servers.length === 1) return member;
    return { ...member, name: toMemberName(`${name}-${port ?? 'first'}`), sharesContainer: true };
  });
}

function noMembersError(attachSpec: string, name: string, containers: readonly ScanResult[]): UserError {
  const defaultHint = 'specify another project, or a list of containers';
  const standalone = containers.find(({ found }) => found.length > 0);
  if (standalone !== undefined) {
    const message = `${name} runs in ${attachSpec}, but not as a cluster: ${standalone.found[0]?.alone}`;
    return new UserError(message, standalone.name, defaultHint);
  }
  const stopped = containers.find(({ state }) => state !== 'running');
  const containerNames = containers.map((container) => container.name).join(', ');
  const hint = stopped === undefined ? defaultHint : `run ${stopped.startCommand}`;
  return new UserError(`no container of ${attachSpec} runs ${name}`, containerNames, hint);
}

/** Returns the container with its servers, or undefined if it was removed after being listed. */
async function scan(platform: Platform, container: Container, system: Findable): Promise<ScanResult | undefined> {
  if (container.state !== 'running') return { ...container, found: [] };
  try {
    const listings = await platform.processes(container.id);
    const observed = listings.flatMap((listing) => observedServers(listing, system, container));
    const found = observed.length > 0 ? observed : declaredServer(listings, system);
    // Deduplicate by port: a server forks while it saves its data.
    const isFirst = ({ port }: Endpoint, index: number): boolean =>
      found.findIndex((other) => other.port === port) === index;
    return { ...container, found: found.filter(isFirst) };
  } catch (error) {
    // The container may have exited or been removed after being listed, or be in a restart loop.
    const current = await platform.inspect(container.id);
    if (current?.state === 'running') throw error;
    return current && { ...current, found: [] };
  }
}

function observedServers(listing: ProcessListing, system: Findable, container: Container): FoundServer[] {
  if (listing.type !== 'observed') return [];
  const { podContainer, image } = listing;
  return listing.commands.flatMap((command) => {
    const endpoint = endpointOf(system, command, container);
    return endpoint === undefined ? [] : [{ ...endpoint, podContainer, image }];
  });
}

/**
 * Infers the server's container where processes cannot be listed: the one whose command names the program, else one
 * that declares the client port or is named after the system, else the first. The driver and the injector later verify
 * the guess.
 */
function declaredServer(listings: readonly ProcessListing[], system: Findable): FoundServer[] {
  const programs = programsOf(system);
  const declared = listings.flatMap((listing) => {
    if (listing.type !== 'declared') return [];
    const statements = listing.command.replaceAll('\\\n', ' ').split(/[\n;&|]/);
    const invocations = statements.flatMap((statement) => {
      const args = statement.trim().split(/\s+/);
      const start = args.findIndex((arg, index) => programs.includes(basename(arg)) && !isFlagValue(args, index));
      return start < 0 ? [] : (readEndpoint(system, args.slice(start).join(' ')) ?? []);
    });
    return [{ ...listing, endpoint: invocations.at(-1) }];
  });
  const chosen =
    declared.find(({ endpoint }) => endpoint !== undefined) ??
    declared.find(({ ports }) => system.clientPort !== undefined && ports.includes(system.clientPort)) ??
    declared.find(({ podContainer }) => podContainer?.includes(system.name)) ??
    declared[0];
  if (chosen === undefined) return [];
  // The command may consist only of arguments for the image's entrypoint.
  const endpoint = chosen.endpoint ?? readEndpoint(system, `${system.program} ${chosen.command}`);
  // An entrypoint or a variable may add flags, so a missing one does not prove the default.
  const explicit = Object.entries(endpoint?.settings ?? {}).filter(
    ([key, value]) => value !== system.settings[key]?.default,
  );
  return [
    { ...endpoint, settings: Object.fromEntries(explicit), podContainer: chosen.podContainer, image: chosen.image },
  ];
}

/**
 * Detects a flag's value, as in `--storage.path=/alertmanager`. What follows `--` or a shell's `-c` is a command
 * instead.
 */
const isFlagValue = (args: readonly string[], index: number): boolean =>
  args[index]?.includes('=') === true || /^-(?!-$|[a-z]*c$)/.test(args[index - 1] ?? '');

const programsOf = (system: Findable): string[] => installationOf(system).programs.map((path) => basename(path));

function readEndpoint(system: Findable, command: string): Endpoint | undefined {
  // Start scripts often run the program just to print its version.
  if (/\s--?(version|help)(\s|$)/.test(command)) return undefined;
  return system.readCommand === undefined ? {} : system.readCommand(command);
}

/** Parses a server's command line. Returns undefined if the command is not a server of this system. */
function endpointOf(system: Findable, command: string, { service }: Container): Endpoint | undefined {
  const executable = basename(command.split(/[\s:]/)[0] ?? '');
  const { process } = system;
  // A fat jar's command line does not identify the system, so any matching runtime counts if the user named the
  // container.
  const isRuntime = executable === process?.program && (service === undefined || process.contains.test(command));
  return isRuntime || programsOf(system).includes(executable) ? readEndpoint(system, command) : undefined;
}

function baseNameOf({ name, service, number }: Container, members: readonly Container[]): string {
  if (service === undefined) return toMemberName(name);
  if (members.filter((other) => other.service === service).length === 1) return toMemberName(service);
  return toMemberName(number === undefined ? name : `${service}-${number}`);
}

/** Converts a name to a valid member name. Long names keep their suffix, which is what tells members apart. */
export function toMemberName(name: string): string {
  const allowed = name.toLowerCase().replace(/[^a-z0-9]+/g, '-');
  return NAME_PATTERN.test(allowed) ? allowed : `m-${allowed.replace(/^-/, '').slice(-30)}`;
}
