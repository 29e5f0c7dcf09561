import type { MemberCommand } from './core.ts';
import type { Member } from './member.ts';

/** What a cluster needs before its first member starts. */
export interface PreparationCapability<Settings> {
  /**
   * Makes what members share, such as keys or a genesis file. Called once for each cluster, before any process starts.
   * It returns or resolves to JSON data, which `command` and `connect` get as the member's `prepared`.
   *
   * It runs on the user's machine, and may take up to 2 minutes. The result is not stored, so a replay gets a new one.
   * A part of it whose field is named like a secret, such as `token` or `privateKey`, is masked if a member prints it.
   * Before a run, hearsay also calls `command` and `connect` with a placeholder as `prepared`, to inspect them. If
   * `command` throws then, the run works, but its build is not identified. A search starts a new cluster for each plan.
   */
  prepareCluster?(cluster: NewCluster<Settings>): unknown;
  /**
   * The servers that members need and that are no members, such as a database, by name. They start in this order. A
   * search starts a new cluster for each plan.
   */
  readonly dependsOn?: { readonly [name: string]: Dependency<Settings> } | undefined;
}

/**
 * The cluster to prepare. It has no addresses, because faults change them. A foreign member is a cluster of its own.
 */
export interface NewCluster<Settings = unknown> extends Pick<Member<Settings>, 'settings' | 'config' | 'isForeign'> {
  /** In plan order, including those that are added during the run. */
  readonly members: readonly Pick<Member, 'name' | 'place' | 'group' | 'region' | 'isAdded'>[];
  /** The adapter's `program`, or the value of `--binary`. */
  readonly program: string;
  /** An empty, private directory for the output of a tool. It is removed when `prepareCluster` has finished. */
  readonly directory: string;
}

/**
 * A server with its own address and working directory. Only a fault that names it affects it or its links. Twins and
 * foreign members reach it too. It has no checks or metrics, but what members exchange with it counts as their traffic.
 * It has as long to become ready as a member has to start (see `startMs`).
 */
export interface Dependency<Settings = unknown> {
  /** The executable: a name on the PATH, or an absolute path. It must stay in the foreground. */
  readonly program: string;
  /** Returns the command that starts it, in the same form as a member's. */
  command(dependency: DependencyHost<Settings>): MemberCommand;
  /** The TCP port that must accept connections before members start. */
  readonly port: number;
  /** Completes its start, as by creating a schema. Called once the port is open, and again as long as it rejects. */
  setUp?(dependency: DependencyHost<Settings>): unknown;
  /**
   * The image in which it runs with `--cluster docker`. An empty `program` runs the image's own command. By default,
   * hearsay builds an image from the local program.
   */
  readonly image?: string | undefined;
  /** Local directories that the program reads, for the image that hearsay builds. */
  readonly dataFolders?: readonly string[] | undefined;
}

export type DependencyHost<Settings = unknown> = Pick<
  Member<Settings>,
  'name' | 'address' | 'settings' | 'prepared' | 'dependencies'
>;
