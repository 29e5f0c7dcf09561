/** A cluster that loses its majority early decides nothing, which leaves no decision that the faults could endanger. */

import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { consensus } from '../../../workloads/consensus.ts';

/** Before the first fault of a sampled plan. */
const AT_MS = 10;

/** Adds a proposal at the start, if the plan leaves no majority of correct members that keep their state. */
export function withEarlyProposal(plan: Plan): Plan {
  const loads = plan.workloads.filter(({ name }) => name === consensus.name);
  if (loads.length === 0) return plan;
  const { n, livesLost, byzantine } = conditionsOf(plan, 'sim');
  const member = plan.members.find(({ name, startAtMs }) => startAtMs === 0 && !byzantine.includes(name))?.name;
  if (2 * new Set([...livesLost, ...byzantine]).size < n || member === undefined) return plan;
  const firstId = plan.operations.reduce((next, { id }) => Math.max(next, id + 1), 0);
  // An instance of its own, so that the other proposals still compete.
  const value = { instance: firstId + 1, value: `${member}!early` };
  const early = loads.map(({ name, channel }, index) => ({
    id: firstId + index,
    atMs: AT_MS,
    member,
    workload: name,
    channel,
    f: 'propose',
    value,
  }));
  return { ...plan, operations: [...early, ...plan.operations] };
}
