/** Exemptions of systems that stop contacting a member some time after they marked it dead. */

import { SEEDS } from '../../../../domain/model/claims/conditions.ts';
import type { Conditions, Exemption, ObservedSuspicion, RunEvidence } from '../../../../impl/protocol.ts';
import { activeIn, disruptive } from './disruptions.ts';

interface Forgetting {
  readonly why: string;
  /** How long a member stays marked dead until it is forgotten. */
  readonly timeoutMs: number;
  /**
   * How long after a fault the members may take to contact each other. Whoever is forgotten later should have been
   * back.
   */
  readonly reconnectMs: number;
}

/**
 * Exempts the members that were forgotten during a fault and never listed again. The larger side of a split stays
 * checked.
 */
export function forgottenMembers(
  { why, timeoutMs, reconnectMs }: Forgetting,
  { roster = [], seedless = [] }: Conditions,
  run: RunEvidence,
): Exemption[] {
  const processes = run.processes();
  const running = processes.filter(({ untilMs }) => untilMs === Infinity);
  const startOf = (name: string): number => running.find(({ member }) => member === name)?.fromMs ?? Infinity;
  const faults = disruptive(run.faults()).filter(({ untilMs }) => untilMs < Infinity);
  const isFinal = ({ observer, untilMs }: ObservedSuspicion): boolean =>
    untilMs >= run.finalAtMs || processes.some((one) => one.member === observer && one.untilMs === untilMs);
  // A new process contacts its seeds, whoever remembers it.
  const rejoins = (name: string, deadAtMs: number): boolean => {
    const seeds = seedless.includes(name) ? [] : roster.filter((other) => other !== name).slice(0, SEEDS);
    const isHindered = activeIn(faults, startOf(name), Infinity).some(({ process }) => process !== 'kill');
    return startOf(name) > deadAtMs && !isHindered && seeds.some((seed) => startOf(seed) < deadAtMs);
  };
  const forgotten = run.suspicions().flatMap((suspicion) => {
    const { observer, subject, deadAtMs = Infinity, untilMs } = suspicion;
    const atMs = deadAtMs + timeoutMs;
    if (atMs > untilMs || !isFinal(suspicion) || startOf(subject) === Infinity) return [];
    if (activeIn(faults, atMs - reconnectMs, atMs).length === 0 || rejoins(subject, deadAtMs)) return [];
    return { observer, subject, atMs };
  });
  if (forgotten.length === 0) return [];
  const lostPeers = (name: string): number =>
    new Set(forgotten.flatMap(({ observer: a, subject: b }) => (a === name ? b : b === name ? a : []))).size;
  const cutOff = forgotten.flatMap(({ observer, subject }) =>
    [observer, subject].filter((name) => lostPeers(name) === Math.max(lostPeers(observer), lostPeers(subject))),
  );
  const fromMs = Math.min(...forgotten.map(({ atMs }) => atMs));
  // A member that restarted may have joined either side.
  const restarted = faults.flatMap(({ process = 'pause', targets }) => (process === 'pause' ? [] : targets));
  return [{ why, members: roster.filter((name) => cutOff.includes(name) || restarted.includes(name)), fromMs }];
}
