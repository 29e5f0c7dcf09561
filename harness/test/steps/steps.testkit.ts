/** Plans from steps, and random steps. */
import { parseSteps } from '../../app/options/steps/parse-steps.ts';
import type { FaultStep, Step } from '../../library/types.ts';
import type { Plan } from '../../model/plan.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import { split } from '../../util/rng.ts';
import { planOf } from '../e2e/scenario.testkit.ts';

export const planOfSteps = (steps: unknown, options: Partial<PlanRequest> = {}): Plan =>
  planOf('steps', {}, { nodes: 5, protocols: ['swim'], ...options, steps: parseSteps(steps) });

export interface StepSpace {
  readonly roles?: readonly string[];
  /** Members may leave, lose their state, and be added and removed. */
  readonly isElastic: boolean;
  readonly hasViews?: boolean;
}

/** Returns two to four episodes of faults, waits and checks. */
export function randomSteps(seed: string, { roles = [], isElastic, hasViews = true }: StepSpace): Step[] {
  const random = split(seed, 'random steps');
  const any = <T>(...items: readonly T[]): T => items[random.int(items.length)] as T;
  const target = () => any('one', 'one', 'minority', ...roles);
  const links = () => any<FaultStep>({ from: target() }, { to: target() }, { between: [target(), 'one'] });
  const fault = (): FaultStep =>
    any<FaultStep>(
      { partition: any(target(), 'halves', 'bridge', 'one-way') },
      { partition: links() },
      { partition: target(), transport: any('tcp', 'udp') },
      { loss: any('10%', '50%'), ...any({}, links()) },
      { delay: any('50ms', '400ms'), ...any({}, links()) },
      { kill: any(target(), target(), 'majority'), restartWithoutState: false },
      { pause: target() },
      { stop: target(), grace: '2s' },
      ...(isElastic ? [any({ leave: 'one' }, { kill: 'one', restartWithoutState: true })] : []),
    );
  const timed = (): Step => ({ ...fault(), for: any('100ms..1s', '1s..6s') });
  const wait = (): Step => {
    const until = any(hasViews ? 'detected' : 'ready', 'ready', 'converged', ...roles.map((role) => `new ${role}`));
    return any<Step>({ sleep: '500ms..4s' }, { until, within: '4s', onTimeout: 'continue' });
  };
  const recovery = (): Step => any<Step>('check', 'check', { sleep: '1s..15s' }, { until: 'ready' });
  const episode = (): Step =>
    any<Step>(
      [timed(), recovery()],
      [fault(), { sleep: '500ms' }, wait(), timed(), 'heal', recovery()],
      [{ together: [timed(), [{ sleep: '0s..1s' }, timed()]] }, recovery()],
      { repeat: 2 + random.int(2), steps: [{ oneOf: [timed(), timed()] }, any<Step>('check', { sleep: '500ms' })] },
    );
  const resize = any<Step>({ add: 1 }, { remove: 'one', grace: '2s' }, { kill: 'one', permanent: true });
  const episodes = Array.from({ length: 2 + random.int(3) }, episode);
  return isElastic && random.int(3) === 0 ? episodes.toSpliced(1, 0, [resize, recovery()]) : episodes;
}
