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
