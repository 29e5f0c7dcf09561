import { expect, it } from 'vitest';
import type { Cluster } from '../../domain/model/cluster.ts';
import { API_WORKLOAD, CALL_API } from '../../domain/model/systems/api.ts';
import { scheduleApiCalls } from './api-calls.ts';
import { fakeClock, MS, operation, smallPlan } from './fakes.testkit.ts';

it.each([
  [['n1', 'n2', 'n3'], 'n3', 'n3'],
  [['n1', 'n2', 'n3'], 'n9', 'n2'],
  [['n1', 'n2', 'n3'], 'n1', 'n2'],
  [['n1'], 'n2', 'n1'],
])('among %j, a call of n1 with the planned peer %s gets the peer %s', (names, planned, peer) => {
  const clock = fakeClock();
  const calls: unknown[][] = [];
  const cluster: Partial<Cluster> = { at: clock.at, invoke: (...args) => void calls.push([clock.now() / MS, ...args]) };
  const call = {
    ...operation(4, 200, 'n1', CALL_API),
    workload: API_WORKLOAD,
    value: { action: 'send', peer: planned },
  };
  const operations = [operation(3, 100, 'n1'), call, { ...call, id: 5, member: 'n2' }];
  const members = names.map((name) => ({ name, startAtMs: 0 }));
  scheduleApiCalls(smallPlan({ members, operations }), cluster as Cluster, (member) => member === 'n1');
  clock.runUntil(1000);
  expect(calls).toEqual([[200, 'n1', 4, 'c', CALL_API, { action: 'send', id: 4, peer }]]);
});
