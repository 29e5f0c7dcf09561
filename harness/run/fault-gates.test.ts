import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { FaultGates } from './fault-gates.ts';

const step = { type: 'restart', restart: 'with-state', graceMs: 1000, atMs: 0, untilMs: 1 } as const;
const first: PlannedFault = { ...step, id: 'a', targets: ['n2'] };
const second: PlannedFault = { ...step, id: 'b', targets: ['n1'], after: 'a', minReadyMs: 5000 };

it('holds a step back again if the member before it does not stay ready', () => {
  let isReady = true;
  const gates = new FaultGates([first, second], {
    tracksReadiness: false,
    hasPassed: () => isReady,
    mayDeploy: () => true,
  });
  gates.ended(first);
  const releases = gates.release();
  expect(releases).toEqual([{ fault: second }]);
  isReady = false;
  expect(releases.map((release) => gates.use(release))).toEqual([false]);
  expect(gates.release()).toEqual([]);
  isReady = true;
  expect(gates.release().map((release) => gates.use(release))).toEqual([true]);
});

/** `deployments` has, for each question whether a deployment may go on, the members that it has started. */
function scenario(faults: readonly PlannedFault[], tracksReadiness = true) {
  const state = { unready: [] as string[], unstarted: [] as string[], mayDeploy: true };
  const deployments: string[][] = [];
  const gates = new FaultGates(faults, {
    tracksReadiness,
    hasPassed: (member, gate) => !(gate === 'ready' ? state.unready : state.unstarted).includes(member),
    mayDeploy(started) {
      deployments.push([...started].sort());
      return state.mayDeploy;
    },
  });
  return { gates, state, deployments, released: () => gates.release().map(({ fault }) => fault.id) };
}

const next: PlannedFault = { ...step, id: 'b', targets: ['n1'], after: 'a' };

it('releases each fault once, after the one before it is over and its gate has opened', () => {
  const previous = { ...first, targets: ['n2', 'n3'] };
  const { gates, state, released } = scenario([previous, next, { ...next, id: 'c', gate: 'started' }]);
  Object.assign(state, { unready: ['n3'], unstarted: ['n3'] });
  expect(released()).toEqual([]);
  gates.ended(previous);
  expect(released()).toEqual([]);
  state.unstarted = [];
  expect([released(), released()]).toEqual([['c'], []]);
  state.unready = [];
  expect([released(), released()]).toEqual([['b'], []]);
});

it.each<PlannedFault>([
  { id: 'a', atMs: 0, untilMs: 1, targets: ['n2'], type: 'remove', graceMs: 0 },
  { id: 'a', atMs: 0, untilMs: 1, targets: ['n2'], type: 'disk-full' },
])('does not wait for the targets of a fault of type $type', (previous) => {
  const { gates, state, released } = scenario([previous, next]);
  state.unready = ['n2'];
  gates.ended(previous);
  expect(released()).toEqual(['b']);
});

it.each([
  [true, false],
  [false, true],
])('with tracksReadiness %s, a release can be used after its gate has closed: %s', (tracksReadiness, isUsable) => {
  const { gates, state } = scenario([first, next], tracksReadiness);
  gates.ended(first);
  const releases = gates.release();
  state.unready = ['n2'];
  expect([...releases, ...releases].map((release) => gates.use(release))).toEqual([isUsable, false]);
});

it.each([
  [true, [false, true]],
  [false, [true]],
])('with tracksReadiness %s, a gate that closes and opens again has the releases %j', (tracksReadiness, expected) => {
  const { gates, state } = scenario([first, next], tracksReadiness);
  gates.ended(first);
  const releases = [[], ['n2'], []].flatMap((unready) => {
    state.unready = unready;
    return gates.release();
  });
  expect(releases.map((release) => gates.use(release))).toEqual(expected);
});

describe('the third step', () => {
  const third: PlannedFault = { ...step, id: 'c', targets: ['n3'], after: 'b' };
  const pause = { type: 'pause', atMs: 0, untilMs: 1 } as const;

  it.each<[string, PlannedFault[], boolean, string[][]]>([
    ['waits for the members of both earlier steps', [first, next, third], true, [['n1', 'n2']]],
    [
      'does not wait for those before a step that needed only a launch',
      [first, { ...next, gate: 'started' }, third],
      true,
      [['n1']],
    ],
    ['does not wait for those of another fault', [{ ...pause, id: 'a', targets: ['n2'] }, next, third], true, [['n1']]],
    ['does not wait if it needs only a launch', [first, next, { ...third, gate: 'started' }], true, []],
    [
      'does not wait if it is no deployment',
      [first, next, { ...pause, id: 'c', targets: ['n3'], after: 'b' }],
      true,
      [],
    ],
    ['does not wait if readiness is not tracked', [first, next, third], false, []],
  ])('%s', (_, faults, tracksReadiness, expected) => {
    const { gates, state, deployments, released } = scenario(faults, tracksReadiness);
    gates.ended(faults[0] as PlannedFault);
    for (const release of gates.release()) gates.use(release);
    gates.ended(faults[1] as PlannedFault);
    deployments.length = 0;
    state.mayDeploy = false;
    expect([released(), deployments]).toEqual([expected.length === 0 ? ['c'] : [], expected]);
  });
});
