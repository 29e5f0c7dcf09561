/**
 * One engine, as a clone's build sees it. The build's containers, networks and volumes have a label and a prefix that
 * are its own, so no name that it gives can mean one of the user's.
 */
import type Docker from 'dockerode';
import { sharedAttempt } from '../../../../util/shared-attempt.ts';
import { connectEngine, statusOf } from '../../../clusters/docker/engine/engine.ts';
import type { Cleanup } from '../../cleanup.ts';
import type { BindMounts } from '../mounts/bind-mounts.ts';
import type { Call, Forward } from '../proxy/server.ts';

/** Its value is the id of the build that created a container, network or volume. */
export const BUILD_LABEL = 'hearsay.build';
/** Compose finds its containers by this label, so the user's Compose must not find the build's. */
export const PROJECT_LABEL = 'com.docker.compose.project';

export type Labels = Readonly<Record<string, string>> | null | undefined;

/** What all engines of a build share. */
export interface BuildScope {
  readonly id: string;
  readonly binds: BindMounts;
  /** Restores the image tags. */
  readonly tags: Cleanup;
  /** Keeps the build's cache mounts from those of other revisions. */
  readonly cacheNamespace: string;
  /** The images that the build may push, since its members run on a cluster that pulls them. */
  readonly pushable: readonly string[];
  /** A program that the build runs on the host, and that may connect to a port there. */
  readonly networkClient: string | undefined;
  /** Records something of the user's that the build has named, and has not got. */
  withhold(what: string): void;
  /** Hears of each error, to find the refusals. */
  onError(error: unknown): void;
}

export const orMissing = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error) => (statusOf(error) === 404 ? undefined : Promise.reject(error)));

export const notFound = (message: string): Error => Object.assign(new Error(message), { statusCode: 404 });

export class BuildEngine {
  readonly host: string;
  readonly scope: BuildScope;
  readonly execs = new Set<string>();
  /** The engine names these, and gives them no label. */
  readonly anonymousVolumes = new Set<string>();
  /** The networks that lack the subnet which was asked for. */
  readonly renumbered = new Set<string>();
  /** The names that the build has removed, as `KIND NAME`. */
  readonly removed = new Set<string>();
  readonly pulled = new Set<string>();
  /** The tags that the build has given an image, or has pulled. */
  readonly ownImages = new Set<string>();
  /** The tags of the images that Compose has built for the user, and that the build has looked for. */
  readonly hiddenBuilds = new Set<string>();
  /** An image that has run with a directory of the host, and the directories. */
  readonly writers = new Map<string, Set<string>>();
  readonly #done = new Map<string, Promise<unknown>>();
  readonly #onChange: () => void;
  #docker: Promise<Docker> | undefined;

  /** `onChange` is called before the first request, and when there is a new anonymous volume. */
  constructor(host: string, scope: BuildScope, onChange: () => void) {
    [this.host, this.scope, this.#onChange] = [host, scope, onChange];
  }

  get isUsed(): boolean {
    return this.#docker !== undefined;
  }

  async docker(): Promise<Docker> {
    if (this.#docker !== undefined) return this.#docker;
    const docker = await connectEngine(this.host);
    this.#docker = Promise.resolve(docker);
    this.#onChange();
    return docker;
  }

  addAnonymousVolumes(names: readonly string[]): void {
    for (const name of names) this.anonymousVolumes.add(name);
    if (names.length > 0) this.#onChange();
  }

  prefixed(name: string): string {
    return `${this.scope.id}-${name.replace(/^\//, '')}`;
  }

  shown(text: string): string {
    return text.replaceAll(this.prefixed(''), '');
  }

  labelled(labels: Labels): Record<string, string> {
    const project = labels?.[PROJECT_LABEL];
    return { ...labels, ...(project && { [PROJECT_LABEL]: this.prefixed(project) }), [BUILD_LABEL]: this.scope.id };
  }

  isOwn(labels: Labels): boolean {
    return labels?.[BUILD_LABEL] === this.scope.id;
  }

  /** Compose creates its services concurrently, and several may need the same thing. */
  once<T>(key: string, work: () => Promise<T>): Promise<T> {
    return sharedAttempt(this.#done, key, work) as Promise<T>;
  }

  /** Resolves to the id of the build's container with this name or id. */
  async container(reference: string): Promise<string | undefined> {
    const docker = await this.docker();
    for (const name of [this.prefixed(reference), reference]) {
      const found = await orMissing(docker.getContainer(name).inspect());
      if (found !== undefined && this.isOwn(found.Config.Labels)) return found.Id;
      if (found !== undefined) this.scope.withhold(`the container ${reference}`);
    }
    return undefined;
  }

  /** Running or not. */
  async usersContainers(): Promise<Docker.ContainerInfo[]> {
    return (await (await this.docker()).listContainers({ all: true })).filter(({ Labels }) => !this.isOwn(Labels));
  }

  /** Limits a request to the build's objects. Returns a test of their names, which the engine would match with their prefix. */
  filterOwn({ query }: Call): (name: string) => boolean {
    const given: Record<string, string[] | Record<string, boolean>> = JSON.parse(query.get('filters') || '{}') ?? {};
    const { name: names = [], ...filters } = Object.fromEntries(
      Object.entries(given).map(([key, values]) => [key, Array.isArray(values) ? values : Object.keys(values)]),
    );
    for (const key of ['container', 'network', 'volume'])
      if (filters[key]) filters[key] = filters[key].flatMap((name) => [name, this.prefixed(name)]);
    const labels = (filters.label ?? []).map((each) => each.replace(`${PROJECT_LABEL}=`, `$&${this.prefixed('')}`));
    query.set('filters', JSON.stringify({ ...filters, label: [...labels, `${BUILD_LABEL}=${this.scope.id}`] }));
    const patterns = names.map((name) => new RegExp(name.replace(/^\^\/\??/, '^').replace(/^\//, '^')));
    return (name) => names.length === 0 || patterns.some((each) => each.test(this.shown(name).replace(/^\//, '')));
  }

  /** For a request that only takes filters, such as a prune. */
  onlyOwn(call: Call): Forward {
    this.filterOwn(call);
    return { hasNames: true };
  }
}
