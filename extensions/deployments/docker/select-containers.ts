/** Resolves the value of `--attach` to containers. */
import type Docker from 'dockerode';
import { UserError } from '../../../util/errors.ts';
import { toMemberName } from '../attached/find-members.ts';

export const COMPOSE = 'com.docker.compose';

type Containers = readonly Docker.ContainerInfo[];

export interface Selection {
  readonly containers: Containers;
  /** Whether they were selected as Compose services, whose names the members then have. */
  readonly areServices: boolean;
}

const labelValues = (containers: Containers, label: string): string[] =>
  [...new Set(containers.flatMap(({ Labels: labels }) => labels[`${COMPOSE}.${label}`] ?? []))].sort();

const splitNames = (list: string): string[] => list.split(',').map((name) => name.trim());

/**
 * Returns the containers of a Compose project's services. Excludes two other kinds that carry the project label:
 * `compose run` containers, and `docker run` containers of a Compose-built image, which inherit its labels but have no
 * config hash.
 */
function servicesOf(project: string, all: readonly Docker.ContainerInfo[]): Docker.ContainerInfo[] {
  const labelled = all.filter(
    ({ Labels: labels }) => labels[`${COMPOSE}.project`] === project && labels[`${COMPOSE}.oneoff`] !== 'True',
  );
  const hashed = labelled.filter(({ Labels: labels }) => labels[`${COMPOSE}.config-hash`] !== undefined);
  return hashed.length > 0 ? hashed : labelled;
}

/** Returns the containers of a service, or the one that a member's name such as `cache-2` stands for. */
function findService(name: string, services: Containers): Containers {
  const ofService = services.filter(({ Labels: labels }) => labels[`${COMPOSE}.service`] === name);
  if (ofService.length > 0) return ofService;
  return services.filter(({ Labels: labels }) => {
    const [service, number] = [labels[`${COMPOSE}.service`], labels[`${COMPOSE}.container-number`]];
    return (
      service !== undefined &&
      [service, `${service}-${number}`].some((one) => one === name || toMemberName(one) === name)
    );
  });
}

function findContainer(name: string, all: Containers): Docker.ContainerInfo | undefined {
  const exact = all.find(
    ({ Id: id, Names: names }) => names.includes(`/${name}`) || (name.length >= 12 && id.startsWith(name)),
  );
  const printed = all.filter(({ Names: names }) => names.some((path) => toMemberName(path.slice(1)) === name));
  return exact ?? (printed.length === 1 ? printed[0] : undefined);
}

function noMatch(name: string, all: Containers): UserError {
  const projects = labelValues(all, 'project');
  const hint = projects.length === 0 ? 'list containers with docker ps' : `available projects: ${projects.join(', ')}`;
  return new UserError('--attach matches no Compose project, service or container', name, hint);
}

function selectServices(project: string, names: readonly string[], all: Containers): Selection {
  const services = servicesOf(project, all);
  if (services.length === 0) throw noMatch(project, all);
  const containers = names.flatMap((name) => {
    const found = findService(name, services);
    if (found.length > 0) return found;
    const hint = `choose from ${labelValues(services, 'service').join(', ')}`;
    throw new UserError(`the project ${project} has no such service`, name, hint);
  });
  return { containers: [...new Set(containers)], areServices: true };
}

/**
 * Returns `attachSpec` with its project, if it is a list of services. Throws a UserError if several projects have them
 * all.
 */
export function qualifyServices(attachSpec: string, all: Containers): string {
  const names = splitNames(attachSpec);
  if (servicesOf(attachSpec, all).length > 0 || names.every((name) => findContainer(name, all))) return attachSpec;
  const specs = labelValues(all, 'project')
    .filter((project) => names.every((name) => findService(name, servicesOf(project, all)).length > 0))
    .map((project) => `${project}:${names.join()}`);
  if (specs.length < 2) return specs[0] ?? attachSpec;
  throw new UserError(
    'several Compose projects have these services',
    attachSpec,
    `write --attach ${specs.join(' or ')}`,
  );
}

/**
 * `attachSpec` is `PROJECT`, `PROJECT:SERVICE,...` or `CONTAINER,...`. Throws a UserError if a name matches nothing.
 */
export function selectContainers(attachSpec: string, all: Containers): Selection {
  const [, project, list = ''] = /^([^:]*):(.*)$/.exec(attachSpec) ?? [];
  if (project !== undefined) return selectServices(project, splitNames(list), all);
  const services = servicesOf(attachSpec, all);
  if (services.length > 0) return { containers: services, areServices: true };
  const names = splitNames(attachSpec);
  const missing = names.filter((name) => findContainer(name, all) === undefined);
  if (missing.length === 0)
    return { containers: names.flatMap((name) => findContainer(name, all) ?? []), areServices: false };
  const unknown = missing.find((name) => findService(name, all).length === 0);
  if (unknown !== undefined) throw noMatch(unknown, all);
  throw new UserError(
    '--attach takes either containers or the services of one project',
    attachSpec,
    'write --attach PROJECT:SERVICE,SERVICE',
  );
}
