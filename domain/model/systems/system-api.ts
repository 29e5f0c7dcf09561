/**
 * The part of the adapter contract that lets a search in the simulator exercise a system's API. Glue has the same in
 * go/hearsay.
 */
import type { Data, Random } from '../../../impl/protocol.ts';

export interface SystemApi<Member> {
  /** The values of each option, apart from the usual one. A trial passes a random subset as the member's `options`. */
  readonly options?: { readonly [name: string]: readonly Data[] } | undefined;
  readonly actions?: { readonly [name: string]: SystemAction<Member> } | undefined;
}

export interface SystemAction<Member> {
  /** The largest `count` and `size` of a call. Leave out what the action does not use. */
  readonly maxCount?: number | undefined;
  readonly maxSize?: number | undefined;
  /** A call fails after this long. Defaults to 30 s. */
  readonly timeoutMs?: number | undefined;
  /** The options that a plan with this action sets to true. */
  readonly needs?: readonly string[] | undefined;
  /** Other calls may fail during this one. */
  readonly isDisruptive?: boolean | undefined;
  /** Must not reject on a healthy cluster. */
  run(call: SystemCall<Member>): Promise<void>;
}

export interface SystemCall<Member> {
  /** Unique in the run. */
  readonly id: number;
  readonly member: Member;
  /** Another member, which may be down. */
  readonly peer: Member;
  readonly count: number;
  readonly size: number;
  readonly random: Random;
  /** Aborts at the timeout. */
  readonly signal: AbortSignal;
  /** Checks an invariant that holds whatever the faults. `name` states it, and must be a constant. */
  assert(holds: boolean, name: string, details?: string): void;
}
