import { expect, it, vi } from 'vitest';
import type { StepResult } from '../../../domain/model/plans/operator-steps.ts';
import type { Member, SystemStep } from '../../../domain/model/system.ts';
import type { OperatorFault } from '../../../nemesis/operator.ts';
import { createStepRunner } from './operators.ts';
import { StartSteps } from './system-members.ts';

const faultOf = (id: string, targets: readonly string[], more?: Partial<OperatorFault>): OperatorFault => {
  return { id, type: 'operator', step: 'step', targets, atMs: 0, untilMs: 1000, ...more };
};

const memberAt = (name: string, address = '127.0.0.1'): Member => {
  return { name, place: 0, address, others: [], settings: {}, isBack: false };
};

/** Runs one step on n1 and n2, which are up. Other members have not started. */
function setUp(step: Omit<SystemStep, 'summary'>) {
  const members = new Map(['n1', 'n2'].map((name) => [name, memberAt(name)]));
  const results: StepResult[] = [];
  const system = { operatorSteps: { step: { summary: '', ...step } } };
  const targets = { memberOf: (name: string) => members.get(name), isUp: (name: string) => members.has(name) };
  const runner = createStepRunner(system, targets, (result) => results.push(result));
  const follow = async (...faults: readonly OperatorFault[]): Promise<void> => {
    runner.add(faults);
    await new Promise(setImmediate);
  };
  return { system, members, results, follow };
}

it('runs each step once per target, and reports which targets refused it', async () => {
  const ran: string[] = [];
  const { results, follow } = setUp({
    async run({ name }) {
      ran.push(name);
      if (name === 'n2') throw Object.assign(new Error('not a replica'), { isRejection: true });
    },
  });
  await follow(faultOf('a', ['n1', 'n2']));
  await follow(faultOf('a', ['n1', 'n2']), faultOf('b', ['n3']));
  expect(ran).toEqual(['n1', 'n2']);
  expect(results).toEqual([
    { fault: 'a', subject: 'n1' },
    { fault: 'a', subject: 'n2', refused: 'not a replica', response: 'rejected' },
    { fault: 'b', subject: 'n3', refused: 'n3 has not started yet' },
  ]);
});

it.each([
  [2, 2, { aborted: true }],
  [3, 3, { refused: 'it completed after 3 commands, so nothing was left to abort' }],
])(
  'aborts after %i of 3 concurrent commands, even if the step ignores errors',
  async (abortAfter, expected, outcome) => {
    let sent = 0;
    const { results, follow } = setUp({
      run: async (_, { command }) => void (await Promise.allSettled([1, 2, 3].map(() => command(async () => sent++)))),
    });
    await follow(faultOf('a', ['n1'], { abortAfter }));
    expect({ sent, results }).toEqual({ sent: expected, results: [{ fault: 'a', subject: 'n1', ...outcome }] });
  },
);

it('races the steps of a group that start together, and holds back a later one until they have ended', async () => {
  const pending: { isRepeat: boolean; end: () => void }[] = [];
  const { follow } = setUp({ run: (_, { isRepeat }) => new Promise((end) => pending.push({ isRepeat, end })) });
  const group = 'g';
  await follow(faultOf('a', ['n1'], { group }), faultOf('b', ['n1'], { group }));
  await follow(faultOf('c', ['n1'], { group, atMs: 500 }));
  expect(pending.map(({ isRepeat }) => isRepeat)).toEqual([false, true]);
  pending[0]?.end();
  await follow();
  expect(pending).toHaveLength(2);
  pending[1]?.end();
  await follow();
  expect(pending).toHaveLength(3);
});

it("makes a step part of each start while it is active, with the replaced member's address", async () => {
  const ran: Member[] = [];
  const { system, members, results, follow } = setUp({
    timing: 'at-start',
    run: async (member) => void ran.push(member),
  });
  const starts = new StartSteps(system);
  const fault = faultOf('a', ['n3'], { replaces: 'n1' });
  expect(starts.of(memberAt('n1', '10.0.0.1'), [fault])).toBeUndefined();
  await follow(fault);
  expect(ran).toEqual([]);
  const step = starts.of(memberAt('n3', '10.0.0.3'), [fault]);
  expect(step).toEqual({ name: 'step', fault: 'a', replaces: { name: 'n1', address: '10.0.0.1' } });
  members.set('n3', { ...memberAt('n3'), step });
  await vi.waitFor(() => expect(results).toEqual([{ fault: 'a', subject: 'n3' }]));
  expect(starts.of(memberAt('n3', '10.0.0.4'), [fault])).toEqual(step);
  expect(starts.of(memberAt('n3'), [])).toBeUndefined();
});
