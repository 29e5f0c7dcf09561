/** Removes what building another revision has created, and verifies that it is gone. */
import { existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';

interface Created {
  readonly name: string;
  remove(): unknown;
  exists(): boolean | Promise<boolean>;
}

export class Cleanup {
  readonly #created: Created[] = [];

  add(created: Created): void {
    this.#created.unshift(created);
  }

  temporaryDirectory(parent: string): string {
    const path = realpathSync(mkdtempSync(join(parent, 'hearsay-')));
    this.add({ name: path, remove: () => rmSync(path, { recursive: true }), exists: () => existsSync(path) });
    return path;
  }

  /** Removes the newest first. Resolves to the names of what may be left, and never rejects. */
  async run(): Promise<string[]> {
    const left: string[] = [];
    for (const { name, remove, exists } of this.#created.splice(0)) {
      await Promise.allSettled([Promise.resolve().then(remove)]);
      if (
        await Promise.resolve()
          .then(exists)
          .catch(() => true)
      )
        left.push(name);
    }
    return left;
  }
}
