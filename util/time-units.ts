/** Histories have times in ns. Plans and metrics have them in ms. */
export const NS_PER_MS = 1e6;
export const NS_PER_SECOND = 1e9;
export const HOUR_MS = 3_600_000;
