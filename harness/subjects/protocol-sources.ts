import type { ProtocolBuilds } from '../../extensions/go/services/other-builds.ts';
import type { SearchedProgram } from '../../extensions/maelstrom/searched-program.ts';

/** The protocols to load in addition to the built-in ones, as plain data so that another thread can load the same set. */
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
