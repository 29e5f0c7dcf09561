import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { ChainedFaults } from './chained-faults.ts';

const step = { type: 'restart', restart: 'with-state', graceMs: 1000, atMs: 0, untilMs: 1 } as const;
const first: PlannedFault = { ...step, id: 'a', targets: ['n2'] };
const second: PlannedFault = { ...step, id: 'b', targets: ['n1'], after: 'a', minReadyMs: 5000 };

it('holds a step back again if the member before it does not stay ready', () => {
  let isReady = true;
  const chained = new ChainedFaults([first, second], {
    hasPassed: () => isReady,
    mayDeploy: () => true,
  });
  chained.ended(first);
  const releases = chained.release();
  expect(releases).toEqual([{ fault: second }]);
  isReady = false;
  expect(releases.map((release) => chained.use(release))).toEqual([false]);
  expect(chained.release()).toEqual([]);
  isReady = true;
  expect(chained.release().map((release) => chained.use(release))).toEqual([true]);
});

/** `deployments` has, for each question whether a deployment may go on, the members that it has started. */
function scenario(faults: readonly PlannedFault[]) {
  const state = { unready: [] as string[], unstarted: [] as string[], mayDeploy: true };
  const deployments: string[][] = [];
  const chained = new ChainedFaults(faults, {
    hasPassed: (member, stage) => !(stage === 'ready' ? state.unready : state.unstarted).includes(member),
    mayDeploy(started) {
      deployments.push([...started].sort());
      return state.mayDeploy;
    },
  });
  return { chained, state, deployments, released: () => chained.release().map(({ fault }) => fault.id) };
}

const next: PlannedFault = { ...step, id: 'b', targets: ['n1'], after: 'a' };

it('releases each fault once, after the one before it is over and its precondition holds', () => {
  const previous = { ...first, targets: ['n2', 'n3'] };
  const { chained, state, released } = scenario([previous, next, { ...next, id: 'c', gate: 'started' }]);
  Object.assign(state, { unready: ['n3'], unstarted: ['n3'] });
  expect(released()).toEqual([]);
  chained.ended(previous);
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
  const { chained, state, released } = scenario([previous, next]);
  state.unready = ['n2'];
  chained.ended(previous);
  expect(released()).toEqual(['b']);
});

it('a release cannot be used after its precondition has ended', () => {
  const { chained, state } = scenario([first, next]);
  chained.ended(first);
  const releases = chained.release();
  state.unready = ['n2'];
  expect([...releases, ...releases].map((release) => chained.use(release))).toEqual([false, false]);
});

it('a precondition that ends and holds again has a new release', () => {
  const { chained, state } = scenario([first, next]);
  chained.ended(first);
  const releases = [[], ['n2'], []].flatMap((unready) => {
    state.unready = unready;
    return chained.release();
  });
  expect(releases.map((release) => chained.use(release))).toEqual([false, true]);
});

describe('the third step', () => {
  const third: PlannedFault = { ...step, id: 'c', targets: ['n3'], after: 'b' };
  const pause = { type: 'pause', atMs: 0, untilMs: 1 } as const;

  it.each<[string, PlannedFault[], string[][]]>([
    ['waits for the members of both earlier steps', [first, next, third], [['n1', 'n2']]],
    [
      'does not wait for those before a step that needed only a launch',
      [first, { ...next, gate: 'started' }, third],
      [['n1']],
    ],
    ['does not wait for those of another fault', [{ ...pause, id: 'a', targets: ['n2'] }, next, third], [['n1']]],
    ['does not wait if it needs only a launch', [first, next, { ...third, gate: 'started' }], []],
    ['does not wait if it is no deployment', [first, next, { ...pause, id: 'c', targets: ['n3'], after: 'b' }], []],
  ])('%s', (_, faults, expected) => {
    const { chained, state, deployments, released } = scenario(faults);
    chained.ended(faults[0] as PlannedFault);
    for (const release of chained.release()) chained.use(release);
    chained.ended(faults[1] as PlannedFault);
    deployments.length = 0;
    state.mayDeploy = false;
    expect([released(), deployments]).toEqual([expected.length === 0 ? ['c'] : [], expected]);
  });
});
