import { expect, it } from 'vitest';
import type { MemberStatus } from '../../../impl/protocol.ts';
import { TestHistory } from '../history.testkit.ts';
import { finalViewsOf } from './final-views.ts';
import type { MembershipSource } from './source.ts';

it.each<[Record<number, MemberStatus>, number, number]>([
  [{}, 0, 0],
  [{ 100: 'alive' }, 1, 0],
  [{ 100: 'alive', 3000: 'suspect' }, 0, 0],
  [{ 100: 'alive', 3000: 'dead', 4000: 'alive', 5000: 'suspect', 6000: 'alive', 7000: 'alive' }, 1, 4000],
])('n1 marks n2 %j: %i alive, %i ms after the last fault', (statuses, alive, lastAliveMs) => {
  const faults = [{ id: 'f', type: 'loss', atMs: 1000, untilMs: 2000, links: 'all', probability: 0.5 }] as const;
  const history = new TestHistory({ channels: [{ name: 'c', role: 'membership' }], faults });
  history.fault(1000, 'f', 'loss', 'start').fault(2000, 'f', 'loss', 'end').member('n3', 2500, 'crash');
  for (const [incarnation, [atMs, status]] of Object.entries(statuses).entries())
    history.observe(Number(atMs), 'n1', 'c', { kind: 'status', subject: 'n2', subjectLife: 1, status, incarnation });
  const { facts, timeline } = history.end(9000).context();
  for (const line of history.lines.sort((a, b) => ('time' in a && 'time' in b ? a.time - b.time : 0))) facts.line(line);
  const source = { views: facts.views.get('c'), timeline } as unknown as MembershipSource;
  expect(finalViewsOf(source)).toEqual({ entries: 2, alive, lastAliveNs: lastAliveMs * 1e6, watchedNs: 7e9 });
});

it.each([
  ['without faults', undefined, 3000, 9000],
  ['after a fault that never ends', 1000, 0, 0],
])('the views of the latest boots count, with recalled entries, %s', (_, faultMs, lastAliveMs, watchedMs) => {
  const alive = { subjectLife: 1, status: 'alive', incarnation: 0 } as const;
  const history = new TestHistory({ channels: [{ name: 'c', role: 'membership' }] });
  if (faultMs !== undefined) history.fault(faultMs, 'f', 'loss', 'start');
  history.observe(1500, 'n1', 'c', { kind: 'status', subject: 'n3', ...alive }).member('n1', 2000, 'crash');
  history.up('n1', 3000, 1, 2).observe(3000, 'n1', 'c', { kind: 'recall', subject: 'n2', ...alive });
  history.observe(2500, 'n2', 'c', { kind: 'status', subject: 'n1', ...alive });
  history.observe(4000, 'n2', 'c', { kind: 'status', subject: 'n2', ...alive });
  const { facts } = history.end(9000).context();
  for (const line of history.lines) facts.line(line);
  expect([...facts.detectors.values()].map(({ source }) => finalViewsOf(source))).toEqual([
    { entries: 6, alive: 2, lastAliveNs: lastAliveMs * 1e6, watchedNs: watchedMs * 1e6 },
  ]);
});
