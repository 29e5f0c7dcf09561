/**
 * How the core uses an extension without importing it. The core declares a point with the contract that it needs, an
 * extension's index.ts provides it, and each entry point installs the list in extensions/builtins.ts. Nothing of an
 * extension is loaded before a point is.
 */
import { InvariantError, UnavailableError } from '../../util/errors.ts';

export interface Contribution {
  readonly point: ExtensionPoint<unknown>;
  load(): Promise<unknown>;
}

/** Imports an extension's index.ts. */
export type Extension = () => Promise<{ readonly contributions: readonly Contribution[] }>;

/** Set once for each thread. */
let installed: readonly Contribution[] = [];

export async function installExtensions(extensions: readonly Extension[]): Promise<void> {
  installed = (await Promise.all(extensions.map((load) => load()))).flatMap(({ contributions }) => contributions);
}

/** Loads the points that synchronous code reads. */
export async function preloadExtensions(): Promise<void> {
  for (const { point } of installed) if (point.isPreloaded) await point.load();
}

export class ExtensionPoint<T> {
  /** Completes "this build of hearsay has no ...". */
  readonly what: string;
  readonly isPreloaded: boolean;
  #loaded: readonly T[] | undefined;

  constructor(what: string, { isPreloaded = false } = {}) {
    this.what = what;
    this.isPreloaded = isPreloaded;
  }

  providedBy(load: () => Promise<T>): Contribution {
    return { point: this, load };
  }

  get #contributions(): Contribution[] {
    return installed.filter(({ point }) => point === this);
  }

  /** Resolves to what the extensions provide, in the order of their list. */
  async load(): Promise<readonly T[]> {
    this.#loaded ??= (await Promise.all(this.#contributions.map(({ load }) => load()))) as T[];
    return this.#loaded;
  }

  /** For a point with a single provider. Rejects with an UnavailableError if it has none. */
  async loadOne(): Promise<T> {
    await this.load();
    return this.one;
  }

  /** Empty until the point is loaded. */
  get loaded(): readonly T[] {
    return this.#loaded ?? [];
  }

  /** Undefined if no extension provides it. */
  get optional(): T | undefined {
    if (this.#loaded === undefined && this.#contributions.length > 0)
      throw new InvariantError(`${this.what} was not loaded`);
    return this.loaded[0];
  }

  get one(): T {
    const provided = this.optional;
    if (provided !== undefined) return provided;
    throw new UnavailableError(`this build of hearsay has no ${this.what}`, undefined, 'install the whole package');
  }
}
