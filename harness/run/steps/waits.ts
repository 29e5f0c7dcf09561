/** The conditions of `until`. Some refer to the faults before them, which `noteFault` announces. */
import type { Random } from '../../../impl/protocol.ts';
import type { LogSearch } from '../../model/cluster.ts';
import type { WaitStep } from '../../model/plans/steps.ts';
import { names } from '../../util/format.ts';
import type { Coroutine } from '../phases/coroutine.ts';
import type { RoleHolders } from '../role-holders.ts';
import type { RunState } from '../run-state.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import { elapsedMs, type Missing, waitFor } from './deadline.ts';
import type { RecoveryCheck } from './recovery-check.ts';
import type { Victims } from './victims.ts';

export interface WaitParts {
  readonly run: RunState;
  readonly watch: ClusterWatch;
  readonly victims: Victims;
  readonly roles: RoleHolders;
  readonly recovery: RecoveryCheck;
}

/** One sequence of steps has its own, so that the branches of `together` do not see each other's faults. */
export interface Recent {
  /** The victims of the last fault that had any. */
  victims: readonly string[];
  /** The roles of all members, as the last fault began. */
  holders: ReadonlyMap<string, readonly string[]>;
  /** By role: its holders as the last fault on one of them began. Later faults keep this while that one lasts. */
  deposed: ReadonlyMap<string, { readonly holders: readonly string[]; readonly faults: readonly string[] }>;
  /** Searches what was logged since the last fault or heal began. */
  logs: LogSearch | undefined;
}

export const nothingRecent = (): Recent => ({ victims: [], holders: new Map(), deposed: new Map(), logs: undefined });

export function noteFault(
  { roles, run }: WaitParts,
  recent: Recent,
  victims: readonly string[],
  faults: readonly string[],
): void {
  if (victims.length > 0) recent.victims = victims;
  recent.holders = roles.byRole();
  const lasting = [...recent.deposed].filter(([, earlier]) => earlier.faults.some((id) => run.activeFaults.has(id)));
  const hit = [...recent.holders].filter(([, holders]) => holders.some((name) => victims.includes(name)));
  recent.deposed = new Map([...lasting, ...hit.map(([role, holders]) => [role, { holders, faults }] as const)]);
  recent.logs = run.cluster?.searchLogs?.();
}

export function* awaitCondition(
  { run, watch, victims, roles, recovery }: WaitParts,
  {
    until,
    value = '',
    of,
    as,
    withinMs,
  }: Pick<WaitStep, 'until' | 'value' | 'of' | 'as'> & { readonly withinMs: number },
  recent: Recent,
  random: Random,
): Coroutine<Missing> {
  const since = run.now();
  const wait = (whyPending: () => Missing) => waitFor(run, withinMs - elapsedMs(run, since), whyPending);
  const select = () => of && victims.select(of, random, [], true);
  const unmatched = yield* wait(() => (select()?.length === 0 ? 'too few members matched of' : undefined));
  if (unmatched !== undefined) return unmatched;
  const given = select();
  const nobody = given === undefined ? 'no member' : `none of ${names(given)}`;
  switch (until) {
    case 'converged':
      return yield* recovery.converge(withinMs);
    case 'ready':
      return yield* wait(() => watch.whyNotReady(given ?? watch.expected));
    case 'detected': {
      const subjects = given ?? recent.victims;
      if (subjects.length === 0) return 'no fault had a victim to detect';
      if (watch.expected.every((name) => subjects.includes(name))) return 'no other member was running';
      return yield* wait(() => watch.whyUndetected(subjects));
    }
    case 'log': {
      const members = given ?? run.plan.members.map(({ name }) => name);
      const isLogged = recent.logs?.(members, value);
      return yield* wait(() => (isLogged?.() ? undefined : `${nobody} had logged the text`));
    }
    default: {
      const before = until === 'role' ? [] : (recent.deposed.get(value)?.holders ?? recent.holders.get(value) ?? []);
      if (until === 'new-role') recent.deposed = new Map([...recent.deposed].filter(([role]) => role !== value));
      const hasRole = (name: string): boolean => !before.includes(name) && roles.holds(name, value);
      const missing = `${nobody}${before.length > 0 ? ` other than ${names(before)}` : ''} was ${value}`;
      return yield* wait(() => {
        const holders = (given ?? watch.expected).filter(hasRole);
        victims.remember(holders, [], as);
        return holders.length > 0 ? undefined : missing;
      });
    }
  }
}
