/** The identity of what a run tested, as stored in its summary. All digests are SHA-256 in hex. */

export interface BuildPart {
  readonly kind: 'binary' | 'image' | 'module' | 'adapter' | 'file' | 'package' | 'hearsay' | 'cluster';
  /** For display only: a file's name, an image's tag. */
  readonly name: string;
  /** Covers the part and what it imports. For an image it is the id. Undefined if the part cannot be identified. */
  readonly digest?: string | undefined;
  /** Of a Go program in the simulator. */
  readonly module?: BuiltModule | undefined;
}

/** The Go module under test, as it was built: a published version, or a directory. */
export interface BuiltModule {
  readonly path: string;
  readonly version?: string | undefined;
  readonly directory?: string | undefined;
  /** Of the git repository that has the directory. */
  readonly revision?: Revision | undefined;
  /** The optional files of the glue that do not compile with it. */
  readonly leftOut?: readonly string[] | undefined;
}

export interface Revision {
  readonly commit: string;
  /** The digest of the uncommitted changes to tracked files, if there are any. */
  readonly changes?: string | undefined;
}

export interface Build {
  /**
   * Covers the parts, the configuration, the revision and hearsay itself. Random if a part cannot be identified, so it
   * never matches.
   */
  readonly digest: string;
  /** The most specific first. */
  readonly parts: readonly BuildPart[];
  /** The digest of the settings, the configuration file, the members' command, `--strict` and the upgrade. */
  readonly configuration: string;
  /** Of the git repository that has the build. */
  readonly revision?: Revision | undefined;
}

export const isIdentified = ({ parts }: Pick<Build, 'parts'>): boolean =>
  parts.every(({ digest }) => digest !== undefined);

/** Whether both are known to have the same content and configuration, whatever their paths and revisions. */
export function isSameBuild(a: Build | undefined, b: Build | undefined): boolean {
  if (a === undefined || b === undefined || !isIdentified(a)) return false;
  const contentOf = ({ parts, configuration }: Build) => [configuration, ...parts.map(({ digest }) => digest)].join();
  return contentOf(a) === contentOf(b);
}

/** Whether a stored value has the shape of a build. */
export function isBuild(value: unknown): value is Build {
  const { digest, configuration, parts, revision } = (value ?? {}) as Partial<Build>;
  if (!Array.isArray(parts)) return false;
  const ofParts = parts.flatMap((part) => [part?.name, part?.digest === undefined ? '' : part.digest]);
  return [digest, configuration, revision === undefined ? '' : revision?.commit, ...ofParts].every(
    (text) => typeof text === 'string',
  );
}
