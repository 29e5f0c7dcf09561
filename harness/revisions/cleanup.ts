/** Removes what building another revision has created, and verifies that it is gone. */
import { existsSync } from 'node:fs';
import { Scratch } from '../host/scratch.ts';

interface Created {
  readonly name: string;
  remove(): unknown;
  exists(): boolean | Promise<boolean>;
}

export class Cleanup {
  readonly #created: (Created | Cleanup)[] = [];

  add(created: Created): void {
    this.#created.unshift(created);
  }

  /** Runs `inner` at this place in the order, with all that is added to it until then. */
  include(inner: Cleanup): void {
    this.#created.unshift(inner);
  }

  /** Its processes are killed first, unless `mayRunOn` then says that they may stay. */
  scratch({ parent, mayRunOn }: { readonly parent?: string | undefined; mayRunOn?(): boolean } = {}): Scratch {
    const scratch = new Scratch(parent);
    const remove = (): void => {
      if (!mayRunOn?.()) scratch.killProcesses();
      scratch.remove();
    };
    this.add({ name: scratch.path, remove, exists: () => existsSync(scratch.path) });
    return scratch;
  }

  /** Removes the newest first. Resolves to the names of what may be left, and never rejects. */
  async run(): Promise<string[]> {
    const left: string[] = [];
    for (const created of this.#created.splice(0)) {
      if (created instanceof Cleanup) {
        left.push(...(await created.run()));
        continue;
      }
      const { name, remove, exists } = created;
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
