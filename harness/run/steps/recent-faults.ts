/** What the waits of one sequence of steps know of the faults that they are about. */
import type { LogSearch } from '../../../domain/model/cluster.ts';
import { type PlannedStep, singleSteps } from '../../../domain/model/plans/steps.ts';
import type { RoleHolders } from '../role-holders.ts';
import type { RunState } from '../run-state.ts';

export interface Recent {
  /** The victims of the last fault that had any. */
  victims: readonly string[];
  /** The roles of all members, as the last fault began. Undefined before the first. */
  holders: ReadonlyMap<string, readonly string[]> | undefined;
  /** By role: its holders as the last fault on one of them began. Later faults keep this while that one lasts. */
  deposed: ReadonlyMap<string, { readonly holders: readonly string[]; readonly faults: readonly string[] }>;
  /** Searches what was logged since the last fault or heal began. */
  logs: LogSearch | undefined;
  /** For each `together` around the sequence, the innermost first: its faults by position, once they have begun. */
  readonly beside: readonly Map<string, Recent | undefined>[];
}

export const nothingRecent = (): Recent => ({
  victims: [],
  holders: undefined,
  deposed: new Map(),
  logs: undefined,
  beside: [],
});

export function noteFault(
  { roles, run }: { readonly roles: RoleHolders; readonly run: RunState },
  recent: Recent,
  { step, victims, faults }: { readonly step: string } & Record<'victims' | 'faults', readonly string[]>,
): void {
  if (victims.length > 0) recent.victims = victims;
  recent.holders = roles.byRole();
  const lasting = [...recent.deposed].filter(([, earlier]) => earlier.faults.some((id) => run.activeFaults.has(id)));
  const hit = [...recent.holders].filter(([, holders]) => holders.some((name) => victims.includes(name)));
  recent.deposed = new Map([...lasting, ...hit.map(([role, holders]) => [role, { holders, faults }] as const)]);
  recent.logs = run.cluster?.searchLogs?.();
  for (const begun of recent.beside) begun.set(step, begun.get(step) ?? { ...recent });
}

/** Returns one for each branch of `together`. */
export function branchOff(recent: Recent, branches: readonly (readonly PlannedStep[])[]): Recent[] {
  const injections = singleSteps(branches.flat()).filter(({ type }) => type === 'inject');
  const beside = [new Map(injections.map(({ step }) => [step, undefined])), ...recent.beside];
  return branches.map(() => ({ ...recent, beside }));
}

/** Returns `before` with the faults that these branches have injected since. */
export function joined(before: Recent, branches: readonly Recent[]): Recent {
  const changed = branches.filter(({ holders, logs }) => holders !== before.holders || logs !== before.logs);
  const victims = changed.flatMap((one) => (one.victims === before.victims ? [] : one.victims));
  const deposed = new Map(branches.flatMap((one) => [...one.deposed]));
  return { ...before, ...changed[0], deposed, beside: before.beside, ...(victims.length > 0 && { victims }) };
}

/** Returns `own` with the faults at these positions, or undefined until all that the seed chose have begun. */
export function faultsBeside(own: Recent, positions: readonly string[]): Recent | undefined {
  const begun = positions.flatMap((step) => {
    const faults = own.beside.find((one) => one.has(step));
    return faults === undefined ? [] : [faults.get(step)];
  });
  if (begun.length === 0) return own;
  return begun.every((one) => one !== undefined) ? joined(own, begun) : undefined;
}
