/**
 * The protocols to load in addition to the built-in ones, as plain data so that another thread can load the same set.
 */
export interface ProtocolSources {
  /** Paths of custom protocols. */
  readonly files: readonly string[];
  /** `files` as the command spells them. `--against DIRECTORY` resolves the relative ones there. */
  readonly spellings?: readonly string[] | undefined;
  /** `files` for members that run the new version of an upgrade, if it is another module. */
  readonly newFiles?: readonly string[] | undefined;
  readonly builds?: ProtocolBuilds | undefined;
  readonly program?: SearchedProgram | undefined;
}

/** The values of `--binary` and `--upgrade-to`: a directory, MODULE@VERSION or a version. */
export interface OtherBuilds {
  readonly binary?: string | undefined;
  readonly upgradeTo?: string | undefined;
}

export interface ProtocolBuilds extends OtherBuilds {
  /** The builds apply to the Go protocols among these. */
  readonly protocols: readonly string[];
}

export const buildFlags = ({ binary, upgradeTo }: OtherBuilds = {}): string[] => [
  ...(binary === undefined ? [] : ['--binary', binary]),
  ...(upgradeTo === undefined ? [] : ['--upgrade-to', upgradeTo]),
];

/** A built program as plain data, so that worker threads need not rebuild it. */
export interface SearchedProgram {
  /** The value of `--program`. */
  readonly path: string;
  /** The result of `readProgram`. */
  readonly module: Uint8Array;
}
