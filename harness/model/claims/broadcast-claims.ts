/** What the driver, the facts and the checkers share about the broadcasts of a real system. */

/** The properties that are checked on deliveries. */
export const BROADCAST_PROPERTIES: readonly string[] = ['delivery', 'coverage', 'broadcast-safety'];

/** The origin of a delivered value that nobody published. */
export const UNKNOWN_ORIGIN = '?';

export const BROADCAST_WORKLOADS: readonly string[] = ['broadcast', 'reliable-broadcast'];
