/**
 * Decides when each fault starts and ends, and on whom: at its planned times or after another fault, and with its role
 * resolved.
 */

import type { Stalls } from '../../domain/facts/timeline/stalls.ts';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { HistorySink } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { EXTENSION_STEP_MS } from '../../domain/model/plans/executed-plan.ts';
import { outlastsHeal } from '../../domain/model/plans/liveness-core.ts';
import { linksOf, targetsOf } from '../../nemesis/contract/fault.ts';
import { isCopyFault } from '../../nemesis/copies.ts';
import { serverActionOf } from '../../nemesis/dependency.ts';
import { hitsColdStart } from '../../nemesis/discovery.ts';
import { byzantineBehaviourOf, isGraceful, type PlannedFault } from '../../nemesis/registry.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { ChainedFaults, type MemberReadiness } from './chained-faults.ts';
import type { RoleHolders } from './role-holders.ts';

type Faults = readonly PlannedFault[];

export interface FaultScheduleOptions {
  readonly plan: Plan;
  readonly record: HistorySink;
  /** The active faults by ID, which the schedule keeps up to date. */
  readonly active: Map<string, PlannedFault>;
  readonly members: MemberReadiness & { isTerminating(member: string): boolean };
  readonly roleHolders: RoleHolders;
  /** An extended crash makes up for the time that these took. */
  readonly stalls?: Stalls;
  /** Whether the load is still running. Afterwards nothing happens on schedule. */
  isOpen(): boolean;
  /** Whether a running member has yet to detect this crash, or to see its failover. */
  isUndecided(crash: PlannedFault): boolean;
  /** Called when a fault's time is over. Returns false while a dependency that it crashed has yet to return. */
  release?(fault: PlannedFault): boolean;
  /** Carries out a change, which is already in `active` and in the history. */
  apply(expiring: Faults, starting: Faults): void;
}

export class FaultSchedule {
  readonly #options: FaultScheduleOptions;
  readonly #chained: ChainedFaults;
  /** Their time is over, but a process has yet to exit after a graceful stop, or a dependency to return. */
  readonly #overdue = new Set<PlannedFault>();
  /** Crashes that go on past their planned end. */
  readonly #extended = new Set<PlannedFault>();
  /** The scheduled faults that have yet to end, by ID. */
  readonly #unfinished = new Map<string, PlannedFault>();
  #clock: Pick<Cluster, 'now' | 'at'> | undefined;

  constructor(options: FaultScheduleOptions) {
    this.#options = options;
    this.#chained = new ChainedFaults([], options.members);
  }

  /**
   * Schedules the faults. `scheduleStarts` is called in between, so that those of the cold start precede the members.
   */
  begin(clock: Pick<Cluster, 'now' | 'at'>, scheduleStarts: () => void): void {
    this.#clock = clock;
    const { plan } = this.#options;
    const beforeStarts = plan.faults.filter(hitsColdStart);
    if (beforeStarts.length > 0) clock.at(0, () => this.change([], beforeStarts));
    scheduleStarts();
    if (plan.steps === undefined) this.launch(plan.faults, plan.closing.healAtMs);
  }

  /** Schedules faults for their times and preconditions. Those that last until `healAtMs` are left to the heal. */
  launch(faults: Faults, healAtMs = Infinity): void {
    this.#chained.add(faults);
    for (const fault of faults) this.#unfinished.set(fault.id, fault);
    const timed = faults.filter(({ after }) => after === undefined);
    const starting = Map.groupBy(
      timed.filter((fault) => fault.untilMs > fault.atMs && !hitsColdStart(fault)),
      ({ atMs }) => atMs,
    );
    const times = new Set(timed.flatMap(({ atMs, untilMs }) => [atMs, untilMs]));
    for (const atMs of [...times].filter((time) => time < healAtMs).sort((a, b) => a - b))
      this.#clock?.at(atMs * NS_PER_MS, () => this.#crossBoundary(atMs, starting.get(atMs) ?? []));
  }

  /** Like `launch`. The active faults in `replaced` end as the first of the others starts, with no gap between them. */
  launchInPlaceOf(replaced: Faults, faults: Faults): void {
    const untilMs = faults.reduce((ms, { atMs }) => Math.min(ms, atMs), Infinity);
    for (const fault of replaced) this.#options.active.set(fault.id, { ...fault, untilMs });
    this.launch(faults);
  }

  isOver(id: string): boolean {
    return !this.#unfinished.has(id) && !this.#options.active.has(id);
  }

  /**
   * Call at the planned end of the load. Calls `heal` once no crash is extended, every dependency is back, and the
   * chained faults are over or out of time.
   */
  finish(heal: () => void): void {
    const { plan, active, isOpen } = this.#options;
    if (!isOpen()) return;
    const awaitsSteps =
      [...this.#unfinished.values()].some(({ after }) => after !== undefined) &&
      plan.closing.extendMs !== undefined &&
      this.#now() < latestHealNs(plan);
    const delaysHeal = (fault: PlannedFault): boolean => this.#mustExtend(fault) || serverActionOf(fault) === 'kill';
    if (!awaitsSteps && ![...active.values()].some(delaysHeal)) {
      heal();
      return;
    }
    this.end([...active.values()].filter((fault) => fault.after === undefined && endsAtHeal(plan, fault)));
    this.#clock?.at(this.#now() + EXTENSION_STEP_MS * NS_PER_MS, () => this.finish(heal));
  }

  /** Call after a member's process has exited, or a dependency has returned. */
  exited(): void {
    if (this.#options.isOpen() && this.#overdue.size > 0) this.end([...this.#overdue]);
    else this.releaseChained();
  }

  /**
   * Schedules the chained faults whose preconditions hold. Call whenever a member's readiness changes, so that
   * `minReadyMs` starts over.
   */
  releaseChained(): void {
    const { plan, active, isOpen } = this.#options;
    for (const release of this.#chained.release()) {
      const { fault: chained } = release;
      const { id, atMs, untilMs, minReadyMs = 0 } = chained;
      const startNs = Math.max(atMs * NS_PER_MS, this.#now() + minReadyMs * NS_PER_MS);
      const endNs = startNs + (untilMs - atMs) * NS_PER_MS;
      if (endNs > latestHealNs(plan)) continue;
      let isHeld = false;
      this.#clock?.at(startNs, () => {
        isHeld = !this.#chained.use(release);
        if (!isHeld && isOpen()) this.change([], [chained]);
      });
      this.#clock?.at(endNs, () => {
        const started = active.get(id);
        if (!isHeld && isOpen() && started !== undefined) this.end([started]);
      });
    }
  }

  /** Ends and starts faults now. */
  change(expiring: Faults, planned: Faults): void {
    if (expiring.length === 0 && planned.length === 0) return;
    const { active, record, roleHolders, apply } = this.#options;
    const [time, hasSteps] = [this.#now(), this.#options.plan.steps !== undefined];
    for (const fault of expiring) {
      active.delete(fault.id);
      this.#unfinished.delete(fault.id);
      record({ type: 'fault', time, fault: fault.id, kind: fault.type, event: 'end' });
    }
    const starting = planned.map((plan) => {
      const found = roleHolders.find(plan);
      const fault = found === undefined ? plan : roleHolders.retarget(plan, found);
      active.set(fault.id, fault);
      record({
        type: 'fault',
        time,
        fault: fault.id,
        kind: fault.type,
        event: 'start',
        found,
        ...(hasSteps && victimsOf(fault)),
      });
      return fault;
    });
    apply(expiring, starting);
  }

  /** Applies all fault ends and starts at one time atomically, so that no member sees an intermediate state. */
  #crossBoundary(atMs: number, starting: Faults): void {
    const { active, isOpen } = this.#options;
    if (!isOpen()) return;
    const due = [...active.values()].filter((fault) => fault.after === undefined && fault.untilMs <= atMs);
    this.end(due, starting);
  }

  /** Ends faults whose time is over, and starts others. A graceful stop lasts until its processes have exited. */
  end(due: Faults, starting: Faults = []): void {
    const { members, release } = this.#options;
    for (const fault of due) {
      const isStopping = isGraceful(fault) && targetsOf(fault).some((name) => members.isTerminating(name));
      if (isStopping || release?.(fault) === false) this.#overdue.add(fault);
      else this.#overdue.delete(fault);
    }
    const expiring = due.filter((fault) => !this.#overdue.has(fault) && !this.#extend(fault));
    this.change(expiring, starting);
    for (const fault of expiring) this.#chained.ended(fault);
    this.releaseChained();
  }

  #mustExtend(fault: PlannedFault): boolean {
    const { atMs, untilMs, extendMs } = fault;
    if (extendMs === undefined) return false;
    const now = this.#now() - (this.#options.stalls?.postponement(atMs * NS_PER_MS, this.#now()) ?? 0);
    return now < (untilMs + extendMs) * NS_PER_MS && this.#options.isUndecided(fault);
  }

  /** Extends an undecided crash by a step. Returns whether it goes on. */
  #extend(fault: PlannedFault): boolean {
    if (this.#extended.has(fault)) return true;
    if (!this.#mustExtend(fault)) return false;
    this.#extended.add(fault);
    this.#clock?.at(this.#now() + EXTENSION_STEP_MS * NS_PER_MS, () => {
      this.#extended.delete(fault);
      if (this.#options.isOpen()) this.end([fault]);
    });
    return true;
  }

  #now(): number {
    return this.#clock?.now() ?? 0;
  }
}

/** A protocol's Byzantine members stay so to the end; otherwise their honest messages would repair the damage. */
export const endsAtHeal = (plan: Plan, fault: PlannedFault): boolean =>
  (byzantineBehaviourOf(fault) === undefined || isCopyFault(fault)) && !outlastsHeal(plan, fault);

const latestHealNs = ({ closing: { healAtMs, extendMs = 0 }, steps }: Plan): number =>
  steps === undefined ? (healAtMs + extendMs) * NS_PER_MS : Infinity;

function victimsOf(fault: PlannedFault) {
  const links = linksOf(fault);
  return { targets: fault.targets, links: links === 'all' ? undefined : links };
}
