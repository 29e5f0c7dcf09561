/** Validates how the faults of a plan depend on each other: preconditions, and members that are added. */

import type { Plan } from '../../domain/model/plan.ts';
import { targetsOf } from '../../nemesis/contract/fault.ts';
import type { FaultProblem } from '../../nemesis/contract/nemesis.ts';
import { hitsColdStart, isFounding } from '../../nemesis/discovery.ts';
import { processOf } from '../../nemesis/registry.ts';

export function deploymentProblem({ faults, members, hasFormed }: Plan): FaultProblem | undefined {
  const earlier = new Set<string>();
  const added = new Set<string>();
  for (const [index, fault] of faults.entries()) {
    const { id, after, gate, minReadyMs } = fault;
    const at = `faults[${index}]`;
    if (after !== undefined && !earlier.has(after)) {
      return {
        at: `${at}.after`,
        what: 'is not an earlier fault',
        given: after,
        hint: 'use the id of a fault above it',
      };
    }
    if (after === undefined && (gate ?? minReadyMs) !== undefined) {
      const field = gate === undefined ? 'minReadyMs' : 'gate';
      return {
        at: `${at}.${field}`,
        what: 'has no effect without after',
        given: undefined,
        hint: 'add after, or remove it',
      };
    }
    earlier.add(id);
    if (hasFormed === true && hitsColdStart(fault)) {
      return {
        at,
        what: 'hits the cold start of a cluster that starts formed',
        given: undefined,
        hint: 'remove hasFormed',
      };
    }
    if (isFounding(fault) && targetsOf(fault).some((name) => name !== members[0]?.name)) {
      const hint = `use only ${members[0]?.name}, which is a seed of all others`;
      return {
        at: `${at}.targets`,
        what: 'has a founder that is not the first member',
        given: targetsOf(fault).join(),
        hint,
      };
    }
    if (processOf(fault)?.action !== 'add') continue;
    if (hasFormed === true || fault.role !== undefined) {
      const [what, field] = hasFormed === true ? ['to a cluster that starts formed', 'hasFormed'] : ['by role', 'role'];
      return { at, what: `cannot add members ${what}`, given: undefined, hint: `remove ${field}` };
    }
    const twice = targetsOf(fault).find((name) => added.has(name));
    if (twice !== undefined) return { at, what: 'adds a member twice', given: twice, hint: 'add it once' };
    for (const name of targetsOf(fault)) added.add(name);
  }
  if (members.some(({ name }) => !added.has(name))) return undefined;
  return { at: 'faults', what: 'add every member', given: undefined, hint: 'let at least one run from the start' };
}
