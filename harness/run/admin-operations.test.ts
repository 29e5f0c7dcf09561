/** The director's own operations, and the two parts that send them. */
import { describe, expect, it } from 'vitest';
import { testPlan } from '../../domain/facts/metrics/metrics.testkit.ts';
import type { Declarations } from '../../domain/model/claims/channel-claims.ts';
import type { Observation, Outcome } from '../../impl/protocol.ts';
import { AdminOperations } from './admin-operations.ts';
import { fakeClock, marks } from './fakes.testkit.ts';
import { Preloader } from './preloader.ts';
import { type AdminContext, ProtocolSteps } from './protocol-steps.ts';

const OK: Outcome = { type: 'ok' };
const operatorSteps = {
  own: {},
  one: { sentTo: 'peer' },
  all: { sentTo: 'peers' },
  evict: { sentTo: 'peer', marks: 'left' },
};
/** A declaration without `handle` is a real system. */
const protocols = new Map<string, object>([
  ['swim', { name: 'swim', role: 'membership', handle: true, operatorSteps }],
  ['rumor', { name: 'rumor', role: 'dissemination', handle: true }],
  ['anti-entropy', { name: 'anti-entropy', role: 'map' }],
]) as unknown as Declarations;

function scenario(plan: AdminContext['plan'], reply: (member: string) => Outcome | undefined, down: string[] = []) {
  const clock = fakeClock();
  const [receivers, observed]: [string[], Observation[]] = [[], []];
  const operations: AdminOperations = new AdminOperations({
    ...clock,
    invoke: (member, id) => {
      receivers.push(member);
      const outcome = reply(member);
      if (outcome !== undefined) operations.reply(id, outcome);
    },
  });
  const context: AdminContext = {
    plan,
    protocols,
    operations,
    isRunning: (member) => !down.includes(member),
    record: (_member, _channel, observation) => void observed.push(observation),
  };
  return { context, operations, receivers, observed, settle: () => clock.runUntil(0) };
}

it('an operation is indeterminate if its member goes down, and completes once, in a later step', () => {
  const { operations, settle } = scenario(testPlan(), () => undefined);
  const outcomes: Outcome[] = [];
  for (const member of ['n1', 'n2']) operations.send(member, 'swim', 'f', null, (one) => void outcomes.push(one));
  operations.memberDown('n1');
  operations.memberDown('n1');
  expect(outcomes).toEqual([]);
  settle();
  expect(outcomes).toEqual([{ type: 'info', error: 'n1 went down' }]);
  expect([2 ** 30 - 1, 2 ** 30].map(AdminOperations.owns)).toEqual([false, true]);
});

describe('an operator step on n1', () => {
  type Case = { step: string; abortAfter?: number; down?: string[]; outcome?: Outcome; isMarked?: true };

  it.each<[Case, string[], object]>([
    [{ step: 'own' }, ['n1'], {}],
    [{ step: 'own', down: ['n1'] }, [], { refused: 'n1 was not running' }],
    [{ step: 'one', down: ['n2'] }, ['n3'], {}],
    [{ step: 'one', down: ['n2', 'n3', 'n4'] }, [], { refused: 'no other member was running' }],
    [{ step: 'all' }, ['n2', 'n3', 'n4'], {}],
    [{ step: 'all', abortAfter: 2 }, ['n2', 'n3'], { aborted: true }],
    [{ step: 'one', abortAfter: 1 }, ['n2'], { refused: expect.stringContaining('nothing was left to abort') }],
    [{ step: 'all', outcome: { type: 'fail', error: 'no' } }, ['n2'], { refused: 'no', response: 'rejected' }],
    [{ step: 'all', outcome: { type: 'info', error: 'timeout' } }, ['n2'], { refused: 'timeout' }],
    [{ step: 'evict', isMarked: true }, ['n2'], {}],
    [{ step: 'evict' }, ['n2'], { refused: 'accepted, but n2 did not mark n1 left', response: 'accepted' }],
  ])('%j goes to %j', ({ down, outcome = OK, isMarked, ...step }, expected, result) => {
    const faults = [{ id: 'o', type: 'operator', atMs: 1, untilMs: 2, targets: ['n1'], ...step }] as const;
    const { context, receivers, observed, settle } = scenario(testPlan([], faults), () => outcome, down);
    const steps = new ProtocolSteps(context);
    // A status that was replaced before the step does not count.
    for (const status of ['left', 'alive'] as const) steps.observe('n2', 'swim', marks('n1', status));
    steps.start(faults);
    if (isMarked) for (const status of ['left', 'alive'] as const) steps.observe('n2', 'swim', marks('n1', status));
    settle();
    expect([receivers, observed]).toEqual([expected, [{ kind: 'operator', fault: 'o', subject: 'n1', ...result }]]);
  });
});

describe('the preload', () => {
  const planWith = (...channels: string[]) => ({
    ...testPlan([], [{ id: 'p', type: 'pause', atMs: 4000, untilMs: 5000, targets: ['n1'] }]),
    preload: { keys: 10, channels },
  });

  it('fills a membership protocol halfway to the first fault, other protocols at once, and no real system', () => {
    const schedule = (...channels: string[]) =>
      new Preloader(scenario(planWith(...channels), () => OK).context).schedule();
    expect(schedule('swim', 'anti-entropy')).toEqual([{ channel: 'swim', atMs: 2000 }]);
    expect(schedule('rumor')).toEqual([{ channel: 'rumor', atMs: 0 }]);
  });

  it.each<[Outcome, number, string | undefined]>([
    [{ type: 'ok', value: 10 }, 10, undefined],
    [{ type: 'ok', value: 7 }, 7, 'n1 reported too few'],
    [OK, 0, 'n1 reported too few'],
    [{ type: 'fail', error: 'full' }, 0, 'full'],
  ])('waits for a starting member, and records the fewest keys if n1 replies %j', (outcome, stored, refused) => {
    const down = ['n2'];
    const reply = (member: string): Outcome => (member === 'n1' ? outcome : { type: 'ok', value: 10 });
    const { context, observed, settle } = scenario(planWith('swim'), reply, down);
    const preloader = new Preloader(context);
    preloader.fill('swim', ['n1', 'n2']);
    preloader.up('n2');
    settle();
    expect([observed, preloader.isWaitingFor('n2')]).toEqual([[], true]);
    down.pop();
    preloader.up('n2');
    settle();
    expect([observed, preloader.isWaitingFor('n2')]).toEqual([[{ kind: 'preload', stored, refused }], false]);
  });
});
