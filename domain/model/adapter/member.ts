import type { AddedMember, Data } from '../../../impl/protocol.ts';

/** TLS settings for client connections. All values are PEM. */
export interface ClientTls {
  /**
   * Trusted CA certificates. The hostname in a member's certificate is not verified, because members are reached by IP
   * address.
   */
  readonly ca: readonly string[];
  /** The client certificate, for members that require mutual TLS. */
  readonly cert?: string | undefined;
  /** The private key of `cert`. */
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
  /** The member's name in the adapter's `groups`, if it has any. Each of `others` has its own. */
  readonly group?: string | undefined;
  /** The member's region, if the run has `--regions`. Each of `others` has its own. */
  readonly region?: string | undefined;
  /**
   * The member's IPv4 address; all its ports are free for the member to use. It changes when the member is replaced,
   * and on every restart if the adapter defines the setting `newAddressAtReturn` and it is on.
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
  readonly others: readonly {
    /** Its unique name. */
    readonly name: string;
    /** Its current IPv4 address. */
    readonly address: string;
    /** Its client port, if hearsay did not start it and the user specified one. */
    readonly port?: number | undefined;
    /** Its group, if the adapter has `groups`. */
    readonly group?: string | undefined;
    /** Its region, if the run has `--regions`. */
    readonly region?: string | undefined;
  }[];
  /**
   * In `command`: the members to join through. They are the first three `others`, unless a `discovery` fault makes them
   * wrong.
   */
  readonly seeds?: Member['others'] | undefined;
  /**
   * In `command`, if the adapter has `discovery: 'name'`: a DNS name to use instead of `seeds`. It is set on `netns`,
   * and in the simulator if the run has a `discovery` fault.
   */
  readonly seedName?: string | undefined;
  /** The values of the adapter's settings. */
  readonly settings: Settings;
  /** What `prepareCluster` returned for the member's cluster. Undefined for a member that hearsay did not start. */
  // biome-ignore lint/suspicious/noExplicitAny: its type stays inside each adapter
  readonly prepared?: any;
  /** The IPv4 address of each server in `dependsOn`, by name. Undefined for a member that hearsay did not start. */
  readonly dependencies?: { readonly [name: string]: string } | undefined;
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
