/**
 * A copy-on-write view of this machine, in a private mount namespace. A command there reads the user's files, and what
 * it writes goes to their shadows in a scratch directory. Needs Linux, and root or user namespaces.
 */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { attempt } from '../../../util/attempt.ts';
import { environmentFor } from '../../../util/environment.ts';
import type { Scratch } from '../../host/scratch.ts';
import { entriesBelow, lineageOf, realPathOf, statsOf } from '../paths.ts';
import { isInside } from '../trees.ts';

/** Devices and the sockets of services, which do not work through an overlay, and Nix's store, which a service writes. */
const NEVER_COVERED = /^\/(proc|sys|run|nix|dev(?!\/shm))(\/|$)/;

/**
 * Paths are reached through links in the current directory, which needs no quoting and stays below the new mounts.
 * `volatile` spares a sync of the whole disk, and needs a new work directory each time (Documentation/filesystems/overlayfs).
 */
const MOUNT = `cover() {
  mount -n -t overlay -o "lowerdir=$1/lower,upperdir=$1/upper,workdir=$(mktemp -d "$1/XXXXXX"),$options" -c overlay "$1/lower/"
}
start=$PWD options=volatile,index=off,$2; cd "$1"; shift 2`;
const PROBE = `${MOUNT}
for layer in layer-*; do if cover "$layer"; then echo "$layer"; touch "$layer/works"; fi; done`;
const ENTER = `${MOUNT}
for hole in hole-*; do mount -n -c --rbind "$(readlink "$hole/path")" "$hole/real"; done
for works in layer-*/works; do cover "$(dirname "$works")"; done
for hole in hole-*; do mount -n -c --rbind "$hole/real" "$(readlink "$hole/path")"; done
cd "$start"; exec "$@"`;

export class Overlay {
  readonly #scratch: Scratch;
  readonly #mounts: string;
  readonly #shadows: string;
  #roots: readonly string[] = [];
  #holes: readonly string[] = [];

  /** It covers nothing until it is opened. */
  constructor(scratch: Scratch) {
    this.#scratch = scratch;
    this.#mounts = join(scratch.path, '.mounts');
    this.#shadows = join(scratch.path, '.shadows');
  }

  get roots(): readonly string[] {
    return this.#roots;
  }

  get isOpen(): boolean {
    return this.#roots.length > 0;
  }

  /** The words before a command that runs in the overlay. */
  get prefix(): string[] {
    return this.isOpen ? this.prefixWith([]) : [];
  }

  /** `inner` are the words of a program that may mount there, and that then runs its arguments. */
  prefixWith(inner: readonly string[]): string[] {
    const asUser = ['unshare', `--map-user=${process.getuid?.()}`, `--map-group=${process.getgid?.()}`];
    return [...this.#inNamespace(ENTER), ...inner, ...(process.getuid?.() === 0 ? [] : asUser)];
  }

  /** Covers `only`, or else as much as it can. Writes are expected at `places`, and those to `holes` are real. */
  async open(places: readonly string[], holes: readonly string[], only?: readonly string[]): Promise<void> {
    if (process.platform !== 'linux' || only?.length === 0) return;
    const roots = only ?? rootsFor(places);
    for (const [index, root] of roots.entries()) {
      this.#link(`layer-${index}/lower`, root);
      this.#link(`layer-${index}/upper`, `../../.shadows${root}`);
    }
    for (const path of [...roots, ...places]) this.createParents(path);
    // The scratch directory is the last, since it has the other mounts.
    this.#holes = [...holes.filter((path) => existsSync(path)), this.#scratch.path];
    for (const [index, path] of this.#holes.entries()) {
      const real = join(this.#link(`hole-${String(index).padStart(3, '0')}/path`, path), 'real');
      if (statSync(path).isDirectory()) mkdirSync(real);
      else writeFileSync(real, '');
    }
    const { stdout = '' } = await this.#run(this.#inNamespace(PROBE));
    this.#roots = roots.filter((_, index) => stdout.split('\n').includes(`layer-${index}`));
    if ((await this.run('true')).failed) this.#roots = [];
  }

  covers(path: string): boolean {
    return this.#roots.some((root) => isInside(path, root)) && !this.#holes.some((hole) => isInside(path, hole));
  }

  shadowOf(path: string): string {
    return join(this.#shadows, path);
  }

  /** Creates the shadows of the directories up to `path`. In a user namespace, the kernel cannot copy those of others. */
  createParents(path: string): void {
    for (const directory of lineageOf(path)) {
      const [stats, shadow] = [statsOf(directory), this.shadowOf(directory)];
      if (!stats?.isDirectory() || existsSync(shadow)) continue;
      mkdirSync(shadow, { recursive: true });
      chmodSync(shadow, stats.mode | 0o700);
    }
  }

  /** Returns the files and links whose shadows were written since a file time. */
  writtenSince(startMs: number): string[] {
    return entriesBelow(this.#shadows, (entry) => entry.isFile() || entry.isSymbolicLink())
      .filter((shadow) => (statsOf(shadow)?.ctimeMs ?? 0) >= startMs)
      .map((shadow) => shadow.slice(this.#shadows.length));
  }

  run(...command: string[]) {
    return this.#run([...this.prefix, ...command]);
  }

  #run([file = '', ...args]: readonly string[]) {
    const { path: cwd, marker } = this.#scratch;
    return execa(file, args, { cwd, reject: false, stdin: 'ignore', ...environmentFor('command', marker) });
  }

  #inNamespace(script: string): string[] {
    const [flags, option] = process.getuid?.() === 0 ? [[], 'metacopy=off'] : [['--map-root-user'], 'userxattr'];
    return [
      'unshare',
      ...flags,
      '--mount',
      '--propagation=private',
      'bash',
      '-ec',
      script,
      'overlay',
      this.#mounts,
      option,
    ];
  }

  /** Returns the link's directory. */
  #link(name: string, target: string): string {
    const path = join(this.#mounts, name);
    mkdirSync(dirname(path), { recursive: true });
    symlinkSync(target, path);
    return dirname(path);
  }
}

/** An overlay hides the mounts below it, so each root is the highest directory that has none. */
function rootsFor(places: readonly string[]): string[] {
  const types = new Map(
    readFileSync('/proc/self/mounts', 'utf8')
      .split('\n')
      .map((line) => {
        const [, path = '', type = ''] = line.split(' ');
        return [path.replace(/\\(\d{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8))), type];
      }),
  );
  const hasNoMounts = (path: string): boolean => ![...types.keys()].some((mount) => mount.startsWith(`${path}/`));
  // Another file system may be a remote one that does not respond.
  const childrenOf = (parent: string): string[] =>
    (attempt(() => readdirSync(parent)) ?? [])
      .map((name) => join(parent, name))
      .filter((path) => /^(ext[34]|xfs|btrfs|zfs|tmpfs|)$/.test(types.get(path) ?? ''));
  const partsOf = (path: string): string[] =>
    hasNoMounts(path) || NEVER_COVERED.test(path) ? [path] : childrenOf(path).flatMap(partsOf);
  const children = [...childrenOf('/'), ...partsOf(realPathOf(homedir()))];
  const roots = [...places, ...children].flatMap((path) => lineageOf(path).find(hasNoMounts) ?? []);
  return [...new Set(roots)].filter((root) => !NEVER_COVERED.test(root) && statsOf(root)?.isDirectory());
}
