/**
 * Test support: measures whether a second fault hides a seeded bug that one fault exposes. It is either mild and has
 * its default window, or severe and comes after every bound has expired.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import { combineVerdicts, type PropertyResult } from '../../../domain/model/verdict.ts';
import { protocols } from '../../../impl/registry.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { linksBetween } from '../../../nemesis/targets.ts';
import { planFromOptions, withFinalBroadcasts } from '../../app/options/plan-from-options.ts';
import { protocolSubject } from '../../app/subjects/protocols.ts';
import { withDeadline } from '../../plan/make-plan.ts';
import { mutantProtocol } from './mutant-protocol.testkit.ts';
import type { Mutant } from './mutants.testkit.ts';
import { type FaultFlags, requestOf, runOnSim } from './scenario.testkit.ts';

const FIRST_FAULTS: readonly FaultFlags[] = [
  { kill: true },
  { partition: true },
  { pause: true },
  { churn: '30/min' },
  { 'clock-strobe': '5s' },
];

export const MILD_FAULTS: readonly FaultFlags[] = [
  { loss: '1%' },
  { delay: '5ms,2ms' },
  { duplicate: '5%' },
  { reorder: '5%' },
  { corrupt: '1%' },
  { bandwidth: '10mbit' },
  { 'clock-skew': '100ms' },
  { 'timer-drift': '1.01' },
];

const LATER_FAULT_MS = 3000;

type LaterFault = (members: string[], base: Pick<PlannedFault, 'id' | 'atMs' | 'untilMs'>) => PlannedFault;

export const LATER_FAULTS: Readonly<Record<string, LaterFault>> = {
  'restart of one': (members, base) => ({ ...base, type: 'kill', targets: members.slice(-1), restart: 'with-state' }),
  'restart of all': (targets, base) => ({ ...base, type: 'kill', targets, restart: 'with-state' }),
  'restart of all without state': (targets, base) => ({ ...base, type: 'kill', targets, restart: 'without-state' }),
  partition: (members, base) => ({
    ...base,
    type: 'partition',
    shape: 'halves',
    cuts: linksBetween(members.slice(0, members.length >> 1), members.slice(members.length >> 1)),
  }),
};

/** Adds a fault at the plan's deadline, which is later than any bound. */
export function withLaterFault(plan: Plan, later: LaterFault): Plan {
  const extendMs = Math.max(0, ...plan.faults.map((fault) => fault.extendMs ?? 0));
  const atMs = plan.closing.healAtMs + extendMs + plan.closing.deadlineMs;
  const untilMs = atMs + LATER_FAULT_MS;
  const members = plan.members.map(({ name }) => name);
  const faults = [...plan.faults, later(members, { id: 'later-1', atMs, untilMs })];
  return withDeadline({ ...plan, faults, closing: { ...plan.closing, healAtMs: untilMs } }, [...protocols.values()]);
}

export const flagsText = (flags: FaultFlags): string =>
  Object.entries(flags)
    .map(([name, value]) => `--${name}${value === true ? '' : ` ${value}`}`)
    .join(' ');

/** A run with a second fault that is not invalid, and its results for what the first fault alone violates. */
interface MaskedRun {
  readonly second: string;
  readonly results: readonly PropertyResult[];
}

export interface Masking {
  /** The fault that exposes the bug. */
  readonly first: FaultFlags;
  byMildFaults(): MaskedRun[];
  byLaterFaults(): MaskedRun[];
}

/** Resolves to undefined if no single fault exposes the bug with this seed. */
export async function maskingOf(bug: Mutant, seed: string): Promise<Masking | undefined> {
  const swap = { [bug.of]: await mutantProtocol(bug.name) };
  const planWith = (flags: FaultFlags): Plan =>
    withFinalBroadcasts(
      planFromOptions(protocolSubject(), { protocol: [bug.of], seed, faults: requestOf(seed, flags).faults }),
      [...protocols.values()],
    );
  for (const first of FIRST_FAULTS) {
    const plan = planWith(first);
    const violated = runOnSim(plan, { swap }).properties.flatMap(({ name, verdict }) =>
      verdict === 'invalid' ? name : [],
    );
    if (violated.length === 0) continue;
    const masked = (second: string, both: Plan): MaskedRun[] => {
      // A recorded run also polls the views before the heal.
      const all = runOnSim(both, { swap, traffic: false, record: () => {} }).properties;
      return combineVerdicts(all) === 'invalid'
        ? []
        : [{ second, results: all.filter(({ name }) => violated.includes(name)) }];
    };
    return {
      first,
      byMildFaults: () => MILD_FAULTS.flatMap((mild) => masked(flagsText(mild), planWith({ ...first, ...mild }))),
      byLaterFaults: () =>
        Object.entries(LATER_FAULTS).flatMap(([name, later]) => masked(`a later ${name}`, withLaterFault(plan, later))),
    };
  }
  return undefined;
}
