/** What the driver, the facts and the checkers share about the broadcasts of a real system. */

/** The origin of a delivered value that nobody published. */
export const UNKNOWN_ORIGIN = '?';

export const BROADCAST_WORKLOADS: readonly string[] = ['broadcast', 'reliable-broadcast'];
