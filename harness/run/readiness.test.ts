import { expect, it } from 'vitest';
import type { MemberStatus } from '../../impl/protocol.ts';
import { marks } from './fakes.testkit.ts';
import { Readiness } from './readiness.ts';

function scenario(mayAllBeAlone?: boolean) {
  const changes: boolean[] = [];
  return { changes, readiness: new Readiness((_, isReady) => void changes.push(isReady), mayAllBeAlone) };
}

it.each([
  ['n1 alive', true, []],
  ['n2 suspect', true, []],
  ['n2 alive, n3 alive, n2 suspect, n3 dead', true, [true]],
  ['n2 alive, n2 left, n3 alive', true, [true, false, true]],
  ['n2 alive, n2 dead', false, [true]],
])('n1 marks %s; deployed: %s', (statuses, isDeployed, expected) => {
  const { readiness, changes } = scenario(true);
  readiness.up('n1', isDeployed, 0);
  for (const [subject = '', status] of statuses.split(', ').map((text) => text.split(' ')))
    readiness.observe('n1', 'c', marks(subject, status as MemberStatus), 1);
  expect(changes).toEqual(expected);
});

it('a member is ready when it is up, until any member reports a status', () => {
  const { readiness, changes } = scenario();
  readiness.observe('n1', 'c', { kind: 'roles', roles: [] }, 0);
  readiness.up('n1', false, 0);
  readiness.observe('n1', 'c', marks('n1', 'alive', 'recall'), 1);
  readiness.up('n2', false, 2);
  expect(changes).toEqual([true]);
});

it('a readiness probe overrides statuses, and counts only while the member is up', () => {
  const { readiness, changes } = scenario();
  readiness.up('n1', true, 0);
  readiness.probed('n1', false, 1);
  readiness.observe('n1', 'c', marks('n2', 'alive'), 2);
  readiness.down('n1');
  readiness.probed('n1', true, 3);
  expect(changes).toEqual([true, false]);
});
