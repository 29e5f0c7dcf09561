/**
 * Test support: measures whether a mild second fault hides a seeded bug that one fault exposes. Runs have their default
 * windows.
 */
import { planFromOptions } from '../../app/options/plan-from-options.ts';
import { protocolSubject } from '../../app/subjects/protocols.ts';
import { combineVerdicts, type PropertyResult } from '../../model/verdict.ts';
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

export interface Masking {
  /** The fault that exposes the bug. */
  readonly first: FaultFlags;
  /**
   * The runs with a second fault that are not invalid, with their results for the properties that the first fault alone
   * violates.
   */
  readonly masked: readonly { readonly second: FaultFlags; readonly results: readonly PropertyResult[] }[];
}

/** Resolves to undefined if no single fault exposes the bug with this seed. */
export async function maskingOf(bug: Mutant, seed: string): Promise<Masking | undefined> {
  const swap = { [bug.of]: await mutantProtocol(bug.name) };
  const run = (flags: FaultFlags): readonly PropertyResult[] => {
    const plan = planFromOptions(protocolSubject(), {
      protocol: [bug.of],
      seed,
      faults: requestOf(seed, flags).faults,
    });
    return runOnSim(plan, { swap }).properties;
  };
  for (const first of FIRST_FAULTS) {
    const violated = run(first).flatMap(({ name, verdict }) => (verdict === 'invalid' ? name : []));
    if (violated.length === 0) continue;
    const masked = MILD_FAULTS.flatMap((second) => {
      const all = run({ ...first, ...second });
      return combineVerdicts(all) === 'invalid'
        ? []
        : { second, results: all.filter(({ name }) => violated.includes(name)) };
    });
    return { first, masked };
  }
  return undefined;
}
