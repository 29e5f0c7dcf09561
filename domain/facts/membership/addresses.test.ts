import { expect, it } from 'vitest';
import { TestHistory } from '../history.testkit.ts';

interface Case {
  /** What n1 lists n2 at, before the fault and after it. */
  readonly initial?: string;
  readonly listed: string;
  readonly advertised?: string;
  /** The status of n1's entry, if it is that of an old incarnation. */
  readonly old?: 'alive' | 'dead';
}

it.each<[Case, string | undefined]>([
  [{ listed: 'new' }, undefined],
  [{ listed: 'old' }, 'new'],
  [{ listed: 'nat', advertised: 'nat' }, undefined],
  [{ listed: 'new', advertised: 'nat' }, 'nat'],
  [{ listed: 'old', advertised: 'old' }, 'new'],
  [{ listed: '127.0.0.1' }, 'new'],
  [{ listed: '127.0.0.1', initial: '127.0.0.1' }, undefined],
  [{ listed: 'old', old: 'alive' }, 'new'],
  [{ listed: 'old', old: 'dead' }, undefined],
])('n2 has moved from "old" to "new": %j should be %s', ({ initial = 'old', listed, advertised, old }, expected) => {
  const faults = [{ id: 'f', type: 'pause', atMs: 2, untilMs: 3, targets: ['n3'] }] as const;
  const entry = { kind: 'entry', id: 'id', subject: 'n2', status: 'alive' } as const;
  const history = new TestHistory({ channels: [{ name: 'c', role: 'membership' }], faults })
    .observe(1, 'n2', 'c', { ...entry, host: 'old' })
    .observe(1, 'n1', 'c', { ...entry, address: initial })
    .fault(2, 'f', 'pause', 'start')
    .observe(3, 'n2', 'c', { ...entry, host: 'new', address: advertised })
    .observe(3, 'n1', 'c', { ...entry, status: 'removed' })
    .observe(4, 'n1', 'c', { ...entry, address: listed, ...(old && { id: 'earlier', status: old }) });
  const { facts } = history.context();
  for (const line of history.lines) facts.line(line);
  expect(facts.entries.get('c')?.addresses.findWrong(5e6, ['n1', 'n2'])?.expected).toBe(expected);
});

interface Listed {
  readonly id?: string;
  readonly subject?: string | undefined;
  readonly address?: string;
}

/** n2 has run at each of `hosts` in turn. After a fault, n1 adds the `listed` entries. */
function findWrong(hosts: readonly string[], listed: readonly Listed[], members = ['n1', 'n2']) {
  const entry = { kind: 'entry', id: 'id', subject: 'n2', status: 'alive' } as const;
  const history = new TestHistory({ channels: [{ name: 'c', role: 'membership' }] });
  for (const host of hosts) history.observe(1, 'n2', 'c', { ...entry, host });
  history.fault(2, 'f', 'pause', 'start');
  for (const each of listed) history.observe(3, 'n1', 'c', { ...entry, ...each });
  const { facts } = history.context();
  for (const line of history.lines) facts.line(line);
  return facts.entries.get('c')?.addresses.findWrong(5e6, members);
}

it('a wrong address is reported with its observer and its entry', () => {
  expect(findWrong(['old', 'new'], [{ address: 'old' }])).toEqual({
    observer: 'n1',
    subject: 'n2',
    entry: { id: 'id', subject: 'n2', status: 'alive', address: 'old', time: 3e6 },
    expected: 'new',
  });
});

it.each<[string, Parameters<typeof findWrong>]>([
  ['an address that the member never ran at', [['old', 'new'], [{ address: 'nat' }]]],
  ['a loopback address of a member that runs at one', [['127.0.0.2'], [{ address: '127.0.0.1' }]]],
  [
    'an old incarnation beside the current one',
    [
      ['old', 'new'],
      [{ id: 'earlier', address: 'old' }, { address: 'new' }],
    ],
  ],
  [
    'an entry without an address',
    [
      ['old', 'new'],
      [{}, { id: 'own', subject: 'n1', address: 'here' }],
    ],
  ],
  ['an entry that matches no member', [['old', 'new'], [{ subject: undefined, address: 'old' }]]],
  ['an entry of a member that is not checked', [['old', 'new'], [{ address: 'old' }], ['n1']]],
  ['an entry of a member that does not list itself', [[], [{ address: 'old' }]]],
])('%s is not wrong', (_, args) => {
  expect(findWrong(...args)).toBeUndefined();
});
