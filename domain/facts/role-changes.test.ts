import { expect, it } from 'vitest';
import { TestHistory } from './history.testkit.ts';
import { RoleChanges } from './role-changes.ts';

const history = new TestHistory({ channels: [{ name: 'c', role: 'membership' }] });
const report = (atMs: number, member: string, ...roles: string[]) =>
  history.observe(atMs, member, 'c', { kind: 'roles', roles });
report(1, 'n1', 'leader');
report(2, 'n2', 'follower');
history.member('n1', 3, 'crash');
report(4, 'n2', 'leader');
report(5, 'n2', 'leader', 'voter');
const { facts, timeline } = history.member('n2', 6, 'crash').context();
for (const line of history.lines) facts.line(line);
const changes = facts.roleChanges.get('c');

it.each([
  [0, 3, []],
  [4, 4, ['leader']],
  [5, 9, ['voter']],
])('the roles taken over from %i to %i ms are %j', (from, until, roles) => {
  expect(changes?.within(from * 1e6, until * 1e6)).toEqual(roles);
  expect(new RoleChanges().within(from, until)).toBeUndefined();
});

it('a role ends with the first report that lacks it, or with the process', () => {
  expect(changes?.periods(timeline)).toEqual([
    { member: 'n1', role: 'leader', fromMs: 1, untilMs: 3 },
    { member: 'n2', role: 'follower', fromMs: 2, untilMs: 4 },
    { member: 'n2', role: 'leader', fromMs: 4, untilMs: 6 },
    { member: 'n2', role: 'voter', fromMs: 5, untilMs: 6 },
  ]);
});

it('a member has its first role from the start, and none while it reports several', () => {
  const roles = [0, 3, 4, 5].map((ms) => changes?.roleOf('n2', ms * 1e6));
  expect(roles).toEqual(['follower', 'follower', 'leader', undefined]);
});
