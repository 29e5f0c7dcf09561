/** The TCP connections that faults chose, and what happened to each. */
import { names, plural } from '../../../util/format.ts';

export interface FaultedConnection {
  readonly fault: string;
  /** The member that opened it. */
  readonly from: string;
  readonly to: string;
  /** The port on which `to` listens. */
  readonly port: number;
  readonly isReset: boolean;
  readonly droppedPackets: number;
  /** When it was last seen to have lost nothing, in ns. Undefined if that was before the fault. */
  readonly since?: number | undefined;
  /**
   * When both members were seen to have closed it, and either they had reconnected or the fault had ended, in ns.
   * Undefined if it may have waited for TCP's backoff.
   */
  readonly until?: number | undefined;
  /** Every two members had a connection before the faults, so none depended on another to relay its messages. */
  readonly isFullMesh?: boolean | undefined;
}

/** Silencing a connection that carries nothing has no effect. */
export const wasAffected = ({ isReset, droppedPackets }: FaultedConnection): boolean => isReset || droppedPackets > 0;

/** Describes the connections of one fault, as in `n1 → n2:7000 reset`. Undefined if it has none. */
export function describeConnections(all: readonly FaultedConnection[] | undefined, id: string): string | undefined {
  const texts = (all ?? [])
    .filter(({ fault }) => fault === id)
    .map(({ from, to, port, isReset, droppedPackets }) => {
      const loss = droppedPackets === 0 ? 'was idle' : `lost ${plural(droppedPackets, 'packet')}`;
      return `${from} → ${to}:${port} ${isReset ? 'reset' : loss}`;
    });
  const counted = [...new Set(texts)].map((text) => {
    const count = texts.filter((other) => other === text).length;
    return count === 1 ? text : `${text} ${count} times`;
  });
  return texts.length === 0 ? undefined : names(counted, 3);
}
