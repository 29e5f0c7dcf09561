/**
 * Keeps a build in a clone from what the user has on container engines. The build reaches each engine through a proxy,
 * which lets through what requests/routes.ts lists. Variables, wrappers and, where there is one, the build's mount
 * namespace lead its clients there.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Environment } from '../../../util/environment.ts';
import { configDirectoryOf } from '../../clusters/docker/engine/contexts.ts';
import type { Image } from '../../clusters/docker/image/image-ids.ts';
import { createNewDirectory, removeFile } from '../../host/directories.ts';
import { UNDO_FILE } from '../../host/scratch.ts';
import { writeAtomically } from '../../run/store/store.ts';
import { Cleanup } from '../cleanup.ts';
import type { BuildLine } from '../isolation/build-lines.ts';
import type { Overlay } from '../isolation/overlay.ts';
import type { LocalSetting } from '../local-settings.ts';
import { jsonOf, realPathOf, textOf } from '../paths.ts';
import type { Trees } from '../trees.ts';
import { findNetworkClient, isOnlyMounted } from './build-text.ts';
import { defaultEngine, isSocket, type KnownEngine, knownEngines, podmanEngine, socketOf } from './engines.ts';
import { BindMounts } from './mounts/bind-mounts.ts';
import { BuildNamespace } from './mounts/build-namespace.ts';
import { startProxy } from './proxy/server.ts';
import { isDisposable, RefusalError } from './refusal.ts';
import { type ContainerRecord, releaseFiles, removeContainers } from './remove-containers.ts';
import { BuildEngine, type BuildScope } from './requests/build-engine.ts';
import { handlerOf } from './requests/routes.ts';
import { REFUSED_FILE, writeWrappers } from './wrapper-files.ts';

export interface CloneBuild {
  readonly trees: Trees;
  readonly scratch: string;
  readonly lines: readonly BuildLine[];
  /** The local settings that the clone has got. */
  readonly settings: readonly LocalSetting[];
  /** The commit, or a word for the working tree's sources. */
  readonly version: string;
  /** Without one, a mount that needs a stand-in is refused. It need not be open. */
  readonly overlay?: Overlay;
  /** Whether an absolute path into the working tree means that, and not the clone. */
  readonly usesWorkingTree?: boolean;
  /** The engines that the scenarios name. */
  readonly hosts?: readonly string[];
  readonly pushable?: readonly string[];
}

/** The path of a Unix socket has at most 103 bytes on macOS. */
const MAX_DIRECTORY_BYTES = 90;
/** Their clients speak another protocol. */
const OTHER_SOCKETS = ['/run/containerd/containerd.sock', '/run/buildkit/buildkitd.sock'];

export class BuildContainers {
  readonly #id = `hearsay-${randomBytes(4).toString('hex')}`;
  readonly #build: CloneBuild;
  readonly #wrappers: string;
  readonly #engines: BuildEngine[] = [];
  readonly #proxies = new Cleanup();
  readonly #withheld = new Set<string>();
  #variables: Environment = {};
  #namespace: BuildNamespace | undefined;
  #binds: BindMounts | undefined;
  #refusal: RefusalError | undefined;
  #stopped: Promise<boolean> | undefined;

  private constructor(build: CloneBuild) {
    this.#build = build;
    this.#wrappers = createNewDirectory(join(build.scratch, '.wrappers'));
  }

  /** `cleanup` removes the containers, networks and volumes, and then restores the image tags. */
  static async start(build: CloneBuild, cleanup: Cleanup): Promise<BuildContainers> {
    const [containers, tags] = [new BuildContainers(build), new Cleanup()];
    cleanup.include(tags);
    cleanup.add({
      name: `the containers, networks and volumes of ${containers.#id}`,
      remove: () => containers.stop(),
      exists: async () => !(await containers.stop()),
    });
    await containers.#listen(tags);
    return containers;
  }

  /** The words before the build's shell. */
  get prefix(): string[] {
    return this.#namespace?.prefix ?? [];
  }

  /** The first one, also if the build has ignored it. */
  get refusal(): RefusalError | undefined {
    const request = /.+/.exec(textOf(join(this.#wrappers, REFUSED_FILE)))?.[0];
    return this.#refusal ?? (request === undefined ? undefined : new RefusalError(request));
  }

  /** What the build has named of the user's, and has not got. */
  get withheld(): string[] {
    return [...this.#withheld];
  }

  get pulled(): Image[] {
    return this.#engines.flatMap(({ host, pulled }) => [...pulled].map((name) => ({ name, host })));
  }

  addTo(variables: Environment): Environment {
    return {
      ...variables,
      ...this.#variables,
      PATH: this.#wrappers + delimiter + (variables.PATH ?? process.env.PATH),
    };
  }

  /** Ends the build's access, and resolves to whether all that it has created is gone. Its tags stay. */
  stop(): Promise<boolean> {
    this.#stopped ??= (async () => {
      await this.#proxies.run();
      const isGone = await removeContainers(this.#record());
      for (const engine of this.#engines.filter(({ isUsed }) => isUsed))
        await releaseFiles(engine).catch(() => undefined);
      this.#binds?.moveToShadows();
      removeFile(join(this.#build.scratch, UNDO_FILE));
      return isGone;
    })();
    return this.#stopped;
  }

  #record(): ContainerRecord {
    const used = this.#engines.filter(({ isUsed }) => isUsed);
    return {
      id: this.#id,
      engines: used.map(({ host, anonymousVolumes }) => ({ host, anonymousVolumes: [...anonymousVolumes] })),
    };
  }

  async #listen(tags: Cleanup): Promise<void> {
    const { scratch, overlay, hosts = [] } = this.#build;
    const directory = this.#shortPathOf(scratch);
    const known = knownEngines(hosts).map((each, index) => ({ ...each, socket: join(directory, `.${index}.sock`) }));
    const local = known.flatMap(({ address, socket }) =>
      [socketOf(address) ?? []].flat().map((path) => [path, realPathOf(socket)] as const),
    );
    const namespace = await BuildNamespace.open(createNewDirectory(join(scratch, '.binds')), overlay);
    const scope = this.#scope(namespace, new Map(local), tags);
    const save = (): void => writeAtomically(join(scratch, UNDO_FILE), JSON.stringify(this.#record()));
    for (const { host, socket } of known) {
      const engine = new BuildEngine(host, scope, save);
      this.#engines.push(engine);
      const close = await startProxy(socket, handlerOf(engine));
      this.#proxies.add({ name: socket, remove: close, exists: () => false });
    }
    for (const [path, socket] of local) if (isSocket(path)) namespace?.add(socket, path);
    if (!isDisposable())
      for (const path of OTHER_SOCKETS.filter(isSocket)) namespace?.add('/dev/null', realPathOf(path));
    [this.#namespace, this.#binds] = [namespace, scope.binds];
    this.#route(known);
  }

  #shortPathOf(directory: string): string {
    if (Buffer.byteLength(directory) <= MAX_DIRECTORY_BYTES) return directory;
    const link = join(this.#proxies.scratch({ parent: '/tmp' }).path, 'link');
    symlinkSync(directory, link);
    return link;
  }

  #scope(namespace: BuildNamespace | undefined, proxies: ReadonlyMap<string, string>, tags: Cleanup): BuildScope {
    const { trees, scratch, overlay, lines, settings, version, usesWorkingTree, pushable = [] } = this.#build;
    const text = {
      lines,
      settings: settings.map(({ name }) => textOf(join(trees.old, name))).join('\n'),
    };
    const binds = new BindMounts({
      ...{ scratch, overlay, namespace, proxies, trees: usesWorkingTree ? undefined : trees },
      isOnlyMounted: (path, isOfCompose) => isOnlyMounted(text, path, isOfCompose),
    });
    return {
      ...{ id: this.#id, binds, tags, pushable, cacheNamespace: `hearsay-${version.slice(0, 12)}` },
      networkClient: findNetworkClient(text),
      withhold: (what) => void this.#withheld.add(what),
      onError: (error) => {
        if (error instanceof RefusalError) this.#refusal ??= error;
      },
    };
  }

  #route(known: readonly (KnownEngine & { socket: string })[]): void {
    const proxies = Object.fromEntries(
      known.flatMap(({ address, socket }) =>
        [address, `unix://${realPathOf(socket)}`].map((key) => [key, `unix://${socket}`]),
      ),
    );
    const [docker, podman] = [defaultEngine(), podmanEngine()].map((each) => each && proxies[each.address]);
    writeWrappers(this.#wrappers, { proxies, docker, podman });
    const nowhere = isDisposable() ? undefined : `unix://${join(this.#wrappers, 'none')}`;
    this.#variables = {
      ...{
        DOCKER_HOST: docker,
        DOCKER_CONTEXT: undefined,
        DOCKER_TLS: undefined,
        DOCKER_TLS_VERIFY: undefined,
        DOCKER_CERT_PATH: undefined,
      },
      ...((podman ?? nowhere) && { CONTAINER_HOST: podman ?? nowhere, CONTAINER_CONNECTION: undefined }),
      // Its reaper would be a privileged container, and hearsay removes the containers anyway.
      TESTCONTAINERS_RYUK_DISABLED: 'true',
      ...(docker && isDisposable() && keepBuilder(this.#wrappers, docker)),
    };
  }
}

/** Buildx remembers the selected builder for one address of the engine, as docker/setup-buildx-action leaves it. */
function keepBuilder(directory: string, address: string): Environment {
  const [users, own] = [
    process.env.BUILDX_CONFIG || join(configDirectoryOf(process.env), 'buildx'),
    join(directory, '.buildx'),
  ];
  const current = jsonOf(join(users, 'current'));
  if (!current?.Name || !existsSync(join(users, 'instances'))) return {};
  mkdirSync(own);
  symlinkSync(join(users, 'instances'), join(own, 'instances'));
  writeFileSync(join(own, 'current'), JSON.stringify({ ...current, Key: address }));
  return { BUILDX_CONFIG: own };
}
