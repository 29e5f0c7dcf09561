/** Members count as connected up to this packet loss rate. */
export const MAX_TOLERATED_LOSS = 0.1;
