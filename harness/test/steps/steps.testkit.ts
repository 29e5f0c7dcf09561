/** Plans from steps, and random steps. */

import type { Plan } from '../../../domain/model/plan.ts';
import type { Random } from '../../../impl/protocol.ts';
import { split } from '../../../util/rng.ts';
import { parseSteps } from '../../app/options/steps/parse-steps.ts';
import type { FaultStep, Step } from '../../library/types.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import { planOf } from '../e2e/scenario.testkit.ts';

export const planOfSteps = (steps: unknown, options: Partial<PlanRequest> = {}): Plan =>
  planOf('steps', {}, { nodes: 5, protocols: ['swim'], ...options, steps: parseSteps(steps) });

export interface StepSpace {
  readonly roles?: readonly string[];
  /** Those to which a fault may be limited. Defaults to both. */
  readonly transports?: readonly ('tcp' | 'udp')[];
  /** Members may leave, lose their state, and be added and removed. */
  readonly isElastic: boolean;
  readonly hasViews?: boolean;
  /**
   * Draws from the whole grammar, without regard to what came before, so that some steps are refused. The plan must
   * have a new version and five members.
   */
  readonly isWild?: boolean;
}

/** Returns two to four episodes of faults, waits and checks. */
export function randomSteps(seed: string, space: StepSpace): Step[] {
  const { roles = [], transports = ['tcp', 'udp'], isElastic, hasViews = true, isWild } = space;
  const random = split(seed, 'random steps');
  if (isWild) return wildSteps(random, roles);
  const any = <T>(...items: readonly T[]): T => items[random.int(items.length)] as T;
  const target = () => any('one', 'one', 'minority', ...roles);
  const links = () => any<FaultStep>({ from: target() }, { to: target() }, { between: [target(), 'one'] });
  const fault = (): FaultStep =>
    any<FaultStep>(
      { partition: any(target(), 'halves', 'bridge', 'one-way') },
      { partition: links() },
      { partition: target(), transport: any(...transports) },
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

/** A wait that asserts something follows a fault under which a correct protocol must meet it. */
function wildSteps(random: Random, roles: readonly string[]): Step[] {
  const any = <T>(...items: readonly T[]): T => items[random.int(items.length)] as T;
  const oneOf = (...draws: readonly (() => unknown)[]): unknown => any(...draws)();
  const maybe = (chance: number, fields: () => object): object => (random.next() < chance ? fields() : {});
  const labels: string[] = [];
  const amount = () => any<unknown>('one', 'one', 2, 'minority', 'majority', any('all', '30%'));
  const label = () => maybe(0.3, () => ({ as: labels[labels.push(`v${labels.length}`) - 1] }));
  const target = () =>
    any(
      amount(),
      amount(),
      'n1',
      'n2',
      ['n1', 'n3'],
      'all except n1',
      ...roles,
      ...labels.slice(-2),
      ...labels.slice(-1).map((name) => `one except ${name}`),
    );
  const length = () => maybe(0.6, () => ({ for: any('2s', '1s..4s', '8s') }));
  const onMembers = () => any('pause', 'stop', 'leave', 'hostFailure', 'slow', 'restart', 'restart', 'diskFull');
  const shape = () =>
    any<unknown>(
      'halves',
      'ring',
      'bridge',
      'one',
      'all',
      'n1',
      { from: 'one' },
      { to: 'n2' },
      { between: ['n1', 'one'] },
    );
  const effect = () =>
    any<object>({ loss: '30%' }, { delay: '200ms' }, { duplicate: '30%' }, { clockSkew: '+5s' }, { timerDrift: 1.2 });
  const fault = () =>
    oneOf(
      () => ({ kill: target(), ...length(), ...maybe(0.2, () => ({ restartWithoutState: true })), ...label() }),
      () => ({ [onMembers()]: target(), ...length(), ...label() }),
      () => ({ partition: shape(), ...length(), ...label() }),
      () => ({ ...effect(), ...maybe(0.4, () => ({ at: any<unknown>('one', 'n1', 2) })), ...length() }),
      () =>
        any<object>(
          { add: any(1, 2) },
          { remove: any('one', 'n2') },
          { remove: 'one', keepRunning: true },
          { kill: any('one', 'n3'), permanent: true },
          { rollout: any<unknown>(true, 'new-names', 2) },
          { scale: '+1,-1' },
          { churn: '30/min', for: '10s' },
          { foreignMember: 'one' },
          { discovery: 'empty', for: '3s' },
          { pick: 'one', as: 'picked' },
        ),
    );
  const upgrade = () => ({ upgrade: any<unknown>('one', 'all', 'n1', 2), ...maybe(0.3, () => ({ atOnce: true })) });
  const asserted = (until: string) => ({ until, within: '5m', onTimeout: 'fail' });
  const episode = () =>
    oneOf(
      () => ['heal', 'check', { kill: 'one' }, asserted('detected'), 'heal', asserted('ready')],
      () => ['heal', 'check', { together: [asserted('detected'), { kill: 'one', for: '40s' }] }],
      () => [
        'heal',
        { [any('kill', 'stop')]: any<unknown>(['n1', 'n3'], 'all') },
        { sleep: '2s' },
        { restart: 'n1' },
        any({ heal: 'n3' }, { restart: 'n3' }),
      ],
      () => ['heal', asserted('converged')],
      () => ['heal', any('check', 'checkpoint')],
      () => [upgrade(), ...(random.int(2) === 0 ? [] : [{ rollback: any('one', 'all') }])],
    );
  const wait = () =>
    any<unknown>(
      { sleep: '1s..5s' },
      { until: any('ready', 'converged'), within: '10s', onTimeout: 'continue' },
      'heal',
    );
  const list = (depth: number, most: number, isAlone: boolean): unknown[] =>
    Array.from({ length: 1 + random.int(most) }, () => step(depth, isAlone));
  const step = (depth: number, isAlone: boolean): unknown => {
    if (depth < 2 && random.next() < 0.3)
      return oneOf(
        () => ({ repeat: 2, steps: list(depth + 1, 3, isAlone) }),
        () => ({ together: [step(depth + 1, false), step(depth + 1, false)] }),
        () => ({ [any('oneOf', 'inTurn')]: list(depth + 1, 2, isAlone) }),
      );
    if (random.next() < 0.6) return [fault(), { sleep: '2s' }];
    return isAlone && random.int(3) > 0 ? episode() : wait();
  };
  return [...list(0, 4, true), 'heal', 'check'] as Step[];
}
