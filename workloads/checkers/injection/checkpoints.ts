/** Checks `checkpoints`. The step is the user's assertion, so no claim or fault excuses what it has recorded. */
import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { groupByForm } from '../../../domain/facts/violations.ts';
import { describeStep } from '../../../domain/model/plans/steps.ts';
import { PHASES } from '../../../domain/model/plans/upgrade-phases.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { formatNumber, plural } from '../../../util/format.ts';
import { sumOf } from '../../../util/statistics.ts';

export const createCheckpointsChecker = (context: CheckContext): Checker => ({
  end: () => {
    const { planned, begun } = context.facts.steps;
    const isDue = planned.some(({ type }) => type === 'checkpoint') || begun.some(({ end }) => end?.checkpoint);
    return isDue ? [checkAll(context)] : [];
  },
});

function checkAll({ facts: { steps } }: CheckContext): PropertyResult {
  const ended = steps.begun.flatMap(({ step, phase, end }) =>
    end?.checkpoint ? { step, phase, time: end.time, ...end.checkpoint } : [],
  );
  const failed = ended.filter(({ failures }) => failures.length > 0);
  const result = { name: 'checkpoints', judged: ended.length, violations: failed.length } as const;
  if (ended.length === 0) return { ...result, verdict: 'unknown', reason: 'no checkpoint was completed' };
  if (failed.length === 0) {
    const found = formatNumber(sumOf(ended.map((one) => one.found)));
    return { ...result, verdict: 'valid', reason: `${plural(ended.length, 'checkpoint')} passed, with ${found} reads` };
  }
  // The failure that ended the run comes first.
  const ordered =
    failed.at(-1)?.step === steps.stoppedAt?.step ? [...failed.slice(-1), ...failed.slice(0, -1)] : failed;
  const forms = groupByForm(
    ordered.flatMap((one) => one.failures.map((failure) => ({ ...one, ...failure }))),
    ({ form }) => form,
    ({ step, phase, time, text }) => ({
      summary: `In ${describeStep(step)}, ${phase ? `${PHASES[phase].when}, ` : ''}${text}.`,
      lines: [{ type: 'step', time, step: step.step }],
    }),
  );
  const reason = `${formatNumber(failed.length)} of ${plural(ended.length, 'checkpoint')} failed`;
  return { ...result, verdict: 'invalid', reason, forms, witness: forms[0]?.witness };
}
