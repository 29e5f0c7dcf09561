/**
 * The adapter API: how to run an existing system, unmodified, as the cluster under test. hearsay starts each member's
 * process in its own network, injects faults, polls the members' views and checks them. An adapter supplies the
 * system-specific parts. serf.ts is an example.
 */

import type { AddedMember, Data, Declaration, MemberStatus, OperatorStep, Outcome } from '../../impl/protocol.ts';
import type { CommandLine } from './systems/command-line.ts';
import type { SystemApi } from './systems/system-api.ts';

/** TLS settings for client connections. All values are PEM. */
export interface ClientTls {
  /**
   * Trusted CA certificates. The hostname in a member's certificate is not verified, because members are reached by IP
   * address.
   */
  readonly ca: readonly string[];
  /** The client certificate and its private key, for members that require mutual TLS. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** Credentials for connecting to a member that hearsay did not start. */
export interface Access {
  /** The user that the password belongs to. Undefined for the system's default user. */
  readonly username?: string | undefined;
  /** The password or token, if the user supplied one. */
  readonly password?: string | undefined;
  /** Undefined if connections are not encrypted. */
  readonly tls?: ClientTls | undefined;
}

/** One member of the cluster, as hearsay passes it to the adapter. */
export interface Member<Settings = unknown> extends Access {
  /** The member's unique name. Views must use it. */
  readonly name: string;
  /** The member's zero-based index in the plan's member list, for systems whose first members are servers or seeds. */
  readonly place: number;
  /**
   * The member's IPv4 address; all its ports are free for the member to use. It changes when the member is replaced,
   * and on every restart if the adapter defines the setting `newAddressAtReturn` (see serf.ts) and it is on.
   */
  readonly address: string;
  /** The client port of a member that hearsay did not start, if the user specified one. */
  readonly port?: number | undefined;
  /** The member's address among its peers (its advertised address), if it differs from the one that hearsay uses. */
  readonly among?: { readonly address: string; readonly port?: number | undefined } | undefined;
  /** The path prefix of the HTTP API, such as `/alerts`, of a member that hearsay did not start. Defaults to none. */
  readonly prefix?: string | undefined;
  /** The message to show the user if the member refuses connections. Defaults to the connection error. */
  readonly ifRefused?: string | undefined;
  /**
   * The other members in plan order, at their current addresses. Use some of them as seeds; any of them may be down.
   * Members that were removed or are yet to be added are left out, except in `connect`, so that a view can name them.
   */
  readonly others: readonly { readonly name: string; readonly address: string; readonly port?: number | undefined }[];
  /**
   * In `command`: the members to join through. They are the first three `others`, unless a `discovery` fault makes them
   * wrong.
   */
  readonly seeds?: Member['others'] | undefined;
  /**
   * In `command`, if the adapter has `discovery: 'name'` and the run a `discovery` fault: a DNS name to use instead of
   * `seeds`.
   */
  readonly seedName?: string | undefined;
  readonly settings: Settings;
  /** The options of the adapter's `api` that do not have their usual value. */
  readonly options?: { readonly [name: string]: Data } | undefined;
  /** The `lines` that `readConfig` imported, for use in `command`. Undefined if the run has no configuration file. */
  readonly config?: readonly string[] | undefined;
  /**
   * Set for the only member of a second cluster (`--foreign-member`). Give it another cluster name or key, if your
   * clusters have them.
   */
  readonly isForeign?: true | undefined;
  /** True if the member is back after a restart and its working directory still has its files. */
  readonly isBack: boolean;
  /** True if the member is added to a running cluster, by scaling or by a rollout with new names. */
  readonly isAdded?: true | undefined;
  /** The member that an added one is to replace, and the `place` whose role it inherits. */
  readonly replaces?: AddedMember['replaces'];
  /** Set if this start is part of an operator step with `timing: 'at-start'`. */
  readonly step?: StartStep | undefined;
}

export interface StartStep {
  /** The step's name in `operatorSteps`. */
  readonly name: string;
  /** The id of the step's fault in the plan. */
  readonly fault: string;
  /**
   * The member whose place this one takes, and the address that it had. It is this member, unless the fault has
   * `replaces`.
   */
  readonly replaces: { readonly name: string; readonly address: string };
}

/**
 * How to start a member's process. It runs in its own working directory, which is preserved if the member restarts with
 * its state and is empty otherwise. It must stay in the foreground: faults pause and kill the started process and its
 * children.
 */
export interface MemberCommand {
  readonly args: readonly string[];
  /** File contents to write before each start, keyed by path in the working directory, such as `data/settings.json`. */
  readonly files?: { readonly [name: string]: string } | undefined;
  /** Paths of local files to copy before each start, keyed by destination in the working directory. */
  readonly copies?: { readonly [name: string]: string } | undefined;
  /** Additional environment variables. */
  readonly environment?: { readonly [name: string]: string } | undefined;
}

/** What the command line of a member that hearsay did not start reveals about how to reach it. */
export interface Endpoint {
  /** The client port. Undefined means the system's default. */
  readonly port?: number | undefined;
  /** The path prefix of the member's HTTP API. */
  readonly prefix?: string | undefined;
  /** The only address that the member listens on. Undefined if it listens on all, or if unknown. */
  readonly address?: string | undefined;
  /** The member's data directory. See `readDataDirectory`. */
  readonly dataDirectory?: string | undefined;
  /**
   * The settings that the command line determines, including defaults that nothing else can override. `readSettings`
   * takes precedence.
   */
  readonly settings?: { readonly [name: string]: Data } | undefined;
  /** Set if the process runs standalone, outside any cluster: the reason, such as `it runs without cluster-enabled`. */
  readonly alone?: string | undefined;
}

/**
 * A member's view: the status of each member that it knows, including itself, by name. A name that disappears counts as
 * dead.
 */
export type MemberView = { readonly [name: string]: MemberStatus };

/** One entry of a member's view, as the system stores it. */
export interface ListedEntry {
  /**
   * What the system identifies the entry by, such as a node id, or a name with a generation. It must be the same in all
   * views.
   */
  readonly id: string;
  /**
   * The member that the entry is or was about. Defaults to `id`. An entry that matches no member is a ghost, except
   * with `--attach`.
   */
  readonly member?: string | undefined;
  readonly status: MemberStatus;
  /**
   * The address that the view has for the member, without a port. After the heal it must be the one in the member's own
   * entry; if that has none, the address at which the member runs.
   */
  readonly address?: string | undefined;
}

/** Everything that one call of `view()` has read from a member. */
export interface MemberObservation {
  /** The status of each member that this one knows, by name. */
  members: MemberView;
  /**
   * The raw entries of the view, whatever their status, including the member's own and those of old incarnations.
   * Defaults to one entry for each name in `members`.
   */
  entries?: readonly ListedEntry[] | undefined;
  /** The member that serves each shard of the data. Probing several shards also needs the client's `ownerOf`. */
  owners?: { readonly [part: string]: string };
  /** Each member's incarnation number, by name, for the history. */
  incarnations?: { readonly [member: string]: number };
  /**
   * The roles that the member reports for itself, from the adapter's `memberRoles`, such as `['server', 'leader']`. A
   * fault that targets a role affects the members that have it when the fault begins.
   */
  roles?: readonly string[];
  /** Whether the member reports that it can serve clients. */
  serves?: boolean | undefined;
  /**
   * The member's readiness probe, for which a rollout waits. If omitted, a member is ready when it lists another one as
   * alive and `serves` is not false.
   */
  isReady?: boolean | undefined;
}

export type ViewResult = MemberView | MemberObservation;

/**
 * A read-only client for one member. It must connect lazily, and reject calls that fail. A property such as `roles`
 * takes precedence over that field of the observation.
 */
export interface MemberReader<Result = MemberView> extends Omit<MemberObservation, 'members'> {
  /** Returns the member's observation, or only its `members`. Called several times a second, never concurrently. */
  view(): Promise<Result>;
  /** Closes the connection, even while a call is pending. A later call must reconnect. */
  close(): void;
}

/** A client that can also modify the member or its data. */
export interface MemberClient<Result = MemberView> extends MemberReader<Result> {
  /**
   * Runs a client operation on this member. `hearsay list` shows `f` and `value` for the system's workloads. Reject if
   * the outcome is indeterminate. Omit if `membership` is the only workload.
   */
  operate?(f: string, value: Data): Promise<Outcome>;
  /** Returns the member in `owners` that serves a key, so that each gets a probe. Omit if the data is not sharded. */
  ownerOf?(key: string): string | undefined;
  /**
   * Tests whether a write of `key` would be accepted, without storing anything. If omitted, probes write through
   * `operate`.
   */
  probeWrite?(key: string): Promise<Outcome>;
  /** Returns the numbers that clients have added, in ascending order (workload `g-set`). */
  numbers?(): Promise<readonly number[]>;
  /**
   * Set if every member has all client data. One that fails the read of a key then differs from those that return it.
   */
  readonly holdsAllData?: true;
  /**
   * Returns all values that this process has delivered so far, duplicates included (workload `broadcast`). It is
   * polled.
   */
  deliveries?(): Promise<readonly Data[]>;
  /**
   * Subscribes to the member's deliveries, which gives exact times, unlike `deliveries`. Called once for each process,
   * after its first view if it has one, and again as long as it rejects. The client is then closed only when the
   * process has ended.
   */
  onDelivery?(deliver: (value: Data) => void): unknown;
  /**
   * Asks the member to leave the cluster permanently. Its process may then exit by itself. The alternative is
   * `leaveSignal`.
   */
  leave?(): Promise<void>;
}

export type ObservingClient = MemberClient<MemberObservation>;
export type AnyClient = MemberClient<ViewResult>;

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

/** A line of the form `name-in-kebab-case VALUE`. */
export interface Directive {
  readonly pattern: RegExp;
  /** The value under which the system guarantees least. */
  readonly weakest: string;
  /** Another directive without which this one has no effect. */
  readonly needs?: string | undefined;
}

export interface StepContext {
  /**
   * Runs one of the step's commands; `send` should resolve once the command has taken effect. In a step that the plan
   * aborts after N commands, it rejects from then on, without calling `send`. A step that does not use it cannot be
   * aborted.
   */
  command<T>(send: () => Promise<T>): Promise<T>;
  /** The plan repeats or races an attempt that has already begun, so the step's work may be partly or fully done. */
  readonly isRepeat: boolean;
}

/** An administrative action that operators perform on a running cluster. */
export interface SystemStep<Settings = unknown> extends OperatorStep {
  /** It may lose data or change the cluster permanently, so `--attach` refuses it. */
  readonly isIrreversible?: true | undefined;
  /**
   * Performs the step on `member`; it or any other member may be down. Resolve only once the step has taken effect:
   * many systems acknowledge before they act, so poll for the result. Reject if the system refuses the step or it times
   * out. If the error is the system's own response, set `isRejection: true` on it: a planned repeat then counts as
   * delivered.
   */
  run(member: Member<Settings>, context: StepContext): Promise<void>;
}

/**
 * A file's new content, or replacements in it. Each old text must occur in the file, and is replaced wherever it does.
 */
export type FilePatch = string | readonly (readonly [old: string, replacement: string])[];

/** By module path, then by path within the module. */
export type Patches = Readonly<Record<string, Readonly<Record<string, FilePatch>>>>;

/** A Go program to build for the simulator. */
export interface GoSource {
  /** A main package: a directory, or `import/path@version`. It is built with its own module's go.mod and go.sum. */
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

/** The default checks of a data workload that do not apply to a system, each with the reason, which reports show. */
export interface SkippedDataChecks {
  /** Why members may return different data forever. Their member lists are still compared. */
  readonly convergence?: string | undefined;
  /** Why a read may return a value that no client wrote. */
  readonly 'phantom-values'?: string | undefined;
}

export interface System<Settings = unknown, Client = MemberClient> extends Declaration<Settings> {
  /** The executable to start. `install` tells the user how to get it. */
  readonly program: string;
  /**
   * The program's Go source, for `--cluster sim`: a directory relative to the adapter's file, or `import/path@version`.
   * The adapter must then reach members with `fetch` alone.
   */
  readonly go?: string | GoSource | undefined;
  /** Alternative names of the executable in other packages and images. */
  readonly otherPrograms?: readonly string[] | undefined;
  readonly install: string;
  /** Overrides for running in an image given with `--image`. An empty `program` runs the image's default command. */
  readonly inImage?: Partial<Pick<System<Settings>, 'program' | 'versionFlag' | 'workloads' | 'command'>> | undefined;
  /**
   * Local directories that the program reads besides its libraries, such as /usr/share/NAME. They are included when
   * hearsay builds an image from the program; missing ones are skipped.
   */
  readonly dataFolders?: readonly string[] | undefined;
  /**
   * The flag that makes the program print its version and exit, such as `--version`. If omitted, no version is
   * recorded.
   */
  readonly versionFlag?: string | undefined;
  /**
   * The default run duration, without `--time`. It must be long enough for the system's default timeouts to take
   * effect.
   */
  readonly usualTimeMs: number;
  /** The default cluster size, without `--members`. If omitted, it is 6. */
  readonly usualMembers?: number | undefined;
  /**
   * The port on which members serve clients, for tests that use their own client. If omitted, the test must specify it.
   */
  readonly clientPort?: number | undefined;
  /** Returns the credentials that such a client needs for a member that hearsay started. Omit if it needs none. */
  clientAccess?(member: Member<Settings>): Access;
  /** Describes the clients' `isReady` for the output of a deployment. It completes "a member is ready when". */
  readonly readyWhen?: string | undefined;
  /** How long a leaving member may take to exit before it is killed. Defaults to 5 s. */
  readonly leaveMs?: number | undefined;
  /** How long one member takes to start on a dedicated CPU core. Defaults to 0. */
  readonly startMs?: number | undefined;
  /**
   * Starts members as fast as the CPUs allow, for systems that respond only once peers are up, as after an election.
   * By default, each member starts when the previous one responds.
   */
  readonly startsTogether?: true | undefined;
  /**
   * What `command` takes the seeds from, for `--discovery`: `seeds`; `name`, for `seedName` where it is set, which the
   * modes late and failing need; or `none`, if members have no seeds. If omitted, the fault changes `others` in
   * `command`.
   */
  readonly discovery?: 'seeds' | 'name' | 'none' | undefined;
  /**
   * Matches log lines that show that the system shut a member down on purpose, as a split brain resolver does. That is
   * not a crash.
   */
  readonly endsOnPurpose?: RegExp | undefined;
  /** Set if the adapter's clients honour a member's `tls`. If omitted, hearsay rejects a request to use TLS. */
  readonly hasClientTls?: true | undefined;
  /** The signal that makes a member leave gracefully. If omitted, the client's `leave()` is used. */
  readonly leaveSignal?: 'SIGTERM' | 'SIGINT' | undefined;
  /** The signal that begins a graceful stop, as `STOPSIGNAL` in an image. Defaults to SIGTERM. */
  readonly stopSignal?: 'SIGTERM' | 'SIGINT' | undefined;
  /**
   * Parses the system's native configuration file (`--config`). Throws if `text` is not one. Omit if no file is
   * supported.
   */
  readConfig?(text: string, files?: ConfigFiles, version?: string): ConfigTaken;
  /**
   * Reads back the effective configuration of a member that was started with `--config`, by key. Equal values must be
   * equal texts, without secrets. `effective` is undefined for a key that the system does not report. Differences
   * become a caveat.
   */
  readBackConfig?(member: Member<Settings>): Promise<{
    readonly [key: string]: { readonly configured: string; readonly effective: string | undefined };
  }>;
  /**
   * For a system that is configured by flags: matches one that other programs do not have. hearsay then finds the
   * server's command in the file, and `readConfig` gets only its flags, one per line.
   */
  readonly ownFlag?: RegExp | undefined;
  /** For a system with both a file and flags: translates its command line into texts for `readConfig`. */
  readonly commandLine?: CommandLine | undefined;
  /**
   * Describes the expected file in error messages, such as `a redis.conf`. Defaults to
   * `the file with the settings of NAME`.
   */
  readonly configFile?: string | undefined;
  command(member: Member<Settings>): MemberCommand;
  /**
   * Bootstraps the cluster, and resolves when it is ready for use. Called once before the run, when all members
   * respond, with the members in plan order. Omit if members discover each other by themselves.
   */
  form?(members: readonly Member<Settings>[]): Promise<void>;
  /**
   * Joins a member that is added, or restarted without its state. Called once it responds. Omit if it joins by itself.
   */
  join?(member: Member<Settings>): Promise<void>;
  /**
   * Rejoins members that lost each other when they were replaced, as an operator would have to. Resolves once clients
   * are served, to the action taken, such as `CLUSTER MEET`, or to undefined if none was needed. Omit if members always
   * recover by themselves.
   */
  reunite?(members: readonly Member<Settings>[]): Promise<string | undefined>;
  connect(member: Member<Settings>): Client;
  /**
   * Administrative actions by name. Plans refer to them in the fault `operator`, and a randomized search samples from
   * them.
   */
  readonly operatorSteps?: { readonly [step: string]: SystemStep<Settings> };
  /**
   * Explains why a member's view may not list the member itself, and how to fix that. Omit if there is no known cause.
   */
  readonly unlistedBecause?: string | undefined;
  /**
   * Identifies a member's process if `program` is only a launcher: its executable, such as `java`, and a pattern for
   * its command line.
   */
  readonly process?: { readonly program: string; readonly contains: RegExp } | undefined;
  /**
   * Parses a candidate process's command line, as `ps` shows it. Returns undefined if it is not a member, as for
   * `serf members`. If omitted, every candidate is a member on the default port.
   */
  readCommand?(text: string): Endpoint | undefined;
  /** The flag to suggest if a member listens only on loopback, so that it accepts connections from other machines. */
  readonly listenFlag?: string | undefined;
  /**
   * Reads the settings of a member that hearsay did not start. No check fails on a setting that is neither read nor
   * given with `--set`.
   */
  readSettings?(member: Member<Settings>): Promise<Partial<Settings>>;
  /** The settings that configure the adapter and its clients, not the members. They need not be read. */
  readonly clientSettings?: readonly string[] | undefined;
  /**
   * The configuration lines that claims depend on, by name in camel case. For attached members they are read and set
   * like settings.
   */
  readonly directives?: { readonly [key: string]: Directive } | undefined;
  /**
   * Returns the absolute path of the data directory of a member that hearsay did not start. With `--attach`, hearsay
   * refuses to kill or replace several members concurrently unless their data survives. If omitted, `dataDirectory`
   * from `readCommand` is used; without either, survival of the data is unverified.
   */
  readDataDirectory?(member: Member<Settings>): Promise<string | undefined>;
  /** Returns whether each member's data is replicated to other members. Defaults to true. */
  isReplicated?(settings: Settings): boolean;
  readonly skipDataChecks?: SkippedDataChecks | ((settings: Settings) => SkippedDataChecks) | undefined;
  /** The actions and options from which a search in the simulator samples. */
  readonly api?: SystemApi<Member<Settings>> | undefined;
  /** Set if a member answers reads from its own copy, so that they cause no traffic between members. */
  readonly hasLocalReads?: true | undefined;
  /** Set if members store no data that could be lost. */
  readonly isStateless?: true | undefined;
}

// biome-ignore lint/suspicious/noExplicitAny: the type of its settings stays inside each adapter
export type AnySystem = System<any, AnyClient>;

/** The default export of a custom adapter module. Omitted fields get defaults (custom-adapter.ts). */
export type Adapter<Settings = Record<string, never>, Client = MemberClient> = Pick<
  System<Settings>,
  'name' | 'program' | 'command'
> &
  Partial<Omit<System<Settings>, 'connect'>> & {
    /** `Client` is `Omit<MemberClient, 'view'>` for a system that only reports deliveries. */
    connect(member: Member<Settings>): Client;
    /**
     * Set if the system guarantees that each key is linearizable, and that no acknowledged write is lost while a
     * majority of members keeps its state. Omit if it does not, or if the adapter declares `claims`.
     */
    readonly isLinearizable?: true | undefined;
  };

/** An adapter whose clients return their whole observation from `view()`. */
export type ObservingAdapter<Settings = Record<string, never>> = Adapter<Settings, ObservingClient>;
