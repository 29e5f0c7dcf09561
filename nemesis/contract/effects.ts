/**
 * How many messages (or clock readings, processes, writes) a fault saw, and how many it affected, counted where it
 * acts. This is the evidence that the fault had an effect: if it affected nothing, the run is `unknown`, unless it is a
 * limit that members stayed below.
 */
import type { PlannedEffect } from '../../impl/protocol.ts';
import { formatDuration, formatNumber, percent } from '../../util/format.ts';

export interface EffectTally {
  seen: number;
  affected: number;
  /** For a limit: the most that was asked of its resource while it was enforced, in the unit of `FaultEffect.limit`. */
  peak?: number | undefined;
}

/** By fault id. */
export type EffectCounts = { readonly [fault: string]: readonly [seen: number, affected: number, peak?: number] };

export function recordDemand(tally: EffectTally, demand: number): void {
  tally.peak = Math.max(tally.peak ?? 0, demand);
}

/** Whether the counts show that the fault is a limit that was enforced, and that dropped and stalled nothing. */
export function stayedBelowLimit({ fault, limit }: PlannedEffect, counts: EffectCounts | undefined): boolean {
  const [, affected, peak] = counts?.[fault] ?? [];
  if (limit === undefined || peak === undefined || peak > limit.max) return false;
  // A queue delays every message a little.
  return affected === 0 || limit.resource === 'queue-ms';
}

/** Narrows a fault's worst-case effect to what the run's counts show. */
export function observedEffect(effect: PlannedEffect, counts: EffectCounts | undefined): PlannedEffect {
  const wasIdle =
    (effect.failsCalls ?? effect.connection ?? effect.transport ?? effect.ports ?? effect.server) !== undefined &&
    counts !== undefined &&
    !counts[effect.fault]?.[1];
  if (!wasIdle && !stayedBelowLimit(effect, counts)) return effect;
  const { lossRate: _, stallMs: __, ...rest } = effect;
  return rest.delayMs === undefined ? rest : { ...rest, delayMs: counts?.[effect.fault]?.[2] };
}

/** Describes the most that members asked of a limited resource. */
export function describePeak({ resource }: NonNullable<PlannedEffect['limit']>, peak: number): string {
  if (resource === 'cpu') return `peak ${percent(peak)} of one CPU`;
  if (resource === 'queue-ms') return `no delay above ${formatDuration(peak)}`;
  if (resource === 'disk') return peak === 0 ? 'nothing was written' : 'members wrote';
  return peak === 0 ? 'no datagram was sent' : `largest datagram ${formatNumber(peak)} bytes`;
}

export class Effects {
  readonly #tallies = new Map<string, EffectTally>();
  readonly #enforced = new Set<string>();

  /** Returns a fault's tally, for the caller to increment. */
  of(fault: string): EffectTally {
    let tally = this.#tallies.get(fault);
    if (tally === undefined) {
      tally = { seen: 0, affected: 0 };
      this.#tallies.set(fault, tally);
    }
    return tally;
  }

  count(fault: string, isAffected: boolean): void {
    const tally = this.of(fault);
    tally.seen++;
    if (isAffected) tally.affected++;
  }

  /** Notes that a limit is enforced. It creates no tally yet, because their order is a part of the history. */
  enforce(fault: string): void {
    this.#enforced.add(fault);
  }

  add(counts: EffectCounts): void {
    for (const [fault, [seen, affected, peak]] of Object.entries(counts)) {
      const tally = this.of(fault);
      tally.seen += seen;
      tally.affected += affected;
      if (peak !== undefined) recordDemand(tally, peak);
    }
  }

  /** Returns the counts since the last call, and resets them. */
  take(): EffectCounts {
    for (const fault of this.#enforced) recordDemand(this.of(fault), 0);
    this.#enforced.clear();
    const counts: Record<string, EffectCounts[string]> = {};
    for (const [fault, tally] of this.#tallies) {
      const { seen, affected, peak } = tally;
      if (peak !== undefined) counts[fault] = [seen, affected, peak];
      else if (seen > 0) counts[fault] = [seen, affected];
      tally.peak = undefined;
      tally.seen = 0;
      tally.affected = 0;
    }
    return counts;
  }
}
