/** The format in which a summary keeps the members' logs. Import its types from run-logs.ts. */

import * as z from 'zod';
import type { Inferred } from '../inferred.ts';
import { LOG_LEVELS } from './log-levels.ts';

const count = z.int().min(0);
const texts = z.array(z.string());

export type LogKind = Inferred<typeof logKind>;
const logKind = z.object({
  level: z.enum(LOG_LEVELS),
  /** The text without its header, and with `#` for each value. */
  template: z.string(),
  /** The innermost function of a stack trace that is not the runtime's. */
  frame: z.string().optional(),
});

/** All messages of one kind in a run. */
export type LogMessage = Inferred<typeof logMessage>;
const logMessage = logKind.extend({
  count,
  members: texts,
  /** The masked lines of one message, from the log of the first member. */
  quote: texts,
  /** The indexes of the run's recoveries during which it was logged, if any. */
  recoveries: z.array(count).optional(),
  /** The status and error codes that the template hides, such as `status 503`. */
  codes: texts.optional(),
});

export type RunLogs = Inferred<typeof runLogsSchema>;
export const runLogsSchema = z.object({
  version: count,
  lines: count,
  /** Whether any line stated a level. */
  hasLevels: z.boolean(),
  messages: z.array(logMessage),
  /** The messages that were left out, because the run had too many kinds. */
  omitted: count.optional(),
});
