import type { Declared } from './core.ts';
import type { Member } from './member.ts';

/** How members become a cluster. */
export interface FormationCapability<Settings> extends Declared<Settings, 'bindsNameToAddress' | 'hasFixedMembers'> {
  /**
   * The kinds of member, such as servers and workers, by name. They start and are upgraded in this order. Omit if all
   * members are alike.
   */
  readonly groups?: { readonly [name: string]: MemberGroup } | undefined;
  /**
   * Bootstraps the cluster, and resolves when it is ready for use. Called once before the run, when all members
   * respond, with the members in plan order. Omit if members discover each other by themselves.
   */
  form?(members: readonly Member<Settings>[]): Promise<void>;
  /** Joins a member that is added, or restarted without its state, once it responds. Omit if it joins by itself. */
  join?(member: Member<Settings>): Promise<void>;
  /**
   * Rejoins members that lost each other when they were replaced, as an operator would have to. Resolves once clients
   * are served, to the action taken, such as `CLUSTER MEET`, or to undefined if none was needed. Omit if members always
   * recover by themselves.
   */
  reunite?(members: readonly Member<Settings>[]): Promise<string | undefined>;
  /**
   * What `command` takes the seeds from, for `--discovery`: `seeds`; `name`, for `seedName` where it is set, which the
   * modes late and failing need; or `none`, if members have no seeds. If omitted, the fault changes `others` in
   * `command`.
   */
  readonly discovery?: 'seeds' | 'name' | 'none' | undefined;
}

/** One kind of member. `command` and `connect` get its name as the member's `group`, and faults can target it. */
export interface MemberGroup {
  /** How many members it has, unless `--groups` or `--members` says otherwise. */
  readonly members: number;
  /** The groups whose members its views must list. Its entries for others are ignored. Defaults to all groups. */
  readonly lists?: readonly string[] | undefined;
  /** False if its members get no requests, and have neither data nor deliveries to check. Defaults to true. */
  readonly servesClients?: boolean | undefined;
  /** Its executable, in place of the adapter's `program` and of `--binary`. */
  readonly program?: string | undefined;
  /** The image in which it runs, in place of `--image`. A run without that flag starts the local program. */
  readonly image?: string | undefined;
}
