import type { AdapterCore } from './core.ts';

/** How the program is found, and how it runs in an image. */
export interface InstallationCapability<Settings> {
  /** Alternative names of the executable in other packages and images. */
  readonly otherPrograms?: readonly string[] | undefined;
  /** Tells the user how to get the program. */
  readonly install?: string;
  /** The flag that makes the program print its version and exit, such as "--version". Results record that version. */
  readonly versionFlag?: string | undefined;
  /**
   * Overrides `program`, `command`, `versionFlag` or `workloads` under `--image`. An empty `program` runs the image's
   * own command.
   */
  readonly inImage?: Partial<ImageOverrides<Settings>> | undefined;
  /**
   * Local directories that the program reads besides its libraries, such as /usr/share/NAME. They are included when
   * hearsay builds an image from the program; missing ones are skipped.
   */
  readonly dataFolders?: readonly string[] | undefined;
}

type ImageOverrides<Settings> = Pick<AdapterCore<Settings>, 'program' | 'command' | 'workloads'> &
  Pick<InstallationCapability<Settings>, 'versionFlag'>;
