/**
 * Decides what a container gets for a path of the host. It may write to the clone, and read the rest. For any other
 * path that it would write to, it gets a stand-in, which the build's own processes must then see too.
 */
import { existsSync, mkdirSync, readdirSync, renameSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import type Docker from 'dockerode';
import { attempt } from '../../../../util/attempt.ts';
import { removeDirectory } from '../../../host/directories.ts';
import type { Overlay } from '../../isolation/overlay.ts';
import { entriesBelow, realPathOf, statsOf, textOf } from '../../paths.ts';
import { inOldTree, isInside, type Trees } from '../../trees.ts';
import { knownEngine, socketOf } from '../engines.ts';
import { refuse } from '../refusal.ts';
import type { BuildNamespace } from './build-namespace.ts';
import { fillStandIn } from './copy-directory.ts';

export interface BindRequest {
  readonly isReadOnly: boolean;
  readonly isOfCompose: boolean;
}

interface MountingEngine {
  readonly host: string;
  readonly scope: { withhold(what: string): void };
  usersContainers(): Promise<Docker.ContainerInfo[]>;
}

export interface BindContext {
  /** Undefined if the build is meant to write to the working tree. */
  readonly trees: Trees | undefined;
  readonly scratch: string;
  /** Its shadows receive the stand-ins, as output of the build. Without it, there are no stand-ins. */
  readonly overlay: Overlay | undefined;
  readonly namespace: BuildNamespace | undefined;
  /** The socket of each engine's proxy, by the socket of the engine. */
  readonly proxies: ReadonlyMap<string, string>;
  /** Whether the build's own commands leave the path to its containers. */
  isOnlyMounted(path: string, isOfCompose: boolean): boolean;
}

/** Devices, the kernel's files, and the sockets of services, which a read-only mount does not protect. */
const SYSTEM = /^\/((dev(?!\/shm\/)|proc|sys|(var\/)?run)(\/|$)|$)/;
const HARMLESS_DEVICE = /^\/dev\/(null|zero|u?random)$/;
/** Where Docker Desktop forwards the user's SSH agent. */
const DESKTOP_AGENT = '/run/host-services/ssh-auth.sock';

const overlaps = (a: string, b: string): boolean => isInside(a, b) || isInside(b, a);

export class BindMounts {
  readonly #context: BindContext;
  readonly #startMs = Date.now();
  /** By the path that they stand in for. */
  readonly #standIns = new Map<string, string>();
  readonly #shared = new Set<string>();
  #last: Promise<unknown> = Promise.resolve();

  constructor(context: BindContext) {
    this.#context = context;
  }

  isOwn(path: string): boolean {
    return isInside(path, this.#context.scratch);
  }

  /** Rejects with a RefusalError. One request is decided at a time, since two may name the same directory. */
  sourceFor(given: string, request: BindRequest, engine: MountingEngine): Promise<string> {
    const source = this.#last.then(() => this.#decide(given, request, engine));
    this.#last = source.catch(() => undefined);
    return source;
  }

  get #running(): BuildNamespace | undefined {
    return this.#context.namespace?.isRunning ? this.#context.namespace : undefined;
  }

  async #decide(given: string, request: BindRequest, engine: MountingEngine): Promise<string> {
    const { trees, proxies, scratch, overlay } = this.#context;
    const real = (await this.#running?.run('realpath', '-m', '--', given)) ?? realPathOf(resolve('/', given));
    const path = trees === undefined ? real : inOldTree(real, trees);
    const isLocal = socketOf(knownEngine(engine.host).address) !== undefined;
    const proxy = proxies.get(path);
    if (proxy !== undefined && isLocal) return proxy;
    const agent = realPathOf(process.env.SSH_AUTH_SOCK || DESKTOP_AGENT);
    if (this.isOwn(path) || HARMLESS_DEVICE.test(path) || [agent, DESKTOP_AGENT].includes(path)) return path;
    const [covered, standIn] = [...this.#standIns].findLast(([each]) => isInside(path, each)) ?? [];
    if (covered !== undefined && standIn !== undefined) return join(standIn, relative(covered, path));
    const refused = (what: string): string => {
      refuse(what);
      return given;
    };
    if (SYSTEM.test(path) || statsOf(path)?.isSocket()) return refused(`a mount of ${given}`);
    const isWritten = [...this.#standIns.keys()].some((each) => isInside(each, path)) || this.#isShadowed(path);
    if (request.isReadOnly && !isWritten && (existsSync(path) || !isLocal)) {
      const hole = holeBelow(path, [...proxies.keys()]);
      this.#shared.add(path);
      return hole === undefined ? path : refused(`a mount of ${given}, which includes ${hole}`);
    }
    if (isLocal && !overlay?.covers(path) && this.#isTemporary(path)) return path;
    // A container that reads the user's directory would miss what another writes to the stand-in.
    const isApart = ![scratch, trees?.working ?? scratch, ...this.#shared].some((each) => isInside(each, path));
    const made = isLocal && isApart && overlay ? await this.#standIn(path, request, engine, overlay) : undefined;
    return made ?? refused(`a ${request.isReadOnly ? '' : 'writable '}mount of ${given}`);
  }

  /** Whether the build has written below the path in its overlay, which the engine does not see. */
  #isShadowed(path: string): boolean {
    const shadow = this.#context.overlay?.shadowOf(path) ?? '';
    return statsOf(shadow)?.isFile() || entriesBelow(shadow, (entry) => !entry.isDirectory()).length > 0;
  }

  /** Whether it lies in a directory that the build has made, as with mktemp. */
  #isTemporary(path: string): boolean {
    const root = [tmpdir(), '/tmp'].map(realPathOf).find((each) => isInside(path, each) && path !== each);
    const stats = root && attempt(() => statSync(join(root, relative(root, path).split('/')[0] ?? '')));
    // Where a file system keeps no time of birth, Node reports 0.
    return !!stats && stats.uid === process.getuid?.() && stats.birthtimeMs >= this.#startMs;
  }

  /** Resolves to undefined if the build's processes might read the user's directory in place of the stand-in. */
  async #standIn(
    path: string,
    { isOfCompose }: BindRequest,
    engine: MountingEngine,
    overlay: Overlay,
  ): Promise<string | undefined> {
    const namespace = this.#running;
    if (namespace && overlay.covers(path) && !existsSync(path)) {
      // The overlay has it all, and unlike a mount point, the build can remove it again.
      if (statsOf(overlay.shadowOf(path)) || (await namespace.run('mkdir', '-p', path)) !== undefined)
        return overlay.shadowOf(path);
    }
    const mounts = (await engine.usersContainers()).flatMap(({ Mounts }) => Mounts);
    const isInUse = mounts.some(({ Source, RW }) => RW && Source && overlaps(realPathOf(Source), path));
    const standIn = join(this.#context.scratch, `.stand-in-${this.#standIns.size}`, basename(path));
    removeDirectory(standIn);
    const isComplete = await fillStandIn(namespace?.viewOf(path) ?? path, standIn, isInUse);
    if (!existsSync(standIn)) return undefined;
    const isOnlyMounted = this.#context.isOnlyMounted(path, isOfCompose);
    // The build may need the tools in a directory that was too large to copy.
    const isBound = (isComplete || !isOnlyMounted) && (await namespace?.bind(standIn, path));
    if (!isBound && !isOnlyMounted) return undefined;
    if (!isComplete) engine.scope.withhold(`the files in ${path}`);
    this.#standIns.set(path, standIn);
    return standIn;
  }

  /** Call it once the containers are gone. */
  moveToShadows(): void {
    for (const [path, standIn] of this.#standIns) {
      const shadow = this.#context.overlay?.shadowOf(path) ?? '';
      this.#context.overlay?.createParents(dirname(path));
      mkdirSync(dirname(shadow), { recursive: true });
      removeDirectory(shadow);
      renameSync(standIn, shadow);
    }
    this.#standIns.clear();
  }
}

/** Returns a socket or another mount below a path. Before Docker 25, such a mount stays writable. */
function holeBelow(path: string, sockets: readonly string[]): string | undefined {
  const mounts = [...textOf('/proc/self/mounts').matchAll(/^\S+ (\S+) \S+ rw/gm)].map(([, target = '']) => target);
  const children = (attempt(() => readdirSync(path, { withFileTypes: true })) ?? []).filter((each) => each.isSocket());
  const bound = textOf('/proc/net/unix').match(/(?<= )\/.*/g) ?? [];
  return [...sockets, ...bound, ...mounts, ...children.map(({ name }) => join(path, name))].find(
    (each) => each !== path && isInside(each, path),
  );
}
