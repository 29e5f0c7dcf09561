/**
 * Decides whether members may yet react to a fault that they have not detected, as when it ended before their timeouts
 * did. A check, and the end of a run, wait for that. Times are in ns, unless their names say otherwise.
 */
import { victimsOfFault } from '../../domain/facts/victims.ts';
import { conditionsWithin } from '../../domain/model/claims/conditions.ts';
import { listingOf } from '../../domain/model/plans/groups.ts';
import { type InjectStep, stepsByFault } from '../../domain/model/plans/steps.ts';
import type { Observation } from '../../impl/protocol.ts';
import { effectOf, type PlannedFault } from '../../nemesis/registry.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { ReactionTimes } from './reaction-times.ts';
import type { RunState } from './run-state.ts';
import { elapsedMs } from './steps/deadline.ts';

/** The next detection may be this much slower than a typical one. */
const DETECTION_MARGIN = 1.5;
/** Once members have ignored a fault for a whole bound, those of its type are watched for this many of their lengths. */
const WATCHED_LENGTHS = 5;

/** Whether the fault can keep a member from hearing of another in time. */
function canSilence(fault: PlannedFault): boolean {
  const { lossRate, delayMs, stallMs, timerDrift, process } = effectOf(fault);
  return Boolean(lossRate || delayMs || stallMs || timerDrift) || (process !== undefined && process !== 'add');
}

interface Undetected {
  readonly fault: PlannedFault;
  readonly from: number;
  until: number | undefined;
  /** Yields until every other member has dropped the victims, and returns whether there was any. */
  readonly detection: Generator<void, boolean>;
  /** No other fault can be the cause of its detection. */
  isTimed: boolean;
  hasReaction: boolean;
}

export class Reactions {
  readonly #run: RunState;
  readonly #steps: ReadonlyMap<string, InjectStep>;
  /** By member: those that have it as dead or gone. */
  readonly #droppedBy = new Map<string, Set<string>>();
  readonly #undetected = new Map<string, Undetected>();
  readonly #own = new ReactionTimes();
  /** Also has this run's. */
  readonly #shared: ReactionTimes;
  /** The bound of a single detection, which the plan's other faults do not widen. Undefined if none is due. */
  readonly #boundMs: number | undefined;

  constructor(run: RunState, shared = new ReactionTimes()) {
    const { channels, conditions, plan } = run.quiescence.context;
    const channel = channels.find(({ role, converges }) => role === 'membership' && converges);
    const bounds = channel?.boundsUnder?.(conditionsWithin(conditions, { ...plan, faults: [] })) ?? channel?.bounds;
    this.#run = run;
    this.#steps = stepsByFault(run.plan.steps);
    this.#shared = shared;
    this.#boundMs = bounds?.detectionMs;
  }

  changeFaults(expiring: readonly PlannedFault[], starting: readonly PlannedFault[]): void {
    if (this.#boundMs === undefined) return;
    this.#forgetOverdue();
    const now = this.#run.now();
    for (const one of this.#undetected.values()) {
      if (expiring.some(({ id }) => id === one.fault.id)) one.until = now;
      if (starting.length > 0 && one.until !== undefined) one.isTimed = false;
    }
    for (const fault of starting.filter(canSilence)) {
      const victims = victimsOfFault(fault, this.#steps.get(fault.id)?.select ?? { shape: 'any' });
      const isTimed = victims.every((victim) => !this.#droppedBy.get(victim)?.size);
      const detection = this.#awaitDetection(new Set(victims));
      this.#undetected.set(fault.id, { fault, from: now, until: undefined, detection, isTimed, hasReaction: false });
    }
  }

  observe(member: string, observation: Observation): void {
    const { kind } = observation;
    if ((kind !== 'status' && kind !== 'forget') || observation.subject === member) return;
    if (kind === 'status' && (observation.status === 'alive' || observation.status === 'suspect')) {
      this.#droppedBy.get(observation.subject)?.delete(member);
      return;
    }
    this.#droppedBy.getOrInsertComputed(observation.subject, () => new Set()).add(member);
    for (const one of this.#undetected.values()) {
      one.hasReaction = true;
      this.#shared.ignoredTypes.delete(one.fault.type);
      if (!this.#takeDetected(one) || !one.isTimed) continue;
      const fraction = (this.#run.now() - one.from) / NS_PER_MS / (this.#boundMs ?? Infinity);
      for (const times of [this.#own, this.#shared]) times.addDetection(one.fault, fraction);
    }
  }

  memberDown(member: string): void {
    for (const observers of this.#droppedBy.values()) observers.delete(member);
  }

  get isAnyPending(): boolean {
    this.#forgetOverdue();
    return [...this.#undetected.values()].some(
      (one) => !this.#takeDetected(one) && elapsedMs(this.#run, one.from) < this.#reactionMs(one),
    );
  }

  /** Counts from the start of the fault. The bound limits it. */
  #reactionMs({ fault, from, until = this.#run.now() }: Undetected): number {
    const measured = [this.#own, this.#shared].flatMap((times) => times.typicalFor(fault));
    if (measured.length > 0) return DETECTION_MARGIN * Math.max(...measured) * (this.#boundMs ?? 0);
    return this.#shared.ignoredTypes.has(fault.type) ? (WATCHED_LENGTHS * (until - from)) / NS_PER_MS : Infinity;
  }

  #forgetOverdue(): void {
    for (const { fault, from, isTimed, hasReaction } of this.#undetected.values()) {
      if (elapsedMs(this.#run, from) < (this.#boundMs ?? 0)) continue;
      this.#undetected.delete(fault.id);
      if (isTimed && !hasReaction) this.#shared.ignoredTypes.add(fault.type);
    }
  }

  #takeDetected({ fault, detection }: Undetected): boolean {
    return detection.next().value === true && this.#undetected.delete(fault.id);
  }

  /** Visits each pair once, which matters in a large cluster. */
  *#awaitDetection(victims: ReadonlySet<string>): Generator<void, boolean> {
    const { plan, members, quiescence } = this.#run;
    const [lists, { byzantine }] = [listingOf(plan), quiescence.context.conditions];
    const runs = (name: string): boolean => members.isUp(name) && !members.isHeld(name);
    const observers = members.present.filter((name) => !victims.has(name) && !byzantine.includes(name));
    let isDetected = false;
    for (const victim of victims)
      for (const observer of observers.filter((name) => lists(name, victim))) {
        while (runs(observer) && !this.#droppedBy.get(victim)?.has(observer)) yield;
        isDetected ||= runs(observer);
      }
    return isDetected;
  }
}
