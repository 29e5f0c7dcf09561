import { expect, it } from 'vitest';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { HistoryLine, TrafficLine } from '../../domain/model/history.ts';
import type { Observation } from '../../impl/protocol.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { fakeClock, MS, marks } from './fakes.testkit.ts';
import { ForeignClusters } from './foreign-clusters.ts';
import { NonMembers } from './non-members.ts';

const NAME = 'foreign-1';

/** The first of two foreign members is up since time 10. */
function scenario() {
  const window = { id: 'r', atMs: 0, untilMs: 1, targets: ['n1', 'n2'] };
  const fault: PlannedFault = { ...window, type: 'remove', graceMs: 0, foreignMember: true };
  const [lines, calls]: [HistoryLine[], string[]] = [[], []];
  const clock = fakeClock();
  const record = (line: HistoryLine) => void lines.push(line);
  const nonMembers = new NonMembers({ faults: [fault] }, record);
  const foreign = new ForeignClusters({ faults: [fault] }, record, nonMembers);
  const cluster: Partial<Cluster> = {
    ...clock,
    start: (name, _life, _boot, _restore, options) => void calls.push(`start ${name} ${options?.address}`),
    kill: (name) => void calls.push(`kill ${name}`),
    poll: (name) => void calls.push(`poll ${name} ${clock.now() / MS}`),
    addressOf: () => 'a',
  };
  nonMembers.begin(cluster as Cluster);
  foreign.begin(cluster as Cluster);
  foreign.start('a');
  nonMembers.up(NAME, 10);
  foreign.up(NAME, 10);
  return { foreign, nonMembers, lines, calls, clock };
}

it('starts the planned foreign members in order, polls them while they run, and kills them at the end', () => {
  const { foreign, nonMembers, lines, calls, clock } = scenario();
  for (const address of ['b', 'c']) foreign.start(address);
  clock.runUntil(2500);
  nonMembers.down(NAME, 20, 'exit 1');
  clock.runUntil(5000);
  nonMembers.stopAll();
  nonMembers.down('foreign-2', 30, 'killed');
  expect(calls).toEqual([
    'start foreign-1 a',
    'start foreign-2 b',
    'poll foreign-1 1000',
    'poll foreign-1 2000',
    'kill foreign-2',
  ]);
  expect(lines).toEqual([
    { type: 'foreign', time: 10, member: NAME, event: 'up', address: 'a' },
    { type: 'foreign', time: 20, member: NAME, event: 'crash', reason: 'exit 1' },
  ]);
});

it.each<[string, Partial<TrafficLine>, number]>([
  ['datagrams once it is up', { since: 10, received: { 'c.udp': [3, 300] } }, 3],
  ['no datagrams while it starts', { received: { 'c.udp': [3, 300] } }, 0],
  ['no TCP handshakes while it starts', { received: { 'c.tcp': [3, 24] } }, 0],
  ['TCP data while it starts', { received: { 'c.tcp': [3, 25] } }, 3],
  ['messages that it dropped as foreign', { dropped: { foreign: 2, malformed: 5 } }, 2],
])('records as received %s', (_, change, received) => {
  const { foreign, lines } = scenario();
  const empty = { sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 0 };
  foreign.traffic({ type: 'traffic', member: NAME, life: 1, since: 9, time: 20, ...empty, ...change });
  for (const time of [30, 40]) foreign.responded(NAME, time);
  expect(lines.slice(1)).toMatchObject(received === 0 ? [] : [{ event: 'view', time: 30, received }]);
});

it.each<[string, Observation, boolean, number]>([
  ['n1', marks('n2', 'alive'), false, 0],
  ['n1', marks(NAME, 'alive'), true, 1],
  [NAME, marks('n1', 'alive'), true, 1],
  [NAME, marks(NAME, 'alive'), true, 0],
  ['n1', { kind: 'entry', id: NAME, status: 'alive' }, true, 0],
  ['n1', { kind: 'entry', id: 'x', subject: NAME, status: 'alive' }, true, 0],
  ['n1', { kind: 'owner', part: '0', owner: NAME }, true, 0],
  ['n1', { kind: 'roles', roles: [] }, false, 0],
])('%s observes %j twice: taken %s, with %i lines', (member, observation, isTaken, count) => {
  const { foreign, lines } = scenario();
  for (const time of [20, 30]) expect(foreign.observe(member, observation, time)).toBe(isTaken);
  expect(lines.slice(1)).toMatchObject(Array(count).fill({ event: 'lists', member, time: 20 }));
});

it('adds up what a foreign member has received', () => {
  const { foreign, lines } = scenario();
  const empty = { sent: {}, wallAheadMs: 0, monotonicMs: 0 };
  for (const time of [20, 30]) {
    foreign.traffic({
      type: 'traffic',
      member: NAME,
      life: 1,
      since: 10,
      time,
      ...empty,
      received: { a: [3, 0], b: [4, 0] },
      dropped: { foreign: 2 },
    });
    foreign.responded(NAME, time);
  }
  expect(lines.slice(1)).toMatchObject([{ received: 9 }, { received: 18 }]);
});
