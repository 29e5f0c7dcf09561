import { readFileSync } from 'node:fs';
import { z } from 'zod';

const bug = z.object({
  id: z.string().regex(/^\w[\w.-]*$/),
  project: z.enum(['serf', 'raft', 'zenoh', 'hypercore']),
  module: z.string(),
  buggy: z.string(),
  fixed: z.string(),
  /** The versions of other modules, which both builds share. */
  with: z.record(z.string(), z.string()).default({}),
});

export type Bug = z.infer<typeof bug>;
export type Side = 'fixed' | 'buggy';

export const readBugs = (half: string): Bug[] =>
  z.array(bug).parse(JSON.parse(readFileSync(new URL(`${half}.json`, import.meta.url), 'utf8')));
