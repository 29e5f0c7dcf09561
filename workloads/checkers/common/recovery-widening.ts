/**
 * What mild faults can explain of a late recovery between two severe ones. A bound may rest on one exchange, so each
 * loss of it can cost one more bound.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { attemptsNeeded, tcpRetransmissionMs } from '../../../impl/primitives/effects.ts';
import type { Bounds } from '../../../impl/protocol.ts';
import { type Widening, wideningOf } from './bound-clock.ts';
import { isMild } from './mild-faults.ts';

/**
 * The probability that all attempts are lost, for a subject that makes only one within its bound. With two, as
 * through a second peer, it is 1e-8.
 */
const MISS_PROBABILITY = 1e-4;
/** A larger error of a wall clock can expire the timeouts that the bound is made of. */
const MAX_WALL_ERROR_FRACTION = 0.5;

export function recoveryWidening(
  { conditions, facts }: CheckContext,
  channel: CheckedChannel,
  property: PropertyName,
  bound: keyof Bounds,
): Widening {
  const boundMs = channel.bounds[bound];
  if (!boundMs) return () => Infinity;
  const byTiming = wideningOf(conditions, channel, property, bound);
  const kinds = [...facts.traffic.kinds.keys()];
  const mayUseTcp = channel.isSystem === true && (kinds.length === 0 || kinds.some((kind) => !kind.endsWith('.udp')));
  return (all) => {
    const wallErrorMs = all.reduce((sum, effect) => sum + (effect.wallErrorMs ?? 0), 0);
    const effects = all.map((effect) => ({ ...effect, wallErrorMs: undefined }));
    if (!isMild(effects, boundMs) || wallErrorMs > MAX_WALL_ERROR_FRACTION * boundMs) return Infinity;
    const backoffMs = mayUseTcp ? tcpRetransmissionMs(effects.filter(({ transport }) => transport !== 'udp')) : 0;
    const byLoss = Math.max(attemptsNeeded(effects, MISS_PROBABILITY), 1 + backoffMs / boundMs);
    const lossless = effects.map((effect) => ({ ...effect, lossRate: undefined, lossBurst: undefined }));
    // Two clocks may be wrong in opposite directions.
    return byLoss * byTiming(lossless) + (2 * wallErrorMs) / boundMs;
  };
}

/** For a bound that is derived from several of the subject's. */
export const recoveryWideningOf = (context: CheckContext, channel: CheckedChannel, boundMs: number): Widening =>
  recoveryWidening(
    context,
    { ...channel, bounds: { serviceMs: boundMs }, boundsUnder: () => ({}) },
    'final-availability',
    'serviceMs',
  );
