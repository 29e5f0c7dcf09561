/**
 * The keys with which a replicated map is filled before the faults. No client uses them, so members do not report them
 * one by one.
 */

/** The operation that fills a protocol's `sharedState`. */
export const PRELOAD = 'preload';

/** Starts every preloaded key. In a view, this key holds their number. */
export const PRELOADED = '#preload';

export const isPreloaded = (key: string): boolean => key.startsWith(PRELOADED);
