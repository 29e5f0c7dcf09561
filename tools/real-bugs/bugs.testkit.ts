import { readFileSync } from 'node:fs';
import { z } from 'zod';

const releases = z.object({
  id: z.string().regex(/^\w[\w.-]*$/),
  project: z.enum(['serf', 'raft', 'zenoh', 'hypercore']),
  module: z.string(),
  /** The versions of other modules, which both builds share. */
  with: z.record(z.string(), z.string()).default({}),
});

const bug = releases.extend({ buggy: z.string(), fixed: z.string() });

/** The gate gets the new release of a harmless change where it would get the buggy one. */
const harmlessChange = releases
  .extend({ old: z.string(), new: z.string() })
  .transform(({ old: fixed, new: buggy, ...rest }) => ({ ...rest, fixed, buggy }));

export type Bug = z.infer<typeof bug>;
export type Side = 'fixed' | 'buggy';

export const readBugs = (half: string): Bug[] =>
  z
    .array(half === 'harmless' ? harmlessChange : bug)
    .parse(JSON.parse(readFileSync(new URL(`${half}.json`, import.meta.url), 'utf8')));
