import type { Data } from '../../../impl/protocol.ts';
import type { CommandLine } from '../systems/command-line.ts';
import type { Member } from './member.ts';

/** How `--config` reads the system's own configuration. */
export interface ConfigImportCapability<Settings> {
  /**
   * Parses the system's native configuration file (`--config`), and reads the files that it names with
   * `files.read(path)`. Throws if `text` is not such a file.
   */
  readConfig?(text: string, files?: ConfigFiles, version?: string): ConfigTaken;
  /**
   * Reads back the configuration of a member that was started with `--config`, as `{ KEY: { configured, effective } }`.
   * Equal values must be equal texts, without secrets. `effective` is undefined for a key that the system does not
   * report. Differences become a caveat.
   */
  readBackConfig?(member: Member<Settings>): Promise<{
    readonly [key: string]: { readonly configured: string; readonly effective: string | undefined };
  }>;
  /**
   * For a system that is configured by flags: a regular expression for one that other programs do not have. hearsay
   * then finds the server's command in a script or other file, and `readConfig` gets only its flags, one per line.
   */
  readonly ownFlag?: RegExp | undefined;
  /** For a system with both a file and flags: translates its command line into texts for `readConfig`. */
  readonly commandLine?: CommandLine | undefined;
  /**
   * Names the file of `--config` in errors, such as `a redis.conf`. Defaults to `the file with the settings of NAME`.
   */
  readonly configFile?: string | undefined;
}

/** The files that a configuration refers to. */
export interface ConfigFiles {
  /** Returns the text of the file that the configuration names `path`, or undefined if it is not found. */
  read(path: string): string | undefined;
}

/** What `readConfig` imports from the system's native configuration file. */
export interface ConfigTaken {
  /** The adapter settings that the file sets, by name. Claims and time bounds are derived from them. */
  readonly settings?: { readonly [name: string]: Data };
  /**
   * The remaining lines, passed through to the system. They are stored in plans, which may be shared or untrusted, so
   * they must not contain passwords or refer to other files or programs. `readConfig` must return them unchanged when
   * given them as input.
   */
  readonly lines: readonly string[];
  /**
   * The keys that were left out of the import, each with a short reason. Any reason but `set by hearsay`,
   * `replaced for the run` and `no effect on results` becomes a caveat of the results.
   */
  readonly left?: { readonly [name: string]: string };
}
