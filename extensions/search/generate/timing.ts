/** The time scales of a plan's subjects, from their bounds, timers and retention times. */

import { retentionOf } from '../../../domain/model/claims/channel-claims.ts';
import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';

export interface Timing {
  /** Long enough for members to join, and for a few rounds of gossip. */
  readonly stepMs: number;
  /** The times after which a subject may act, give up or forget, in ascending order. The first is `stepMs`. */
  readonly timeoutsMs: readonly number[];
}

const STEP = { perDetection: 4, minMs: 2000, maxMs: 5000 };

/** `plan` has no faults. Timeouts above `maxMs` are left out. */
export function timingOf(plan: Plan, subjects: readonly AnyDeclaration[], maxMs: number): Timing {
  const conditions = conditionsOf(plan, 'sim');
  const declaredMs: number[] = [];
  let stepMs = STEP.minMs;
  for (const channel of plan.channels) {
    const subject = declarationOf(channel, subjects);
    if (subject === undefined) continue;
    const { settings } = channel;
    const { detectionMs = 0, failoverMs = 0 } = subject.bounds(settings, conditions);
    stepMs = Math.max(stepMs, Math.min(STEP.maxMs, Math.round(detectionMs / STEP.perDetection)));
    declaredMs.push(
      detectionMs,
      failoverMs,
      retentionOf(subject, settings, { status: 'left', hasLeft: true }, conditions),
      detectionMs + retentionOf(subject, settings, { status: 'dead' }, conditions),
      ...(subject.timers ?? []).filter((timer) => typeof timer === 'number'),
      ...Object.keys(settings).flatMap((key) => (subject.settings[key]?.unit === 'ms' ? Number(settings[key]) : [])),
    );
  }
  const longer = declaredMs.map(Math.ceil).filter((ms) => ms > stepMs && ms <= maxMs);
  return { stepMs, timeoutsMs: [stepMs, ...new Set(longer)].sort((a, b) => a - b) };
}
