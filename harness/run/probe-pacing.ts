/**
 * Paces the probes of a real system's member by its responses (a closed loop), so that they do not queue up in a slow
 * member or on a busy host. Only a path that has stopped responding gets further probes, because a system may drop
 * requests in an outage. Times are in ns.
 */

/** So many paths take turns with one request in flight. */
const PATHS_PER_SLOT = 4;
/** Less than two rounds, so that a silent path is probed in every second one. */
const MIN_RETRY_NS = 150e6;
/** Assumed until a path's first success. */
const INITIAL_LATENCY_NS = 500e6;
/** From this many unanswered probes on, a path gets only `SLOW_RETRIES` in each timeout. */
const FAST_RETRIES = 8;
const SLOW_RETRIES = 10;
const MAX_IN_FLIGHT_PER_PATH = 20;

export interface PacedPath {
  /** The ids of the unanswered probes are its keys. */
  readonly pending: ReadonlyMap<number, unknown>;
  last?: { readonly id: number; readonly sentAt: number; readonly round: number; readonly isRetry: boolean };
  /** Of the last success. */
  latency?: number;
}

export const isWaiting = ({ pending, last }: PacedPath): boolean => last !== undefined && pending.has(last.id);

const sentAtOf = ({ last }: PacedPath): number => last?.sentAt ?? 0;

/** Returns those of a member's paths that may be probed now. Each gets at most one probe in a round. */
export function duePaths<Path extends PacedPath>(
  paths: readonly Path[],
  round: number,
  now: number,
  timeout: number,
  slots = Math.ceil(paths.length / PATHS_PER_SLOT),
): Path[] {
  const isOverdue = (path: Path): boolean => {
    const min = path.pending.size < FAST_RETRIES ? MIN_RETRY_NS : timeout / SLOW_RETRIES;
    return now - sentAtOf(path) >= Math.max(min, 2 * (path.latency ?? INITIAL_LATENCY_NS));
  };
  const isAllowed = ({ last, pending }: Path): boolean =>
    last?.round !== round && pending.size < MAX_IN_FLIGHT_PER_PATH;
  const waiting = paths.filter(isWaiting);
  // A silent path gives up its slot and adds one, since the next path may be silent too.
  const silent = waiting.filter((path) => path.last?.isRetry === true || isOverdue(path)).length;
  const freeSlots = slots + silent - (waiting.length - silent);
  const idle = paths.filter((path) => !isWaiting(path) && isAllowed(path)).sort((a, b) => sentAtOf(a) - sentAtOf(b));
  return [...idle.slice(0, Math.max(0, freeSlots)), ...waiting.filter((path) => isAllowed(path) && isOverdue(path))];
}
