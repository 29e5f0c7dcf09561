/**
 * Checks that all steps ran. If one was not completed, the rest of the scenario was not tested: `unknown`. Only a wait
 * that the user made an assertion is a violation here; the other checkers judge a recovery that a `check` gave up on.
 */

import type { CheckContext, Checker, RecoveryBounds } from '../../../domain/facts/checker.ts';
import { recoveriesOf } from '../../../domain/facts/recovery/recoveries.ts';
import { groupByForm } from '../../../domain/facts/violations.ts';
import { describeStep, WARM_UP } from '../../../domain/model/plans/steps.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { formatDuration, formatNumber, plural, seconds } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { boundOf, MIN_PROBED_MS } from '../availability/final-probes.ts';
import { convergenceBoundMs } from '../common/claims.ts';

export const createStepsChecker = (context: CheckContext): Checker => ({
  end: () => (context.plan.steps === undefined ? [] : [checkSteps(context)]),
});

function checkSteps({ facts, timeline }: CheckContext): PropertyResult {
  const { steps } = facts;
  const { stoppedAt, checks } = steps;
  const planned = steps.planned.filter(({ step }) => step !== WARM_UP).length;
  const ended = steps.begun.filter(({ step, end }) => step.step !== WARM_UP && end && step !== stoppedAt?.step);
  const result = { name: 'steps', judged: ended.length, violations: 0 } as const;
  const progress = `${formatNumber(ended.length)} of ${plural(planned, 'step')} ran`;
  if (stoppedAt === undefined) {
    if (ended.length < planned) return { ...result, verdict: 'unknown', reason: `only ${progress}` };
    const timeouts = ended.filter(({ end }) => end?.event === 'timeout').length;
    const slowestMs = checks.reduce((ms, check) => Math.max(ms, recoveriesOf(facts).durationMs(check)), 0);
    const parts = [
      progress,
      checks.length > 0 && `${plural(checks.length, 'check')} passed, in at most ${formatDuration(slowestMs)}`,
      timeouts > 0 && `${plural(timeouts, 'wait')} timed out and continued`,
    ];
    return { ...result, verdict: 'valid', reason: parts.filter(Boolean).join('; ') };
  }
  const { step, from, end } = stoppedAt;
  const tookMs = (end.time - from) / NS_PER_MS;
  const how = end.event === 'abort' ? 'was aborted' : `gave up after ${formatDuration(tookMs)}`;
  const what = `${describeStep(step)} ${how}: ${end.reason}`;
  const reason = `${what}; ${progress}`;
  if (end.event === 'abort' || step.type !== 'wait' || step.onTimeout !== 'fail')
    return { ...result, verdict: 'unknown', reason };
  const forms = groupByForm(
    [end],
    () => 'timeout',
    ({ type, time, event }) => ({
      summary: `The wait lasted from ${seconds(from)} to ${seconds(time)}.`,
      lines: [{ type, time, step: step.step, event }],
    }),
    () => timeline.delays.explainDelay(from, end.time, step.withinMs ?? tookMs),
  );
  const violation = { judged: ended.length + 1, violations: 1, forms, witness: forms[0]?.witness };
  return { ...result, ...violation, verdict: 'invalid', reason, isLate: true };
}

export const recoveryBounds: RecoveryBounds = (context, channel) => {
  const convergenceMs = convergenceBoundMs(context, channel) ?? context.plan.closing.deadlineMs;
  return {
    views: convergenceMs,
    data: convergenceMs,
    broadcasts: Math.max(convergenceMs, channel.bounds.deliveryMs ?? 0),
    service: Math.max(MIN_PROBED_MS, boundOf(context, channel)),
  };
};
