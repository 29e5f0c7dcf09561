import type { Data } from '../../../impl/protocol.ts';
import type { Member } from './member.ts';

/** How hearsay recognizes and inspects members that it did not start, for `watch` and `--attach`. */
export interface AttachmentCapability<Settings> {
  /**
   * Identifies a member's process if `program` is only a launcher, by its executable and a pattern for its command
   * line: `{ program: 'java', contains: /shop/ }`.
   */
  readonly process?: { readonly program: string; readonly contains: RegExp } | undefined;
  /**
   * Parses a candidate process's command line, as `ps` shows it. Returns undefined if it is not a member, as for
   * `serf members`. If omitted, every candidate is a member on the default port.
   */
  readCommand?(text: string): Endpoint | undefined;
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
  /** Set if members store no data that could be lost. */
  readonly isStateless?: true | undefined;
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

/** A line of the form `name-in-kebab-case VALUE`. */
export interface Directive {
  /** Matches its values. */
  readonly pattern: RegExp;
  /** The value under which the system guarantees least. */
  readonly weakest: string;
  /** Another directive without which this one has no effect. */
  readonly needs?: string | undefined;
}
