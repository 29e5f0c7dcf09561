import { expect, test } from 'vitest';
import type { MemberPollResult } from '../../../harness/adapters/driver/watch-members.ts';
import { ResponseTracker } from './response-tracker.ts';
import { RoleTracker } from './role-tracker.ts';

const MEMBERS = ['c', 'a', 'b'];

/**
 * Feeds the tracker one round of responses per second. Returns the lines reported in each round, and the final summary.
 */
function track(...rounds: readonly ((member: string) => Omit<MemberPollResult, 'member' | 'view'> | undefined)[]) {
  const responses = new ResponseTracker(MEMBERS, 0);
  const tracker = new RoleTracker(responses, 'redis');
  const lines = rounds.map((respond, round) => {
    for (const member of MEMBERS) {
      const fields = respond(member);
      const reading =
        fields === undefined
          ? { member, problem: 'gone' }
          : { member, view: { [member]: 'alive' } as const, ...fields };
      responses.record(reading, round * 1000);
      tracker.record(reading, round * 1000);
    }
    return tracker.check(round * 1000);
  });
  return { lines, end: tracker.end() };
}

test('reports role holders, and changes to them', () => {
  const led =
    (...leaders: string[]) =>
    (member: string) => ({
      roles: leaders.includes(member) ? ['server', 'leader'] : ['server'],
    });
  const leaders = [['b'], ['b'], ['b'], ['b', 'a'], ['a'], ['a'], [], []];
  expect(track(...leaders.map((names) => led(...names))).lines).toEqual([
    [],
    ['leader: b'],
    [],
    [],
    [],
    ['leader: a'],
    [],
    [],
  ]);
});

test('reports a change of data ownership once, and ignores a stale minority view', () => {
  const served =
    (by: string, forC = by) =>
    (member: string) => ({ owners: { 'slots 0-99': member === 'c' ? forC : by } });
  const rounds = [served('a'), served('a'), served('b', 'a'), served('b', 'a'), served('b'), served('b')];
  const { lines } = track(...rounds);
  expect(lines.map(({ length }) => length)).toEqual([0, 0, 0, 1, 0, 0]);
  expect(lines.flat()).toMatchInlineSnapshot(`
    [
      "b took over slots 0-99 from a",
    ]
  `);
  expect(track(served('a'), served('a'), served('a', 'c'), served('a', 'c')).lines.flat()).toEqual([]);
});

test('reports when members say they cannot serve clients, and for how long', () => {
  const serving =
    (...refusing: string[]) =>
    (member: string) => ({ serves: !refusing.includes(member) });
  const { lines, end } = track(
    serving(),
    serving(),
    serving('b'),
    serving('b', 'c'),
    serving('b', 'c'),
    serving(),
    serving(),
  );
  expect(lines.flat()).toMatchInlineSnapshot(`
    [
      "redis reports that it cannot serve clients: b, c",
      "redis reports that it can serve clients again",
    ]
  `);
  expect(end).toMatchInlineSnapshot(`"redis reported that it could not serve clients: b, c, for 3 s"`);
  expect(track(serving(), serving()).end).toBeUndefined();
});

test('does not treat an unresponsive member as serving again', () => {
  const refusing = (member: string) => ({ serves: member !== 'b' });
  const silent = (member: string) => (member === 'b' ? undefined : { serves: true });
  const { lines, end } = track(refusing, refusing, silent, silent, silent);
  expect(lines.flat()).toMatchInlineSnapshot(`
    [
      "redis reports that it cannot serve clients: b",
    ]
  `);
  expect(end).toMatchInlineSnapshot(`"redis reported that it could not serve clients: b, for 1 s"`);
});
