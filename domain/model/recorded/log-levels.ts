/** The levels of the messages that a summary keeps. The most severe comes first. */
export const LOG_LEVELS = ['panic', 'stack trace', 'error', 'warning'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];
