/** The conditions of `until`. None is met for lack of members to observe. */

import type { WaitStep } from '../../../domain/model/plans/steps.ts';
import type { Random } from '../../../impl/protocol.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { processOf } from '../../../nemesis/registry.ts';
import { names } from '../../../util/format.ts';
import type { Coroutine } from '../phases/coroutine.ts';
import type { RoleHolders } from '../role-holders.ts';
import type { RunState } from '../run-state.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import { elapsedMs, type Missing, waitFor } from './deadline.ts';
import { faultsBeside, type Recent } from './recent-faults.ts';
import type { RecoveryCheck } from './recovery-check.ts';
import type { Victims } from './victims.ts';

export interface WaitParts {
  readonly run: RunState;
  readonly watch: ClusterWatch;
  readonly victims: Victims;
  readonly roles: RoleHolders;
  readonly recovery: RecoveryCheck;
}

/** Why a wait did not succeed. */
export interface Unmet {
  readonly reason: string;
  /** It had nothing to observe, which says nothing about the members. */
  readonly isVoid?: boolean;
}

type Wait = Pick<WaitStep, 'until' | 'value' | 'of' | 'as' | 'about'> & { readonly withinMs: number };

export function* awaitCondition(
  parts: WaitParts,
  { until, value = '', of, as, about = [], withinMs }: Wait,
  own: Recent,
  random: Random,
): Coroutine<Unmet | undefined> {
  const { run, watch, victims, roles, recovery } = parts;
  const since = run.now();
  const isUp = (name: string): boolean => run.members.isRunning(name) && !run.members.isHeld(name);
  /** `whyVoid` says if the members that the wait needs are missing. Other branches may yet bring them back. */
  function* wait(whyPending: () => Missing, whyVoid = (): Missing => undefined): Coroutine<Unmet | undefined> {
    const isFinal = (): boolean => own.beside.length === 0 && whyVoid() !== undefined;
    const leftMs = withinMs - elapsedMs(run, since);
    const missing = yield* waitFor(run, leftMs, () => (isFinal() ? undefined : (whyVoid() ?? whyPending())));
    const reason = whyVoid();
    return reason === undefined ? unmet(missing) : { reason, isVoid: true };
  }
  const whyNobody = (): Missing => (watch.expected.length === 0 ? 'no member was running' : undefined);

  const early = yield* wait(() => (faultsBeside(own, about) ? undefined : 'its fault had not begun'));
  if (early !== undefined) return { ...early, isVoid: true };
  const recent = faultsBeside(own, about) ?? own;
  const select = () => of && victims.select(of, random, [], true);
  const unmatched = yield* wait(() => (select()?.length === 0 ? 'too few members matched of' : undefined));
  if (unmatched !== undefined) return unmatched;
  const given = select();
  const nobody = given === undefined ? 'no member' : `none of ${names(given)}`;
  const whyStopped = (needed: 'some' | 'every'): Missing => {
    // A member that exits on a full disk is held too, but that may be what the wait is to show.
    const hit = [...run.activeFaults.values()].filter(processOf).flatMap(targetsOf);
    const stopped = given?.filter(
      (name) => (run.members.isHeld(name) && hit.includes(name)) || run.members.absent.has(name),
    );
    if (given === undefined || stopped === undefined) return whyNobody();
    const isBlocked = needed === 'every' ? stopped.length > 0 : stopped.length === given.length;
    return isBlocked ? `a fault kept ${names(stopped)} from running` : undefined;
  };
  switch (until) {
    case 'converged': {
      const fewest = recovery.fewestCompared;
      if (fewest === undefined) return { reason: 'the members claim no convergence', isVoid: true };
      const whyTooFew = () =>
        whyNobody() ?? (watch.expected.length < fewest ? 'only one member was running' : undefined);
      const empty = yield* wait(() => undefined, whyTooFew);
      if (empty !== undefined) return empty;
      const missing = yield* recovery.converge(withinMs - elapsedMs(run, since));
      return missing === undefined ? yield* wait(() => undefined, whyTooFew) : unmet(missing);
    }
    case 'ready':
      return yield* wait(
        () => watch.whyNotReady(given ?? watch.expected),
        () => whyStopped('every'),
      );
    case 'detected': {
      const subjects = given ?? recent.victims;
      if (subjects.length === 0) return { reason: 'no fault had a victim to detect', isVoid: true };
      const observers = () => watch.expected.filter((name) => !subjects.includes(name));
      return yield* wait(
        () => watch.whyNotUp(observers()) ?? watch.whyUndetected(subjects),
        () => (observers().length === 0 ? 'no other member was running' : watch.whyNeverListed(subjects)),
      );
    }
    case 'log': {
      const members = given ?? run.plan.members.map(({ name }) => name);
      const isLogged = recent.logs?.(members, value);
      return yield* wait(() => (isLogged?.() ? undefined : `${nobody} had logged the text`));
    }
    default: {
      const { deposed, holders } = recent;
      if (until === 'new-role' && holders === undefined) return { reason: 'no fault came before it', isVoid: true };
      const before = until === 'role' ? [] : (deposed.get(value)?.holders ?? holders?.get(value) ?? []);
      if (until === 'new-role') recent.deposed = new Map([...deposed].filter(([role]) => role !== value));
      const hasRole = (name: string): boolean => !before.includes(name) && isUp(name) && roles.holds(name, value);
      const missing = `${nobody}${before.length > 0 ? ` other than ${names(before)}` : ''} was ${value}`;
      const whyPending = (): Missing => {
        const found = (given ?? watch.expected).filter(hasRole);
        victims.remember(found, [], as);
        return found.length > 0 ? undefined : missing;
      };
      return yield* wait(whyPending, () => whyStopped('some'));
    }
  }
}

const unmet = (reason: Missing): Unmet | undefined => (reason === undefined ? undefined : { reason });
