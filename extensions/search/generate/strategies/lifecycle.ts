/** Faults while a member starts or stops. That code runs once in a process, and independent faults rarely meet it. */

import { subjectSupport } from '../../../../domain/model/support/subject-support.ts';
import { targetsOf } from '../../../../nemesis/contract/fault.ts';
import type { Nemesis, TimeWindow } from '../../../../nemesis/contract/nemesis.ts';
import { MAX_STALL_MS, preempt, preemptionOf } from '../../../../nemesis/preempt.ts';
import { isPermanent } from '../../../../nemesis/registry.ts';
import { isService } from '../finish-plan.ts';
import { pickOne } from '../pick.ts';
import { samplesPreemption } from '../preemption.ts';
import { serviceWeight, type Target } from '../target.ts';
import { fitsAnyWindow, type SampledFault, sampleNemesis, supportsNemesis } from '../weighted-faults.ts';
import { CHANGES, crash, crashAndRecover, join, RESTARTS, restart, stop } from './member-faults.ts';
import { anyDelayMs, membersWith, type SequenceContext, sequenceStrategy, stepAfter } from './sequence.ts';

/** Returns the nemeses that leave their targets' processes in place. */
const disturbances = (target: Target): Nemesis[] =>
  target.nemeses.filter((one) => fitsAnyWindow(one) && !one.needs.includes('kill') && supportsNemesis(target, one));

/** Returns those that act on a service's machine: on its disk, or on anything that a plain protocol lacks. */
const machineNemeses = (target: Target): Nemesis[] =>
  disturbances(target).filter(({ needs }) => needs.some((need) => need === 'disk' || subjectSupport([])(need)));

/** Samples the nemesis' faults in the window. Those that have targets also affect the targets of `changes`. */
function faultsAround(
  changes: readonly SampledFault[],
  nemesis: Nemesis,
  window: TimeWindow,
  context: SequenceContext,
): SampledFault[] {
  const members = membersWith(context, changes);
  const [first, ...rest] = sampleNemesis(nemesis, window, context.random, members);
  if (first === undefined) return [];
  if (!('targets' in first)) return [first, ...rest];
  return [{ ...first, targets: [...new Set([...targetsOf(first), ...changes.flatMap(targetsOf)])] }, ...rest];
}

const MIN_DOWN_MS = 50;

function sampleChange(context: SequenceContext): SampledFault {
  const atMs = stepAfter(context.stepMs, context);
  const untilMs = atMs + anyDelayMs(context.stepMs, context.random) + MIN_DOWN_MS;
  return pickOne(context.random, CHANGES)(context.members, { atMs, untilMs });
}

/** The probability that a fault is already active when the cluster first starts. */
const FROM_START_P = 0.3;

/** Any fault, during the cluster's first start or a change of membership. */
export const faultDuringChange = sequenceStrategy({
  name: 'fault-during-change',
  weight: serviceWeight(0.05),
  minMembers: 2,
  faults(context) {
    const { random, stepMs } = context;
    const nemeses = disturbances(context.target);
    if (nemeses.length === 0) return [];
    const nemesis = context.variant(nemeses);
    if (random.next() < FROM_START_P)
      return faultsAround([], nemesis, { atMs: 0, untilMs: stepAfter(0, context) }, context);
    const change = sampleChange(context);
    const window = { atMs: change.atMs - anyDelayMs(stepMs, random), untilMs: stepAfter(change.untilMs, context) };
    return [...faultsAround([change], nemesis, window, context), change];
  },
});

/** A member is stopped while it starts, or killed while it stops. */
export const interruptedChange = sequenceStrategy({
  name: 'interrupted-change',
  weight: serviceWeight(0.05),
  minMembers: 1,
  faults(context) {
    const { members, random, stepMs } = context;
    const atMs = stepAfter(0, context);
    const first = context.variant([...RESTARTS, join])(members, { atMs, untilMs: atMs + stepMs });
    const nextMs = (first.type === 'add' ? atMs : first.untilMs) + anyDelayMs(2 * stepMs, random);
    const window = { atMs: nextMs, untilMs: nextMs + stepMs };
    const second = pickOne(random, [restart, restart, stop, crashAndRecover, crash])(targetsOf(first), window);
    return [first, second].map((fault) =>
      'graceMs' in fault && random.int(2) === 0 ? { ...fault, graceMs: anyDelayMs(stepMs, random) } : fault,
    );
  },
});

const RESTART_COUNTS = [4, 8, 12];
const PREEMPTED_P = 0.85;

/**
 * Members restart with their state in quick succession. Each start and stop is another chance for a race with the
 * peers' messages.
 */
export const repeatedRestarts = sequenceStrategy({
  name: 'repeated-restarts',
  weight: (target) => serviceWeight(samplesPreemption(target) ? 0.08 : 0.05)(target),
  minMembers: 2,
  faults(context) {
    const { members, random, stepMs } = context;
    const kinds = context.variant([[restart], [restart, crashAndRecover], [crashAndRecover]]);
    let untilMs = 0;
    const restarts = Array.from({ length: pickOne(random, RESTART_COUNTS) }, (_, index) => {
      const atMs = stepAfter(untilMs, context);
      untilMs = atMs + MIN_DOWN_MS + anyDelayMs(stepMs, random);
      return pickOne(random, kinds)(members.slice(index % members.length), { atMs, untilMs });
    });
    if (!samplesPreemption(context.target) || random.next() >= PREEMPTED_P) return restarts;
    const preemption = preemptionOf(members, { ...preempt.sample(random, members), stallMs: MAX_STALL_MS }, random);
    return [{ ...preemption, atMs: 0, untilMs: untilMs + MAX_STALL_MS }, ...restarts];
  },
});

const WITH_CHANGE_P = 0.75;
const SECOND_NEMESIS_P = 0.25;

/**
 * Faults of the machine, mostly around a crash, restart or graceful stop, and for long enough that the others must
 * react to it.
 */
export const machineFaults = sequenceStrategy({
  name: 'machine-faults',
  weight: (target) => (isService(target) ? Math.min(0.15, 0.05 * machineNemeses(target).length) : 0),
  minMembers: 1,
  faults(context) {
    const { random, timeoutsMs } = context;
    const nemeses = machineNemeses(context.target);
    // Many services store nothing, so faults that always have an effect count twice.
    const chosen = new Set([context.variant([...nemeses, ...nemeses.filter(({ needsLoad }) => !needsLoad)])]);
    if (random.next() < SECOND_NEMESIS_P) chosen.add(pickOne(random, nemeses));
    const changes = random.next() < WITH_CHANGE_P ? [sampleChange(context)] : [];
    const [change] = changes;
    const atMs = random.next() < FROM_START_P ? 0 : stepAfter(0, context);
    const isLasting = change === undefined || isPermanent({ id: '', ...change });
    const untilMs = stepAfter((change?.untilMs ?? atMs) + (isLasting ? pickOne(random, timeoutsMs) : 0), context);
    return [
      ...[...chosen].flatMap((nemesis) => faultsAround(changes, nemesis, { atMs, untilMs }, context)),
      ...changes,
    ];
  },
});
