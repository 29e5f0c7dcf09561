/**
 * Keeps a build in a temporary checkout from the user's containers, and removes those that it has started. The build
 * finds wrappers of the clients on its PATH, which see each command as it runs.
 */
import { randomBytes } from 'node:crypto';
import { delimiter, join } from 'node:path';
import { hasProgram } from '../../../clusters/requirements.ts';
import { createNewDirectory, removeFile } from '../../../host/directories.ts';
import type { Environment } from '../../../host/environment.ts';
import { UNDO_FILE } from '../../../host/scratch.ts';
import { writeAtomically } from '../../../run/store/store.ts';
import type { Cleanup } from '../cleanup.ts';
import { textOf } from '../paths.ts';
import {
  BUILD_LABEL,
  type Client,
  CONFIG_DIRECTORY,
  type EngineUse,
  IMAGE_LABEL,
  list,
  outputOf,
  PROJECT_LABEL,
  pinned,
  USES_FILE,
} from './client.ts';
import { writeWrappers } from './wrapper-files.ts';

const CLIENTS = ['docker', 'docker-compose', 'podman', 'podman-compose'];

/** Stored before the build starts, so that another process can remove its containers. */
export interface ContainerRecord {
  readonly id: string;
  readonly wrappers: string;
  /** For a build that bypasses the wrappers, and so has only COMPOSE_PROJECT_NAME. */
  readonly defaultClient: Client;
}

export class BuildContainers {
  readonly #record: ContainerRecord;
  readonly #variables: Environment = {};

  constructor(checkout: string, scratch: string, cleanup: Cleanup) {
    const id = `hearsay-${randomBytes(4).toString('hex')}`;
    const wrappers = createNewDirectory(join(scratch, '.wrappers'));
    this.#record = { id, wrappers, defaultClient: pinned(['docker']) };
    const isInstalled = (name: string): boolean => hasProgram(process.env, name);
    if (!CLIENTS.some(isInstalled)) return;
    writeWrappers(wrappers, id, [...CLIENTS, 'sudo'].filter(isInstalled));
    this.#variables = {
      DOCKER_CONFIG: join(wrappers, CONFIG_DIRECTORY),
      ...(!readsProjectName(checkout) && { COMPOSE_PROJECT_NAME: id }),
    };
    writeAtomically(join(scratch, UNDO_FILE), JSON.stringify(this.#record));
    let isRemoved = false;
    const remove = (): void => {
      isRemoved = removeContainers(this.#record);
      removeFile(join(scratch, UNDO_FILE));
    };
    cleanup.add({ name: `the containers, networks and volumes of ${id}`, remove, exists: () => !isRemoved });
  }

  addTo(variables: Environment): Environment {
    const { wrappers } = this.#record;
    return {
      ...variables,
      ...this.#variables,
      PATH: wrappers + delimiter + (variables.PATH ?? process.env.PATH),
    };
  }

  /** If the build has named an image after COMPOSE_PROJECT_NAME, also gives it the `name` of the user's project. */
  nameImage(name: string): void {
    const { id, defaultClient } = this.#record;
    const matches = projectImages(defaultClient, id).filter((own) =>
      [name, `${name}:latest`].some((each) => each.endsWith(own.slice(id.length))),
    );
    const [own] = matches.sort((a, b) => b.length - a.length);
    if (own !== undefined) outputOf([...defaultClient, 'tag', own, name]);
  }
}

/** A script that derives names from the variable must find the user's value, or its images would get other names. */
function readsProjectName(checkout: string): boolean {
  const search = ['grep', '-qIE', '[$({]COMPOSE_PROJECT_NAME|COMPOSE_PROJECT_NAME *[?]='];
  return outputOf(['git', '-C', checkout, ...search, '--', ':/', ':/!*.md', ':/!*compose*.y*ml']) !== undefined;
}

/** The images that are named after COMPOSE_PROJECT_NAME. */
const projectImages = (client: Client, id: string): string[] =>
  list(client, 'images', '--format', '{{.Repository}}:{{.Tag}}', `${id}*`).filter((name) => name.startsWith(id));

/** How to list and remove each kind. Containers come first, since they use the others. */
const KINDS = [
  [
    ['ps', '--all'],
    ['rm', '--force', '--volumes'],
  ],
  [
    ['network', 'ls'],
    ['network', 'rm'],
  ],
  [
    ['volume', 'ls'],
    ['volume', 'rm'],
  ],
] as const;

/** Returns whether all are gone. */
export function removeContainers({ id, wrappers, defaultClient }: ContainerRecord): boolean {
  const uses = [...new Set(textOf(join(wrappers, USES_FILE)).match(/.+/g))].map((line): EngineUse => JSON.parse(line));
  const clients = new Map(
    [defaultClient, ...uses.map(({ client }) => client)].map((client) => [client.join(), client]),
  );
  let isDone = true;
  for (const client of clients.values()) {
    if (outputOf([...client, 'ps', '--quiet']) === undefined) {
      isDone &&= client === defaultClient;
      continue;
    }
    for (const [listing, removal] of KINDS)
      for (const filter of [`label=${BUILD_LABEL}=${id}`, `label=${PROJECT_LABEL}=${id}`, `name=${id}-`]) {
        const find = (): string[] => list(client, ...listing, '--quiet', '--filter', filter);
        const found = find();
        if (found.length > 0 && outputOf([...client, ...removal, ...found]) === undefined)
          isDone &&= find().length === 0;
      }
    for (const name of projectImages(client, id)) untag(client, name);
  }
  for (const { client, missing } of uses)
    for (const name of missing ?? [])
      if (list(client, 'images', '--quiet', '--filter', `label=${IMAGE_LABEL}=${id}`, name).length > 0)
        untag(client, name);
  return isDone;
}

const untag = (client: Client, name: string): void => void outputOf([...client, 'rmi', '--no-prune', name]);
