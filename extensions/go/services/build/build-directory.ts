/**
 * The directory in which one program is built. Sources stay where they are: `modules/` has symbolic links to them, and
 * changes are overlays. Go records the path of a replaced module in the binary, so only relative paths to these links
 * keep the binary, and thereby the history, independent of where the sources are.
 */
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { removeFile } from '../../../../harness/host/directories.ts';
import { removeEntry } from '../../../sandbox/build-cache.ts';

export class BuildDirectory {
  readonly path: string;
  /** By the path that Go sees, the file that it reads instead; '' hides the file. */
  readonly #overlay = new Map<string, string>();
  #fileCount = 0;

  /** Removes the links and overlays of the last build. */
  constructor(path: string) {
    this.path = path;
    for (const name of ['modules', 'files']) {
      removeEntry(join(path, name));
      mkdirSync(join(path, name));
    }
  }

  /** Makes `target` visible as a directory of `modules/`, and returns that path. `name` may be any text. */
  link(name: string, target: string): string {
    const path = join(
      this.path,
      'modules',
      name.replace(/[^\w.-]/g, (char) => `_${char.charCodeAt(0).toString(16)}`),
    );
    removeFile(path);
    symlinkSync(target, path);
    return path;
  }

  /** Writes a file into this directory, and returns its path. */
  write(name: string, content: string): string {
    writeFileSync(join(this.path, name), content);
    return join(this.path, name);
  }

  /** Makes Go see `content` at `path`, or no file if it is undefined. */
  overlay(path: string, content: string | undefined): void {
    const file =
      content === undefined ? '' : this.write(join('files', `${this.#fileCount++}-${basename(path)}`), content);
    this.#overlay.set(path, file);
  }

  /** Makes Go see the existing `file` at `path`. */
  mount(path: string, file: string): void {
    this.#overlay.set(path, file);
  }

  /** Returns what Go sees at `path`. */
  readBytes(path: string): Buffer | undefined {
    const file = this.#overlay.get(path) ?? path;
    return existsSync(file) ? readFileSync(file) : undefined;
  }

  read(path: string): string | undefined {
    return this.readBytes(path)?.toString();
  }

  /** Writes the overlay as it is now, and returns the flag that applies it. */
  overlayFlag(): string {
    return `-overlay=${this.write('overlay.json', JSON.stringify({ Replace: Object.fromEntries(this.#overlay) }))}`;
  }
}
