/** Runs the steps of a plan, and records each in the history. The first one that cannot be completed ends them all. */

import { responseBoundMs } from '../../../domain/model/claims/channel-claims.ts';
import type { StepLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { isOperatorFault } from '../../../domain/model/plans/operator-steps.ts';
import { versionOfAdded } from '../../../domain/model/plans/step-rules.ts';
import {
  checksIn,
  type HealStep,
  type InjectStep,
  type PlannedStep,
  type Selection,
  type SingleStep,
  singleSteps,
  type WaitStep,
} from '../../../domain/model/plans/steps.ts';
import { PHASES } from '../../../domain/model/plans/upgrade-phases.ts';
import type { Observation, Random } from '../../../impl/protocol.ts';
import { linksOf, targetsOf, withLinks } from '../../../nemesis/contract/fault.ts';
import type { Version } from '../../../nemesis/contract/nemesis.ts';
import { PLAN_LIMITS } from '../../../nemesis/contract/plan-limits.ts';
import { endsProcesses, longestGraceMs, type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import { names } from '../../../util/format.ts';
import { split } from '../../../util/rng.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { victimsOf } from '../../plan/victims.ts';
import { Checkpoints } from '../checkpoints/checkpoint.ts';
import type { FaultInjector } from '../fault-injector.ts';
import { type Coroutine, runCoroutine } from '../phases/coroutine.ts';
import type { RunState } from '../run-state.ts';
import { ClusterWatch } from './cluster-watch.ts';
import { type Missing, sleep, waitFor } from './deadline.ts';
import { branchOff, joined, noteFault, nothingRecent, type Recent } from './recent-faults.ts';
import { type CheckParts, RecoveryCheck } from './recovery-check.ts';
import { VictimTurns } from './victim-turns.ts';
import { type Chosen, Victims } from './victims.ts';
import { awaitCondition, type Unmet, type WaitParts } from './waits.ts';

const MIN_DEADLINE_MS = 30_000;
const UNMATCHED = 'too few members matched its targets';
const MIN_LEFT_MS = 5000;

type Result = Pick<StepLine, 'reason' | 'checkpoint'> & Pick<Unmet, 'isVoid'>;

export class StepRunner {
  /** A checkpoint has failed, or a member has crashed in a run with checkpoints. Waiting would add nothing. */
  isDecided = false;
  readonly watch: ClusterWatch;
  /** The step that began last. */
  current: SingleStep | undefined;
  readonly #checkpoints: Checkpoints;
  readonly #run: RunState;
  readonly #load: CheckParts['load'];
  readonly #faults: FaultInjector;
  readonly #parts: WaitParts;
  readonly #planned: ReadonlyMap<string, PlannedFault>;
  /** By ID: the step of a fault that waits for its heal. */
  readonly #unhealed = new Map<string, InjectStep>();
  readonly #recent = nothingRecent();
  readonly #turns = new VictimTurns();
  readonly #hasChecks: boolean;
  #onEnd: (() => void) | undefined;

  constructor(parts: Omit<CheckParts, 'watch'>, faults: FaultInjector) {
    const { run } = parts;
    const [watch, { roles }] = [new ClusterWatch(run), faults];
    const recovery = new RecoveryCheck({ ...parts, watch });
    this.watch = watch;
    this.#checkpoints = new Checkpoints({ ...parts, watch }, recovery);
    this.#run = run;
    this.#load = parts.load;
    this.#faults = faults;
    this.#hasChecks = checksIn(run.plan) > 0;
    this.#parts = { run, watch, roles, victims: new Victims(run, roles), recovery };
    this.#planned = new Map(run.plan.faults.map((fault) => [fault.id, fault]));
  }

  /** `onEnd` must end the load. */
  begin(steps: readonly PlannedStep[], onEnd: () => void): void {
    this.#onEnd = onEnd;
    this.markLogs();
    this.spawn(this.#runAll(steps, this.#recent), onEnd);
  }

  /** A wait for a log line ignores what was logged before this call. */
  markLogs(recent = this.#recent): void {
    recent.logs = this.#run.cluster?.searchLogs?.();
  }

  victimsOf(label: string): readonly string[] | undefined {
    return this.#parts.victims.named(label);
  }

  /** The time that a failed check has waited counts towards the run's final deadline. */
  withDeadlineLeft(plan: Plan): Plan {
    const { deadlineMs } = plan.closing;
    const leftMs = Math.max(Math.min(deadlineMs, MIN_LEFT_MS), deadlineMs - this.#parts.recovery.overdueAfterMs);
    return { ...plan, closing: { ...plan.closing, deadlineMs: leftMs } };
  }

  /** Runs a coroutine while the load lasts. */
  spawn<T>(coroutine: Coroutine<T>, onEnd: (result: T) => void): void {
    function* whole(): Coroutine {
      onEnd(yield* coroutine);
    }
    runCoroutine(whole(), () => this.#run.phase !== 'load');
  }

  observe(member: string, observation: Observation): void {
    this.watch.observe(member, observation);
    if (observation.kind === 'deliver') this.#checkpoints.data.delivered(member, observation.value);
  }

  /** A member that has crashed by itself stays down, so the remaining steps would test another cluster. */
  memberDown(member: string): void {
    const run = this.#run;
    this.watch.down(member);
    if (this.current === undefined || !run.members.hasFailed(member)) return;
    this.isDecided ||= singleSteps(run.plan.steps).some(({ type }) => type === 'checkpoint');
    run.after(0, () => this.current && this.#abort(this.current, `${member} crashed`));
  }

  /** Waits until enough members match, and returns the faults on them. Returns undefined at the deadline. */
  *aim(
    { select, as, step = '', isPerMember }: Partial<Pick<InjectStep, 'select' | 'as' | 'step' | 'isPerMember'>>,
    faults: readonly PlannedFault[],
    random: Random,
    recent = this.#recent,
  ): Coroutine<readonly PlannedFault[] | undefined> {
    const chosen = select && (yield* this.#choose(step, select, random, faults));
    if (select !== undefined && chosen === undefined) return undefined;
    const planned = faults.flatMap((fault) => victimsOf({ ...this.#run.plan, faults: [fault] }));
    const members = chosen?.members ?? [...new Set(planned)];
    const ids = faults.map(({ id }) => id);
    this.#parts.victims.remember(members, ids, as);
    if (faults.length > 0) noteFault(this.#parts, recent, { step, victims: members, faults: ids });
    if (chosen === undefined) return faults;
    if (isPerMember)
      return faults.slice(0, members.length).map((fault, index) => {
        const targets = members.slice(index, index === faults.length - 1 ? undefined : index + 1);
        this.#parts.victims.remember(targets, [fault.id], undefined);
        return { ...fault, targets };
      });
    return faults.map((fault) => (linksOf(fault) ? withLinks(fault, chosen.links) : { ...fault, targets: members }));
  }

  wait(step: Omit<WaitStep, 'step' | 'text'>, random: Random, recent = this.#recent): Coroutine<Unmet | undefined> {
    return awaitCondition(this.#parts, { ...step, withinMs: step.withinMs ?? this.#deadlineMs }, recent, random);
  }

  /** The deadline of a wait that has none of its own. */
  get #deadlineMs(): number {
    const { plan, quiescence } = this.#run;
    return Math.max(MIN_DEADLINE_MS, plan.closing.deadlineMs, responseBoundMs(quiescence.context));
  }

  *#runAll(steps: readonly PlannedStep[], recent: Recent): Coroutine {
    for (const step of steps) {
      if (this.#run.phase !== 'load') return;
      if (step.type === 'together') yield* this.#runTogether(step.branches, recent);
      else yield* this.#runOne(step, recent);
    }
  }

  *#runTogether(branches: readonly (readonly PlannedStep[])[], recent: Recent): Coroutine {
    const own = branchOff(recent, branches);
    let open = branches.length;
    yield (resume) => {
      for (const [index, steps] of branches.entries())
        this.spawn(this.#runAll(steps, own[index] ?? recent), () => --open === 0 && this.#run.after(1, resume));
    };
    Object.assign(recent, joined(recent, own));
  }

  *#runOne(step: SingleStep, recent: Recent): Coroutine {
    this.current = step;
    this.#record(step, 'start');
    if (this.#run.now() >= PLAN_LIMITS.timeMs * NS_PER_MS) return this.#abort(step, 'the run had lasted a day');
    if (this.#load.clients?.isFull) return this.#abort(step, 'the history had reached its limit of operations');
    const { recovery } = this.#parts;
    if (step.type === 'inject' || step.type === 'checkpoint') recovery.stopWatching();
    const activeBefore = this.#run.activeFaults.size;
    const { isVoid, ...result } = yield* this.#execute(step, recent);
    const goesOn = step.type === 'wait' && step.onTimeout === 'continue';
    if (isVoid && !goesOn) return this.#abort(step, result.reason ?? '');
    const hasHealed =
      step.type === 'heal'
        ? this.#run.activeFaults.size < activeBefore
        : step.type === 'inject' && step.forMs !== undefined;
    if (hasHealed && this.#hasChecks && result.reason === undefined) recovery.watchRecovery();
    this.#record(step, result.reason === undefined ? 'end' : 'timeout', result);
    this.isDecided ||= result.reason !== undefined && result.checkpoint !== undefined;
    if (result.reason !== undefined && !goesOn) this.#onEnd?.();
  }

  #abort(step: SingleStep, reason: string): void {
    if (this.#run.phase !== 'load') return;
    this.#record(step, 'abort', { reason });
    this.#onEnd?.();
  }

  #record(
    { type: kind, step, repetition }: SingleStep,
    event: StepLine['event'],
    result?: Omit<Result, 'isVoid'>,
  ): void {
    this.#run.record({ type: 'step', time: this.#run.now(), step, repetition, kind, event, ...result });
  }

  *#execute(step: SingleStep, recent: Recent): Coroutine<Result> {
    const run = this.#run;
    const random = split(run.plan.seed, 'victims', step.step, step.repetition?.join() ?? '');
    switch (step.type) {
      case 'inject':
        if (step.phase !== undefined)
          return yield* this.#changeVersion(step, PHASES[step.phase].version, recent, random);
        return { reason: yield* this.#inject(step, recent, random) };
      case 'checkpoint':
        return yield* this.#checkpoints.check(this.#deadlineMs);
      case 'heal':
        return { reason: yield* this.#heal(step, recent) };
      case 'wait':
        return (yield* this.wait(step, random, recent)) ?? {};
      case 'sleep':
        yield* sleep(run, step.forMs);
        return {};
      default:
        return { reason: yield* this.#parts.recovery.check(this.#deadlineMs) };
    }
  }

  *#choose(
    step: string,
    select: Selection,
    random: Random,
    faults: readonly PlannedFault[],
  ): Coroutine<Chosen | undefined> {
    const { members } = this.#run;
    const actions = faults.map((fault) => processOf(fault)?.action);
    // A pause would miss a process that is still starting.
    const canBeHit = (name: string): boolean =>
      actions.includes('leave')
        ? members.isRunning(name)
        : !actions.includes('pause') || members.isUp(name) || members.isHeld(name);
    const turns = this.#turns.of(step, select);
    const { victims } = this.#parts;
    const allowsRemoved = faults.length > 0 && faults.every(isOperatorFault);
    let chosen: Chosen | undefined;
    yield* waitFor(this.#run, this.#deadlineMs, () => {
      chosen = victims.choose(select, random, faults.every(isOperatorFault), turns);
      if (!chosen?.members.every(canBeHit)) chosen = undefined;
      return chosen === undefined && (allowsRemoved || !victims.whyNever(select)) ? 'targets' : undefined;
    });
    turns.take(chosen?.drawn ?? chosen?.members ?? []);
    return chosen;
  }

  *#inject(step: InjectStep, recent: Recent, random: Random): Coroutine<Missing> {
    const run = this.#run;
    const planned = step.faults.flatMap((id) => this.#planned.get(id) ?? []);
    const aimed = yield* this.aim(step, planned, random, recent);
    if (aimed === undefined) return (step.select && this.#parts.victims.whyNever(step.select)) ?? UNMATCHED;
    const { forMs } = step;
    const nowMs = Math.floor(run.now() / NS_PER_MS);
    const faults = aimed.map((fault) => ({
      ...this.#withVersion(fault),
      atMs: forMs === undefined ? nowMs : fault.atMs - step.atMs + nowMs,
      untilMs: forMs === undefined ? PLAN_LIMITS.timeMs : fault.untilMs - step.atMs + nowMs,
    }));
    if (forMs !== undefined) {
      const members = faults.flatMap(targetsOf);
      const held = this.#takeUnhealed(
        (fault, from) =>
          step.ends?.includes(from.step) === true &&
          endsProcesses(fault) &&
          this.#parts.victims.hitsOnly(fault.id, members),
      );
      run.copies.scheduleSaves(faults, run.cluster);
      this.#faults.schedule.launchInPlaceOf(held, faults);
      yield* sleep(run, forMs);
      return yield* this.#awaitEnd(faults);
    }
    for (const { id } of faults) this.#unhealed.set(id, step);
    this.#faults.schedule.change([], faults);
    yield* this.#settle();
    const stopped = faults.filter((fault) => processOf(fault)?.action === 'kill').flatMap(targetsOf);
    return yield* waitFor(run, this.#deadlineMs + (longestGraceMs(faults) ?? 0), () => {
      const down = run.members.namesIn('down');
      const running = stopped.filter((name) => run.members.isHeld(name) && !down.includes(name));
      return running.length === 0 ? undefined : `${names(running)} had not exited`;
    });
  }

  *#changeVersion(step: InjectStep, version: Version, recent: Recent, random: Random): Coroutine<Result> {
    const { select, faults, as } = step;
    const { victims } = this.#parts;
    const choose = () => victims.toChange(select && 'members' in select ? select.members : {}, version, random);
    yield* waitFor(this.#run, this.#deadlineMs, () =>
      choose() || (select && victims.whyNever(select)) ? undefined : UNMATCHED,
    );
    const members = choose();
    if (members === undefined) return { reason: (select && victims.whyNever(select)) ?? UNMATCHED };
    victims.remember(members, [], as);
    // If one step takes all members, no other can check them while they are mixed.
    const checksMixed = members.length === this.#run.members.present.length && this.#run.activeFaults.size === 0;
    let result: Result = {};
    for (const [turn, id] of faults.slice(0, members.length).entries()) {
      if (turn === 1 && checksMixed) {
        result = yield* this.#checkpoints.check(this.#deadlineMs);
        if (result.reason !== undefined) return result;
      } else if (turn > 0) {
        const { reason, failures } = yield* this.#checkpoints.settle(this.#deadlineMs);
        if (reason !== undefined) return { reason, checkpoint: { expected: 0, found: 0, failures } };
      }
      const names = faults.length === 1 ? members : members.slice(turn, turn + 1);
      const own = {
        faults: [id],
        atMs: this.#planned.get(id)?.atMs ?? 0,
        select: { members: { names } },
        as: undefined,
      };
      const reason = yield* this.#inject({ ...step, ...own }, recent, random);
      if (reason !== undefined) return { reason };
    }
    return result;
  }

  #withVersion(fault: PlannedFault): PlannedFault {
    if (fault.type !== 'add' || fault.version !== undefined) return fault;
    const { members } = this.#run;
    const upgraded = members.present.filter((name) => members.versionOf(name) === 'new');
    return versionOfAdded(upgraded.length, members.present.length) === 'new' ? { ...fault, version: 'new' } : fault;
  }

  /** Returns the active faults that match among those that wait for a heal, which the caller must end. */
  #takeUnhealed(matches: (fault: PlannedFault, from: InjectStep) => boolean): PlannedFault[] {
    const taken = [...this.#unhealed].flatMap(([id, from]) => {
      const fault = this.#run.activeFaults.get(id);
      return fault !== undefined && matches(fault, from) ? fault : [];
    });
    for (const { id } of taken) this.#unhealed.delete(id);
    return taken;
  }

  *#heal({ name, members, ends }: HealStep, recent: Recent): Coroutine<Missing> {
    const faults = this.#takeUnhealed(({ id }, from) =>
      members === undefined
        ? name === undefined || name === from.as
        : ends?.includes(from.step) === true && this.#parts.victims.hitsOnly(id, members),
    );
    if (faults.length > 0) this.markLogs(recent);
    this.#faults.schedule.end(faults);
    return yield* this.#awaitEnd(faults);
  }

  /** Each fault of a rollout gets the deadline anew. */
  *#awaitEnd(faults: readonly PlannedFault[]): Coroutine<Missing> {
    for (const fault of faults) {
      const withinMs = this.#deadlineMs + (fault.minReadyMs ?? 0) + (longestGraceMs([fault]) ?? 0);
      const missing = yield* waitFor(this.#run, withinMs, () =>
        this.#faults.schedule.isOver(fault.id) ? undefined : `${fault.id} had not finished`,
      );
      if (missing !== undefined) return this.watch.whyNotReady(this.watch.expected) ?? missing;
    }
    yield* this.#settle();
    return undefined;
  }

  /** Waits until the network has the last change. A cluster reports its own failure. */
  *#settle(): Coroutine {
    const run = this.#run;
    const settled = run.cluster?.settled?.();
    if (settled !== undefined) yield (resume) => void settled.then(() => run.after(0, resume));
  }
}
