import { expect, test } from 'vitest';
import type { Cluster } from '../../domain/model/cluster.ts';
import { type HistoryLine, MEMBER_DOWN, TIMEOUT_ERROR } from '../../domain/model/history.ts';
import type { Plan, PlannedOperation } from '../../domain/model/plan.ts';
import type { Outcome } from '../../impl/protocol.ts';
import { ClientPool } from './clients.ts';
import { fakeClock, MS, operation, smallPlan } from './fakes.testkit.ts';

test('an operation invoked after a crash that is reported late does not complete before its invocation', () => {
  const operations = [{ id: 0, atMs: 300, member: 'n1', workload: 'register', channel: 'kv', f: 'read', value: 'k' }];
  const waiting: (() => void)[] = [];
  const cluster: Partial<Cluster> = {
    now: () => 300 * MS,
    at: (_, callback) => void waiting.push(callback),
    invoke: () => undefined,
  };
  const lines: HistoryLine[] = [];
  const plan = { operations, operationTimeoutMs: 1000 } as unknown as Plan;
  const clients = new ClientPool(
    plan,
    cluster as Cluster,
    (line) => void lines.push(line),
    () => true,
  );
  clients.begin();
  waiting.shift()?.();
  clients.memberDown('n1', 100 * MS);
  expect(lines).toMatchObject([
    { type: 'invoke', time: 300 * MS },
    { type: 'info', time: 300 * MS, error: 'member went down' },
  ]);
});

/** No operation gets a reply by itself, the timeout is 1 s, and n3 is down. */
function scenario(operations: readonly PlannedOperation[], lateMs = 0) {
  const clock = fakeClock();
  const lines: HistoryLine[] = [];
  const [invoked, timers]: [unknown[][], number[]] = [[], []];
  const cluster: Partial<Cluster> = {
    now: clock.now,
    at(time, callback) {
      timers.push(time / MS);
      clock.at(time + lateMs * MS, callback);
    },
    invoke: (...args) => void invoked.push(args),
  };
  const clients = new ClientPool(
    smallPlan({ operations }),
    cluster as Cluster,
    (line) => void lines.push(line),
    (member) => member !== 'n3',
  );
  clients.begin();
  const reply = (ms: number, op: number, outcome: Outcome): void => {
    clock.runUntil(ms);
    clients.reply('n1', op, outcome, ms * MS);
  };
  const events = (): string[] =>
    lines.flatMap((line) =>
      'op' in line ? `${line.time / MS} ${line.type} ${line.op}${'error' in line ? `: ${line.error}` : ''}` : [],
    );
  return { clients, lines, invoked, timers, reply, events, runUntil: clock.runUntil };
}

test('operations are sent by time and then by id, without API calls, and none after the load', () => {
  const planned = [
    operation(3, 200, 'n1'),
    operation(4, 100, 'n2'),
    operation(2, 200, 'n2'),
    operation(1, 300, 'n1'),
    operation(5, 400, 'n1'),
  ];
  const { clients, events, runUntil } = scenario([...planned, { ...operation(0, 50, 'n1'), workload: 'api' }]);
  runUntil(350);
  clients.stopInvoking();
  runUntil(900);
  expect(events()).toEqual(['100 invoke 4', '200 invoke 2', '200 invoke 3', '300 invoke 1']);
  expect([clients.pending, clients.done]).toEqual([4, 0]);
});

test.each<[Outcome, object]>([
  [{ type: 'ok' }, { type: 'ok' }],
  [
    { type: 'ok', value: null },
    { type: 'ok', value: null },
  ],
  [
    { type: 'fail', error: 'e' },
    { type: 'fail', error: 'e' },
  ],
  [
    { type: 'fail', error: 'e', nothingToDo: true },
    { type: 'fail', error: 'e', value: { nothingToDo: true } },
  ],
  [
    { type: 'info', error: 'e' },
    { type: 'info', error: 'e' },
  ],
])('a late operation is recorded with its planned time, and with the first reply %j', (outcome, completion) => {
  const { clients, lines, invoked, reply, runUntil } = scenario([operation(7, 100, 'n1', 'write')], 20);
  reply(150, 7, outcome);
  reply(160, 7, { type: 'ok' });
  runUntil(2000);
  const head = { process: 0, op: 7, member: 'n1', f: 'write' };
  expect(lines).toStrictEqual([
    { type: 'invoke', time: 120 * MS, planned: 100 * MS, workload: 'w', channel: 'c', value: 'v7', ...head },
    { time: 150 * MS, ...head, ...completion },
  ]);
  expect([invoked, clients.pending, clients.done]).toEqual([[['n1', 7, 'c', 'write', 'v7']], 0, 1]);
});

test('an operation on a member that is down fails without being sent', () => {
  const { invoked, events, runUntil } = scenario([operation(0, 100, 'n3')]);
  runUntil(2000);
  expect([events(), invoked]).toEqual([['100 invoke 0', `100 fail 0: ${MEMBER_DOWN}`], []]);
});

test('each operation times out at its own deadline, with one timer at a time', () => {
  const { events, timers, reply, runUntil } = scenario([100, 200, 300, 2000].map((ms, id) => operation(id, ms, 'n1')));
  reply(500, 1, { type: 'ok' });
  runUntil(5000);
  expect(events().filter((event) => event.includes('info'))).toEqual(
    ['1100 info 0', '1300 info 2', '3000 info 3'].map((event) => `${event}: ${TIMEOUT_ERROR}`),
  );
  expect(timers).toEqual([100, 1100, 200, 300, 2000, 1300, 3000]);
});

test('a process is reused at its member, unless its operation was indeterminate', () => {
  const { lines, reply, runUntil } = scenario(
    ['n1', 'n2', 'n1', 'n1', 'n1'].map((member, id) => operation(id, 100 * (id + 1), member)),
  );
  reply(150, 0, { type: 'ok' });
  reply(350, 2, { type: 'fail', error: 'e' });
  reply(450, 3, { type: 'info', error: 'e' });
  runUntil(500);
  expect(lines.flatMap((line) => (line.type === 'invoke' ? line.process : []))).toEqual([0, 1, 0, 0, 2]);
});

test("a crash ends its member's operations, and the end of the run all others", () => {
  const { clients, events, runUntil } = scenario([
    operation(0, 100, 'n1'),
    operation(1, 100, 'n2'),
    operation(2, 400, 'n1'),
  ]);
  runUntil(300);
  clients.memberDown('n2', 250 * MS);
  clients.abandon(300 * MS);
  runUntil(2000);
  expect(events().slice(2)).toEqual(['250 info 1: member went down', '300 info 0: run ended']);
});

test('unplanned broadcasts get new ids, do not count as done, and report a rejection in a later step', () => {
  const { clients, lines, reply, runUntil } = scenario([operation(7, 5000, 'n1'), operation(3, 6000, 'n1')]);
  const rejected: string[] = [];
  runUntil(200);
  const values = ['n1', 'n2', 'n3'].map((member) => clients.broadcast(member, 'c', () => void rejected.push(member)));
  expect([values, rejected]).toEqual([['n1:8', 'n2:9', 'n3:10'], []]);
  expect(lines[0]).toMatchObject({ op: 8, workload: 'broadcast', f: 'broadcast', value: 'n1:8', planned: 200 * MS });
  reply(300, 8, { type: 'ok' });
  runUntil(2000);
  expect([rejected, clients.done, clients.pending]).toEqual([['n3'], 0, 0]);
});

/** Like `scenario`, on a cluster that sends operations itself. The test confirms them. */
function scheduled(operations: readonly PlannedOperation[]) {
  const clock = fakeClock();
  const events: string[] = [];
  const down = new Set(['n3']);
  const cluster: Partial<Cluster> = {
    ...clock,
    schedule: (member, timed) =>
      void events.push(`${clock.now() / MS} ${member} gets ${timed.map(({ id, at }) => `${id}@${at / MS}`)}`),
  };
  const plan = smallPlan({ operations });
  const record = (line: HistoryLine): void => {
    if ('op' in line)
      events.push(`${line.time / MS} ${line.type} ${line.op}${'error' in line ? `: ${line.error}` : ''}`);
  };
  const closing = { ...plan.closing, healAtMs: 3000 };
  const clients = new ClientPool({ ...plan, closing }, cluster as Cluster, record, (member) => !down.has(member));
  clients.begin();
  return { clients, events, down, runUntil: clock.runUntil };
}

test('a cluster that can schedule gets operations in advance, in batches by member, but none past the heal', () => {
  const planned = [700, 750, 800, 801, 3100].map((atMs, id) => operation(id, atMs, id === 1 ? 'n2' : 'n1'));
  const { clients, events, runUntil } = scheduled(planned);
  runUntil(3000);
  expect(events).toEqual(['200 n1 gets 0@700,2@800', '200 n2 gets 1@750', '301 n1 gets 3@801']);
  expect(clients.pending).toBe(4);
});

test('an operation is invoked when it was sent, and its timeout runs from the news of that', () => {
  const { clients, events, runUntil } = scheduled([operation(0, 700, 'n1'), operation(1, 700, 'n1')]);
  runUntil(2000);
  clients.sent(0, 703 * MS);
  clients.sent(1, 704 * MS);
  runUntil(2999);
  clients.reply('n1', 0, { type: 'ok' }, 705 * MS);
  runUntil(3000);
  expect(events.slice(1)).toEqual(['703 invoke 0', '704 invoke 1', '705 ok 0', `3000 info 1: ${TIMEOUT_ERROR}`]);
});

test('whether a member is down is decided at the planned time', () => {
  const planned = [operation(0, 700, 'n1'), operation(1, 710, 'n3'), operation(2, 790, 'n3')];
  const { clients, events, down, runUntil } = scheduled(planned);
  runUntil(600);
  down.add('n1');
  clients.unsent(0);
  runUntil(750);
  down.delete('n3');
  runUntil(800);
  expect(events.slice(1)).toEqual([
    '700 invoke 0',
    `700 fail 0: ${MEMBER_DOWN}`,
    '710 invoke 1',
    `710 fail 1: ${MEMBER_DOWN}`,
    '790 n3 gets 2@790',
  ]);
});

test('an operation that was never confirmed is indeterminate, unless the run ends before it is due', () => {
  const planned = [operation(0, 700, 'n1'), operation(1, 710, 'n2'), operation(2, 790, 'n2')];
  const { clients, events, runUntil } = scheduled(planned);
  runUntil(750);
  clients.memberDown('n1', 720 * MS);
  clients.abandon(750 * MS);
  expect(events.slice(2)).toEqual([
    '700 invoke 0',
    '720 info 0: member went down',
    '710 invoke 1',
    '750 info 1: run ended',
  ]);
  // The driver may not have learnt of the end yet.
  clients.sent(2, 790 * MS);
  expect(events.slice(6)).toEqual(['790 invoke 2', '790 info 2: run ended']);
  expect(clients.pending).toBe(0);
});

test('an overdue operation that comes back is offered again after a pause', () => {
  const { clients, events, runUntil } = scheduled([operation(0, 700, 'n1')]);
  runUntil(800);
  clients.unsent(0);
  runUntil(900);
  expect(events).toEqual(['200 n1 gets 0@700', '810 n1 gets 0@700']);
});
