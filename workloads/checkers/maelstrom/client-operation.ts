/** A client's operation, as the checkers of Maelstrom workloads see it. */
import type { CompletionLine, InvokeLine } from '../../../domain/model/history.ts';
import type { Data } from '../../../impl/protocol.ts';

export interface ClientOperation {
  readonly invoked: InvokeLine;
  ended?: CompletionLine | undefined;
}

/** Returns an operation's history lines, for a witness. */
export const linesOf = ({ invoked, ended }: ClientOperation): Data[] => [invoked, ended] as unknown as Data[];
