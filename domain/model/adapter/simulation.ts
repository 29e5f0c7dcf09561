import type { SystemApi } from '../systems/system-api.ts';
import type { Member } from './member.ts';

/** How a Go program runs in the simulator. */
export interface SimulationCapability<Settings> {
  /**
   * The program's Go source, for `--cluster sim`: a directory relative to the adapter's file, or `import/path@version`.
   * The adapter must then reach members with `fetch` alone.
   */
  readonly go?: string | GoSource | undefined;
  /** The actions and options from which a search in the simulator samples. */
  readonly api?: SystemApi<Member<Settings>> | undefined;
}

/** A Go program to build for the simulator. */
export interface GoSource {
  /**
   * A main package: a directory relative to the adapter's file, or `import/path@version`. It is built with its own
   * module's go.mod and go.sum.
   */
  readonly package: string;
  /**
   * The dependency that is under test, if the main package only runs a library. By default it is the main package's own
   * module.
   */
  readonly module?: string | undefined;
  /**
   * The packages whose statement coverage a search reports, as `import/path` or `import/path/...`. By default, those of
   * `module`.
   */
  readonly cover?: readonly string[] | undefined;
  /** The path of a Go file that is compiled into the main package. */
  readonly glue?: string | undefined;
  /** The content of files to add to the main module, by their path within it. */
  readonly files?: Readonly<Record<string, string>> | undefined;
  /** Changes to modules of the build. The originals are not written to. */
  readonly patches?: Patches | undefined;
  /** Build tags. The tag `hearsay` is always set. */
  readonly tags?: readonly string[] | undefined;
}

/** By module path, then by path within the module. */
export type Patches = Readonly<Record<string, Readonly<Record<string, FilePatch>>>>;

/**
 * A file's new content, or replacements in it. Each old text must occur in the file, and is replaced wherever it does.
 */
export type FilePatch = string | readonly (readonly [old: string, replacement: string])[];
