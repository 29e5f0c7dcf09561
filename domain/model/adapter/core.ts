import type { Bounds, Conditions, Declaration } from '../../../impl/protocol.ts';
import type { Member } from './member.ts';
import type { MemberClient } from './member-client.ts';

/** How to start a member and talk to it. Many adapters need nothing else. */
export interface AdapterCore<Settings, Client = MemberClient> {
  /** Up to 32 lowercase letters, digits and hyphens, beginning with a letter. It is the prefix of the system's settings. */
  readonly name: string;
  /** The executable: a name on the PATH, or an absolute path. It must stay in the foreground, as an exit is a crash. */
  readonly program: string;
  /** Returns the command that starts a member. */
  command(member: Member<Settings>): MemberCommand;
  /** Returns a client for a member. */
  connect(member: Member<Settings>): Client;
  /** What the client serves, such as `membership` (the default), `register`, `g-set` or `broadcast`. */
  readonly workloads?: readonly string[];
  /** Returns the deadlines that the system guarantees. */
  bounds?(settings: Settings, conditions: Conditions): Bounds;
  /** The default of `--members`. If omitted, it is 6. */
  readonly usualMembers?: number | undefined;
  /** The default of `--time`, which must let the system's default timeouts take effect. If omitted, it is 70,000. */
  readonly usualTimeMs?: number;
}

/**
 * How to start a member's process. It runs in its own working directory, which is preserved if the member restarts with
 * its state and is empty otherwise. It must stay in the foreground: faults pause and kill the started process and its
 * children.
 */
export interface MemberCommand {
  /**
   * The program's arguments. With `--image`, the path of a script or jar is replaced by the image's copy: the longest
   * end of the path that exists below the image's working directory. Any other local file is refused there.
   */
  readonly args: readonly string[];
  /** File contents to write before each start, keyed by path in the working directory, such as `data/settings.json`. */
  readonly files?: { readonly [name: string]: string } | undefined;
  /**
   * Like `files`, but written only into an empty directory. A member that restarts with its state, and a twin, find
   * them as the member left them.
   */
  readonly initialFiles?: { readonly [name: string]: string } | undefined;
  /** Paths of local files to copy before each start, keyed by destination in the working directory. */
  readonly copies?: { readonly [name: string]: string } | undefined;
  /** Files in the working directory to which the member logs. Their lines are added to its stored log. */
  readonly logFiles?: readonly string[] | undefined;
  /** Additional environment variables. */
  readonly environment?: { readonly [name: string]: string } | undefined;
}

/** Fields that an adapter declares as a protocol does. Their comments are in `Declaration`. */
export type Declared<Settings, Field extends keyof Declaration<Settings>> = Partial<Pick<Declaration<Settings>, Field>>;
