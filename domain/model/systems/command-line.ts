/**
 * How a server's command line configures it. With this, `--config` reads units, scripts, Compose files and manifests.
 */

/** The files that a server would see. Both methods return undefined for what is not found. */
export interface ServerFiles {
  read(path: string): string | undefined;
  /** The names in a directory. `*` stands for those of a volume whose content is unknown. */
  list(path: string): readonly string[] | undefined;
}

export interface ServerStart {
  readonly args: readonly string[];
  readonly variables: ReadonlyMap<string, string>;
  readonly files: ServerFiles;
  /** Set if the entry point of this image runs first. */
  readonly image?: string | undefined;
  /** Set if the command names the program, so that the entry point adds no arguments. */
  readonly isDirect?: boolean;
}

export interface NativeConfig {
  /** Texts for `readConfig`. Later ones override earlier ones. */
  readonly texts: readonly string[];
  /** What could not be translated, as in `ConfigTaken`. */
  readonly left: Readonly<Record<string, string>>;
}

export interface CommandLine {
  /** Matches the name of the server's program or image, without directory or version. */
  readonly program: RegExp;
  /** Matches a flag that other programs do not have. */
  readonly ownFlag: RegExp;
  /**
   * Matches a client's command that reconfigures the running server. The match is printed, so it must end before the
   * arguments.
   */
  readonly reconfiguration?: RegExp;
  /** Those of the files that the server reads from a directory. Defaults to `.json`. */
  readonly extensions?: readonly string[];
  /**
   * Turns `{ args, variables, files }` into the `texts` for `readConfig`, and what it `left` out. Returns undefined if
   * the arguments start no server, as with "--version".
   */
  translate(start: ServerStart): NativeConfig | undefined;
  /** Joins texts that must be read as one. If omitted, each is read alone. */
  join?(texts: readonly string[]): string;
}

export const NOT_FOUND = 'file not found';
export const ENTRY_POINT = "the image's entry point is not run";

/**
 * Returns the placeholder for a value that is unknown or secret. It is a plain word in every syntax that it passes
 * through.
 */
export const unresolved = (name: string): string => `__unresolved_${name.replace(/\W/g, '_')}_end__`;

const PLACEHOLDER = /__unresolved_(\w*?)_end__/g;

export const unresolvedIn = (text: string): string[] => [...text.matchAll(PLACEHOLDER)].map(([, name]) => `$${name}`);

export const isUnresolved = (text: string): boolean => unresolvedIn(text).length > 0;

export const withVariableNames = (text: string): string => text.replace(PLACEHOLDER, '$$$1');

/**
 * Names arguments that are neither a flag nor its value. It does not quote them, because they may be part of a
 * password.
 */
export const strayArguments = (args: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    args.flatMap((arg) =>
      isUnresolved(arg) ? unresolvedIn(arg).map((name) => [name, 'not resolved']) : [['an argument', 'not a flag']],
    ),
  );
