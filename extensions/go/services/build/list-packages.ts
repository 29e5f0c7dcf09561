/** What `go list` knows about the packages of a program. */
import { type GoResult, parseObjects } from '../../../sandbox/go-command.ts';
import { moduleRefusal } from './module-refusals.ts';

export interface GoModule {
  readonly Path: string;
  readonly Version?: string;
  readonly Dir: string;
  readonly Main?: boolean;
  readonly GoVersion?: string;
  readonly Replace?: GoModule;
}

export interface GoPackage {
  readonly ImportPath: string;
  readonly Name?: string;
  readonly Dir?: string;
  readonly Standard?: boolean;
  readonly Module?: GoModule;
  readonly Imports?: readonly string[];
  readonly GoFiles?: readonly string[];
  readonly SFiles?: readonly string[];
  readonly EmbedFiles?: readonly string[];
  readonly DefaultGODEBUG?: string;
  /** Files that build constraints exclude, and those that import "C". */
  readonly IgnoredGoFiles?: readonly string[];
  readonly InvalidGoFiles?: readonly string[];
  readonly Error?: { readonly Err: string; readonly Pos?: string };
}

/** Runs a go subcommand with the flags and the environment of the build. */
export type RunInBuild = (subcommand: string, args: readonly string[]) => GoResult;

/** Go reports a missing embedded file only if EmbedFiles is requested. */
const FIELDS =
  'ImportPath,Name,Dir,Standard,Module,Imports,GoFiles,SFiles,IgnoredGoFiles,InvalidGoFiles,EmbedFiles,DefaultGODEBUG,Error';

/** With `-deps`, each package comes after those that it imports. `given` names the program in errors. */
export function listPackages(run: RunInBuild, args: readonly string[], given: string): GoPackage[] {
  const { isOk, stdout, stderr } = run('list', ['-e', `-json=${FIELDS}`, ...args]);
  if (!isOk) throw moduleRefusal(stderr, given);
  return parseObjects<GoPackage>(stdout);
}
