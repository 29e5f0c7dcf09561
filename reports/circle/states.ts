/** The statuses in a member's view, by code. For a rumor, 0 means not received and 1 means received. */
export const STATES = ['unknown', 'alive', 'suspect', 'dead', 'left'] as const;
export const [UNKNOWN, ALIVE, SUSPECT, DEAD, LEFT] = [0, 1, 2, 3, 4] as const;
/** Codes for a member's real state. */
export const [DOWN, RUNNING, PAUSED] = [0, 1, 2] as const;
