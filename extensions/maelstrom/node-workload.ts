/** The contract for translating a workload to Maelstrom messages. */
import type { Data } from '../../impl/protocol.ts';
import type { Request } from './clients.ts';
import type { MaelstromBody } from './messages.ts';

/**
 * The result of a read, normalized so that nodes that agree have equal results. `twice` lists the duplicated values.
 */
export type NodeRead =
  { readonly values: readonly number[]; readonly twice?: readonly number[] } | { readonly value: number };

/** By key, the offset from which a node's consumer polls next. */
export type Positions = Map<string, bigint>;

/** Inputs for building a request, apart from the operation's value. */
export interface NodeRequestContext {
  /** The operation's name. */
  readonly f: string;
  readonly positions: Positions;
}

export interface NodeWorkload {
  readonly hasTopology?: true;
  /** Builds the request for an operation. Undefined if there is nothing to request yet. */
  request(element: number | undefined, value: Data, context: NodeRequestContext): Request | undefined;
  /** Whether the fields of a successful response have the right types. */
  isWellFormed?(response: MaelstromBody): boolean;
  /** Updates `positions` from a response, and returns the request fields to record in the history. */
  onResponse?(request: Request, response: MaelstromBody, positions: Positions): MaelstromBody;
  /** Parses the response to a read; undefined if it is malformed. Omitted by workloads without reads. */
  readOf?(response: MaelstromBody): NodeRead | undefined;
}
