import { expect, it } from 'vitest';
import type { ProbedMember } from '../../../domain/facts/final-probes.ts';
import { MEMBERS } from '../../../domain/facts/history.testkit.ts';
import { loss, Scenario } from '../common/scenario.testkit.ts';
import { unservedOf } from './expected-service.ts';

const WRITES = { channel: 'db', workload: 'register', f: 'write' } as const;

/** Every member accepts a write before the fault. `states` has those that fail their final probes. */
function unserved(
  change: (run: Scenario) => unknown,
  states: Record<string, ProbedMember['state']> = { n2: 'refused' },
) {
  const run = new Scenario({ channels: [{ name: 'db', role: 'membership' }], faults: [loss(3000, 4000)] });
  for (const member of MEMBERS) {
    run.observe(0, member, 'db', { kind: 'roles', roles: ['voter'] });
    run.complete(1010, run.invoke(1000, member, 'register', 'db', 'write', { key: 'k', value: member }), 'ok');
  }
  change(run);
  const probed = MEMBERS.map(
    (member): ProbedMember => ({
      ...WRITES,
      member,
      state: states[member] ?? 'ok',
      failures: 0,
      from: 20e9,
      until: 30e9,
    }),
  );
  return unservedOf(run.finish().replay(), probed).map(({ member }) => member);
}

const demote = (run: Scenario, member: string) =>
  run.observe(5000, member, 'db', { kind: 'roles', roles: ['learner'] });

it('excuses a new role, unless another member serves in it', () => {
  expect(unserved((run) => demote(run, 'n2'))).toEqual([]);
  expect(unserved((run) => ['n2', 'n3'].map((member) => demote(run, member)))).toEqual(['n2']);
});

it('excuses a timeout in a new role only if all who decline time out', () => {
  const demoteTwo = (run: Scenario) => ['n2', 'n3'].map((member) => demote(run, member));
  expect(unserved(demoteTwo, { n2: 'timeout', n3: 'timeout' })).toEqual([]);
  expect(unserved(demoteTwo, { n2: 'timeout', n3: 'refused' })).toEqual(['n2']);
});

const failProbes = (run: Scenario, member: string, until: number) =>
  run.add({
    type: 'probes',
    time: until,
    channel: 'db',
    member,
    f: 'write',
    key: 0,
    gap: 0,
    served: false,
    from: 1e8,
    until,
  });

it('does not take probes that no member ever served for a sign of roles', () => {
  expect(unserved((run) => MEMBERS.map((member) => failProbes(run, member, 19e9)))).toEqual(['n2']);
});

it('does not take a member that began to serve late for a successor', () => {
  const write = { key: 'k', value: 'early' };
  expect(unserved((run) => run.complete(110, run.invoke(100, 'n3', 'register', 'db', 'write', write), 'fail'))).toEqual(
    ['n2'],
  );
});
