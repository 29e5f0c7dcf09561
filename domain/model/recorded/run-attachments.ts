/**
 * Optional files that a run stores next to its history. The report shows their measurements, but no verdict depends on
 * them.
 */
import type { KernelCounters } from './counters.ts';

export interface RunAttachments {
  readonly counters?: KernelCounters | undefined;
  /** See diagnostics.ts. */
  readonly diagnostics?: string | undefined;
  /** The messages around a property violation, if the run recorded them. */
  readonly messages?: ViolationMessages | undefined;
}

/** The messages that the diagram of a violation shows. */
export interface ViolationMessages {
  readonly messages: readonly DiagramMessage[];
  /** Undefined if the violation is not about a value. */
  readonly trace?: ValueTrace | undefined;
}

/** The messages (`sendings`) that carried one value to members that lacked it, and to Maelstrom services. */
export interface ValueTrace {
  readonly value: number;
  /** Whether the payloads were decoded. If not, it is uncertain whether these messages carried the value. */
  readonly isRead: boolean;
  readonly sendings: readonly Transmission[];
}

/** The messages that one member sent to another. Times are in ns. */
export interface Transmission {
  readonly from: string;
  readonly to: string;
  readonly sent: number;
  /** How many of the sent messages arrived. */
  readonly arrived: number;
  readonly firstAt: number;
  readonly lastAt: number;
  /** When the first message arrived. Undefined if none did. */
  readonly arrivedAt?: number | undefined;
}

/** A message as shown in the report's diagrams. Times are in ns. */
export interface DiagramMessage {
  readonly from: string;
  readonly to: string;
  readonly channel: string;
  readonly kind: string;
  readonly sentAt: number;
  /** Empty if the message was lost. */
  readonly deliveredAt: readonly number[];
}
