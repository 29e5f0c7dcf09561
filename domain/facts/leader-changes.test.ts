import { expect, it } from 'vitest';
import { TestHistory } from './history.testkit.ts';
import { withLeaderChanges } from './leader-changes.ts';

it('tells a re-election from a change of leader, and leaves out the role of the majority', () => {
  const history = new TestHistory({ channels: [{ name: 'c', role: 'membership' }] });
  for (const [atMs, leader] of [
    [1, 'n1'],
    [22, ''],
    [24, 'n1'],
    [32, 'n2'],
    [34, 'n3'],
  ] as const)
    for (const { name } of history.plan.members)
      history.observe(atMs, name, 'c', { kind: 'roles', roles: [name === leader ? 'primary' : 'replica'] });
  const context = history.context();
  for (const line of history.lines) context.facts.line(line);
  const windows = [10, 20, 30].map((ms) => ({ from: ms * 1e6, until: (ms + 9) * 1e6 }));
  expect(withLeaderChanges(windows, context).flatMap(({ leaders }) => leaders)).toEqual([
    { role: 'primary', elections: 0, hasChanged: false },
    { role: 'primary', elections: 1, hasChanged: false },
    { role: 'primary', elections: 2, hasChanged: true },
  ]);
});
