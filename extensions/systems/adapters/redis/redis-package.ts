/**
 * Re-exports Redis's client. `dist/` has it in a file of its own, which only runs of Redis load (esbuild.config.mjs).
 */
export { ErrorReply, RedisClient } from '@redis/client';
