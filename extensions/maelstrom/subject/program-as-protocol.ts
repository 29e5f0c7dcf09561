/** Wraps a user's Maelstrom program as a protocol, for commands that simulate thousands of plans. */

import type { Plan } from '../../../domain/model/plan.ts';
import { createProtocolSet, type ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { readProgram } from '../../sandbox/load-program.ts';
import { withSearchedProgram } from '../searched-program.ts';

/** Adds the program of `--program`, if any, to the protocol set. Throws a UserError if the simulator cannot run it. */
export function withProgram(protocols: ProtocolSet, path: string | undefined): ProtocolSet {
  if (path === undefined) return protocols;
  const program = { path, module: readProgram(path) };
  return createProtocolSet(withSearchedProgram(protocols.byName, program), { ...protocols.sources, program });
}

/** Returns the plan with the program marked as a protocol rather than a system, as a search needs it. */
export function asProtocolPlan(plan: Plan): Plan {
  return { ...plan, channels: plan.channels.map(({ system: _, ...channel }) => channel) };
}
