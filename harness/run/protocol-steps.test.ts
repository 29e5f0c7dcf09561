import { expect, it } from 'vitest';
import type { Declarations } from '../../domain/model/claims/channel-claims.ts';
import type { Observation } from '../../impl/protocol.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { AdminOperations } from './admin-operations.ts';
import { declared, fakeClock, marks, smallPlan } from './fakes.testkit.ts';
import { ProtocolSteps } from './protocol-steps.ts';

const window = { type: 'operator', atMs: 1, untilMs: 2, targets: ['n3'] } as const;
const drain: PlannedFault = { ...window, id: 'first', step: 'drain' };
const evict: PlannedFault = { ...window, id: 'second', step: 'evict' };
const PROTOCOLS = declared(
  { name: 'c', operatorSteps: { evict: { sentTo: 'peer', marks: 'left' } } },
  { name: 'd', operatorSteps: { drain: {} } },
);

/** Every member accepts every step. */
function scenario(down: readonly string[] = [], protocols = PROTOCOLS) {
  const clock = fakeClock();
  const [sent, recorded]: [unknown[][], [string, string, Observation][]] = [[], []];
  const operations: AdminOperations = new AdminOperations({
    ...clock,
    invoke(member, id, ...request) {
      sent.push([member, ...request]);
      operations.reply(id, { type: 'ok' });
    },
  });
  const channels = ['undeclared', 'c', 'd'].map((name) => ({ name, protocol: name, settings: {} }));
  const steps = new ProtocolSteps({
    plan: smallPlan({ channels, faults: [drain, evict] }),
    protocols,
    operations,
    isRunning: (member) => !down.includes(member),
    record: (...args) => void recorded.push(args),
  });
  const run = (fault: PlannedFault): void => {
    steps.start([fault]);
    clock.runUntil(0);
  };
  return { steps, sent, recorded, run };
}

it('sends a step on the channel of its protocol, and has the first running member report it', () => {
  const { steps, sent, recorded, run } = scenario(['n1']);
  steps.observe('n2', 'c', marks('n3', 'left'));
  for (const fault of [drain, evict]) run(fault);
  expect(sent).toEqual([
    ['n3', 'd', 'drain', { member: 'n3' }],
    ['n2', 'c', 'evict', { member: 'n3' }],
  ]);
  expect(recorded).toEqual([
    ['n2', 'd', { kind: 'operator', fault: 'first', subject: 'n3' }],
    ['n2', 'c', { kind: 'operator', fault: 'second', subject: 'n3' }],
  ]);
});

it('has the target report a step if no member runs', () => {
  const { recorded, run } = scenario(['n1', 'n2', 'n3']);
  run(drain);
  expect(recorded).toEqual([
    ['n3', 'd', { kind: 'operator', fault: 'first', subject: 'n3', refused: 'n3 was not running' }],
  ]);
});

it.each<[string, string, string, Observation]>([
  ['another observer', 'n2', 'c', marks('n3', 'left')],
  ['another protocol', 'n1', 'd', marks('n3', 'left')],
  ['another member', 'n1', 'c', marks('n2', 'left')],
  ['a restored entry', 'n1', 'c', marks('n3', 'left', 'recall')],
])('the status of %s does not confirm a step', (_, member, channel, observation) => {
  const { steps, recorded, run } = scenario();
  steps.observe(member, channel, observation);
  run(evict);
  expect(recorded[0]?.[2]).toMatchObject({ refused: 'accepted, but n1 did not mark n3 left', response: 'accepted' });
});

it("leaves a real system's steps to its driver", () => {
  const { sent, recorded, run } = scenario([], [
    { name: 'd', operatorSteps: { drain: {} } },
  ] as unknown as Declarations);
  run(drain);
  expect([sent, recorded]).toEqual([[], []]);
});
