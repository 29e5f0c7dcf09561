/** The identity of what a run tested, as stored in its summary. All digests are SHA-256 in hex. */

import * as z from 'zod';
import type { Inferred } from '../inferred.ts';

export type Revision = Inferred<typeof revision>;
const revision = z.object({
  commit: z.string(),
  /** The digest of the uncommitted changes to tracked files, if there are any. */
  changes: z.string().optional(),
});

/** The Go module under test, as it was built: a published version, or a directory. */
export type BuiltModule = Inferred<typeof builtModule>;
const builtModule = z.object({
  path: z.string(),
  version: z.string().optional(),
  directory: z.string().optional(),
  /** Of the git repository that has the directory. */
  revision: revision.optional(),
  /** The optional files of the glue that do not compile with it. */
  leftOut: z.array(z.string()).optional(),
});

export type BuildPart = Inferred<typeof buildPart>;
const buildPart = z.object({
  kind: z.enum(['binary', 'image', 'module', 'adapter', 'file', 'package', 'hearsay', 'cluster']),
  /** For display only: a file's name, an image's tag. */
  name: z.string(),
  /** Covers the part and what it imports. For an image it is the id. Undefined if the part cannot be identified. */
  digest: z.string().optional(),
  /** Of a Go program in the simulator. */
  module: builtModule.optional(),
});

export type Build = Inferred<typeof buildSchema>;
export const buildSchema = z.object({
  /**
   * Covers the parts, the configuration, the revision and hearsay itself. Random if a part cannot be identified, so it
   * never matches.
   */
  digest: z.string(),
  /** The most specific first. */
  parts: z.array(buildPart),
  /** The digest of the settings, the configuration file, the members' command, `--strict` and the upgrade. */
  configuration: z.string(),
  /** Of the git repository that has the build. */
  revision: revision.optional(),
});
