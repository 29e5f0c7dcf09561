/** Finds what a build has written outside its checkout: in its overlay, or else by the files' times. */
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../../../util/attempt.ts';
import { lineageOf, statsOf } from '../paths.ts';
import { isInside } from '../trees.ts';
import type { Overlay } from './overlay.ts';

/** A build may name a directory as large as /usr. The search stops at this many entries, and takes the deepest last. */
const MAX_ENTRIES = 50_000;

export class OutsideFiles {
  /** The files whose shadows the build has written. */
  readonly shadowed: readonly string[];
  readonly #ancestors: ReadonlySet<string>;
  readonly #overlay: Overlay;
  readonly #startMs: number;
  readonly #scratch: string;

  /** `startMs` is the file time at which the build began. Use it before the next build starts. */
  constructor(overlay: Overlay, startMs: number, scratch: string) {
    this.shadowed = overlay.writtenSince(startMs);
    this.#ancestors = new Set(this.shadowed.flatMap(lineageOf));
    [this.#overlay, this.#startMs, this.#scratch] = [overlay, startMs, scratch];
  }

  /** Returns the written files at or below a real path, each with the file that has the build's content. */
  writtenAt(root: string): [file: string, own: string][] {
    if (!this.#isSearched(root)) return [];
    const shadowed = this.#ancestors.has(root) ? this.shadowed.filter((file) => isInside(file, root)) : [];
    return [
      // A daemon or a container writes the real files despite an overlay.
      ...this.unshadowedAt(root)
        .filter((file) => statsOf(file)?.isFile())
        .map((file): [string, string] => [file, file]),
      ...shadowed.map((file): [string, string] => [file, this.#overlay.shadowOf(file)]),
    ];
  }

  #isSearched(root: string): boolean {
    if (/^\/((proc|sys|run|dev(?!\/shm))(\/|$)|$)/.test(root)) return false;
    return !isInside(dirname(this.#scratch), root) && !isInside(root, this.#scratch);
  }

  /** Returns the real files and links at or below a path that were written during the build. */
  unshadowedAt(root: string): string[] {
    if (!this.#isSearched(root)) return [];
    const [queue, written] = [[root], [] as string[]];
    for (const path of queue) {
      const stats = statsOf(path);
      if ((stats?.isFile() || stats?.isSymbolicLink()) && stats.ctimeMs >= this.#startMs) written.push(path);
      if (stats?.isDirectory() && queue.length < MAX_ENTRIES)
        for (const name of attempt(() => readdirSync(path)) ?? []) queue.push(join(path, name));
    }
    return written;
  }
}
