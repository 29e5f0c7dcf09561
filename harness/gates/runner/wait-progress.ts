import type { RunProgress } from '../../run/director.ts';
import { describeWait } from '../../run/phases/wait-conditions.ts';

const [FIRST_NS, EVERY_NS] = [30e9, 60e9];

/** After the heal a real run can wait for minutes, so it says now and then what for. */
export function waitProgress(
  log: (text: string) => void,
): (progress: Pick<RunProgress, 'phase' | 'timeNs' | 'waitingFor'>) => void {
  let dueAt: number | undefined;
  return ({ phase, timeNs, waitingFor = 'agreement' }) => {
    if (phase === 'load' || phase === 'done') return;
    dueAt ??= timeNs + FIRST_NS;
    if (timeNs < dueAt) return;
    dueAt = timeNs + EVERY_NS;
    log(`faults healed, ${describeWait(waitingFor).text}`);
  };
}
