/** Converts a run's messages.json, which was at first a bare array. Call it before validation. */
export const migrateMessages = (stored: unknown): unknown => (Array.isArray(stored) ? { messages: stored } : stored);
