/**
 * Rewrites a command of Compose, so that it runs in a project of the build's own. Compose itself resolves the files,
 * variables and flags into one model (`compose config`), which is then renamed.
 */
import { writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { attempt } from '../../../util/attempt.ts';
import { BUILD_LABEL, type Client, type EngineUse, IMAGE_LABEL, list, outputOf, splitFlags } from './client.ts';
import { withOwnNames } from './docker-command.ts';
import { OwnNames } from './own-names.ts';

interface Labelled {
  labels?: Record<string, string>;
}

interface Service extends Labelled {
  build?: Labelled;
  image?: string;
  container_name?: string;
  ports?: { published?: string | undefined }[];
  networks?: Record<string, { aliases?: string[] } | null>;
}

interface Resource extends Labelled {
  name: string;
  external?: boolean;
  ipam?: unknown;
}

interface Model {
  name: string;
  services?: Record<string, Service>;
  networks?: Record<string, Resource>;
  volumes?: Record<string, Resource>;
}

interface ComposeCall {
  /** The words that start Compose. */
  readonly compose: readonly string[];
  readonly client: Client;
  readonly id: string;
  /** Where to write the model. */
  readonly file: string;
}

const TAKES_VALUE =
  /^(-[fp]|--(file|project-name|project-directory|env-file|profile|progress|parallel|ansi|log-level))$/;
const PROJECT_FLAG = /^(-p|--project-name)/;
const FILE_FLAG = /^(-f|--file)=?/;
/** These touch no container, and images keep their names. */
const UNCHANGED = /^(build|pull|push|config|convert|version|help|)$/;

/** Returns undefined if the command can run as it is. */
export function ownComposeArgs(
  args: readonly string[],
  { compose, client, id, file }: ComposeCall,
): ({ readonly args: string[] } & Pick<EngineUse, 'missing'>) | undefined {
  const [flags, given] = splitFlags(args, TAKES_VALUE);
  if (UNCHANGED.test(given[0] ?? '')) return undefined;
  const names = new OwnNames(client, id);
  const rest = given[0] === 'run' ? withOwnNames(given, names) : given;
  const without = (...patterns: RegExp[]): string[] =>
    flags.filter(([flag = '']) => !patterns.some((pattern) => pattern.test(flag))).flat();
  const model = readModel([...compose, ...flags.flat()], given.slice(1));
  // Compose 1 prints no model, and `down` needs no file.
  if (model?.name === undefined) return { args: [...without(PROJECT_FLAG), '-p', id, ...rest] };
  const separator = without().includes('--compatibility') ? '_' : '-';
  const missing = keepImageNames(model, separator, client, id);
  renameProject(model, names, id);
  writeFileSync(file, JSON.stringify(model));
  // Compose reads its own settings from the .env there. A later flag of the build's overrides this one.
  const firstFile = flags
    .find(([flag = '']) => FILE_FLAG.test(flag))
    ?.join('')
    .replace(FILE_FLAG, '');
  const directory = ['--project-directory', dirname(firstFile ?? '')];
  return {
    args: [...directory, ...without(PROJECT_FLAG, FILE_FLAG), '-p', model.name, '-f', file, ...rest],
    missing,
  };
}

/** By default an image is named after its project. Returns the names of those that are not built yet. */
function keepImageNames(
  { name: project, services = {} }: Model,
  separator: string,
  client: Client,
  id: string,
): string[] {
  return Object.entries(services).flatMap(([name, service]) => {
    if (service.build === undefined) return [];
    service.image ??= project + separator + name;
    const tag = /:[^/]*$/.test(service.image) ? service.image : `${service.image}:latest`;
    if (list(client, 'images', '--quiet', tag).length > 0) return [];
    service.build.labels = { ...service.build.labels, [IMAGE_LABEL]: id };
    return tag;
  });
}

function readModel(compose: readonly string[], operands: readonly string[]): Model | undefined {
  const read = (flags: readonly string[], services: readonly string[] = []): Model | undefined =>
    attempt(() =>
      JSON.parse(outputOf([...compose, ...flags, 'config', '--format', 'json', ...services], 'inherit') ?? ''),
    );
  const isService = (word: string): boolean => /^\w[\w.-]*$/.test(word) && read([], [word]) !== undefined;
  // A profile that the command does not use may lack its files.
  return read(['--profile', '*']) ?? read([], operands.filter(isService));
}

function renameProject(model: Model, names: OwnNames, id: string): void {
  const label = (each: Labelled): void => void Object.assign(each, { labels: { ...each.labels, [BUILD_LABEL]: id } });
  const services = Object.values(model.services ?? {});
  model.name = names.prefixed(model.name);
  for (const volume of Object.values(model.volumes ?? {}))
    if (volume.external && names.volume(volume.name) !== volume.name) volume.external = false;
  // Two networks cannot have the same subnet.
  for (const [key, network] of Object.entries(model.networks ?? {})) {
    if (network.external || !names.has('network', network.name)) continue;
    delete network.ipam;
    for (const { networks } of services)
      Object.assign(networks?.[key] ?? {}, { ipv4_address: undefined, ipv6_address: undefined });
  }
  for (const resource of [model.networks, model.volumes].flatMap((each) => Object.values(each ?? {}))) {
    if (resource.external) continue;
    resource.name = names.prefixed(resource.name);
    label(resource);
  }
  for (const service of services) {
    label(service);
    // The engine then chooses a free one.
    for (const port of service.ports ?? []) if (names.isPortTaken(Number(port.published))) port.published = undefined;
    const { container_name: name, networks = {} } = service;
    if (name === undefined) continue;
    service.container_name = names.prefixed(name);
    for (const [key, network] of Object.entries(networks))
      if (!model.networks?.[key]?.external)
        networks[key] = { ...network, aliases: [...(network?.aliases ?? []), name] };
  }
}
