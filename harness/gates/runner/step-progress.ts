import { StepLog } from '../../../domain/facts/steps.ts';
import type { HistorySink } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { describeStep } from '../../../domain/model/plans/steps.ts';

const EVERY_NS = 60e9;

/** Steps have no known length, so a real run says each minute where it is, and at once if its steps end early. */
export function stepProgress(plan: Plan, log: (text: string) => void): HistorySink {
  const steps = new StepLog(plan);
  let dueAt = EVERY_NS;
  return (line) => {
    if (line.type === 'step') steps.add(line);
    if (steps.stoppedAt?.end === line)
      log(`${describeStep(steps.stoppedAt.step)} ended the steps: ${steps.stoppedAt.end.reason}`);
    if (line.type === 'phase' && line.phase === 'heal') dueAt = Infinity;
    const current = steps.begun.at(-1);
    if (line.type === 'environment' || line.time < dueAt || current === undefined) return;
    dueAt = line.time + EVERY_NS;
    log(`at ${describeStep(current.step)}`);
  };
}
