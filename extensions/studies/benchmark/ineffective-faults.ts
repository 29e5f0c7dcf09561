/** A benchmark run counts only if its faults had an observed effect. */
import type { PropertyResult } from '../../../domain/model/verdict.ts';

interface ObservedEffect {
  readonly kind: string;
  readonly asked: string;
  readonly what: string;
  readonly met: number;
  readonly hit: number;
}

/**
 * Returns why the run must be discarded, or undefined if it counts. A repeated fault (same `kind` and `asked`, its
 * strength) may see no messages (`met`) and affect none (`hit`) because the system evicted the member the first time.
 * That is a real result, so such a run is kept.
 */
export function ineffectiveFaultReason(properties: readonly PropertyResult[]): string | undefined {
  const inconclusive = properties.find(({ name, verdict }) => name === 'fault-effect' && verdict === 'unknown');
  if (inconclusive === undefined) return undefined;
  const effects = (inconclusive.details?.effects ?? []) as unknown as readonly ObservedEffect[];
  const hadEffectOnce = ({ kind, asked: strength }: ObservedEffect): boolean =>
    effects.some((other) => other.kind === kind && other.asked === strength && other.hit > 0);
  const isEffective = (effect: ObservedEffect): boolean =>
    effect.hit > 0 || (effect.what === 'messages' && effect.met === 0 && hadEffectOnce(effect));
  return effects.length > 0 && effects.every(isEffective) ? undefined : inconclusive.reason;
}
