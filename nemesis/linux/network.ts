/** The plan's network as the kernel applies it to a real system. hearsay's member program applies its own. */
import type { LinkBlock } from '../contract/fault.ts';

export interface KernelNetwork {
  /** The blocks of links that have a delay. */
  readonly delayed: readonly (LinkBlock & { readonly latencyMs: number; readonly jitterMs: number })[];
  /** One-way. From a member to itself, it is the delay to a peer in the same blocks. */
  delayMs(from: string, to: string): number;
  /** In bit/s, by sender. */
  readonly uplinks: ReadonlyMap<string, number>;
}
