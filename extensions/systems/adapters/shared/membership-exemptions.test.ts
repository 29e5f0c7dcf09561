/** A real system's membership and service are exempt only where the run shows the documented condition. */
import { describe, expect, it } from 'vitest';
import type { AnySystem } from '../../../../domain/model/system.ts';
import { createConvergenceChecker } from '../../../../workloads/checkers/convergence/convergence.ts';
import { createDetectionChecker } from '../../../../workloads/checkers/membership/detection.ts';
import { alertmanager } from '../alertmanager/alertmanager.ts';
import { cassandra } from '../cassandra/cassandra.ts';
import { consul } from '../consul/consul.ts';
import { redis } from '../redis/redis.ts';
import { serf } from '../serf/serf.ts';
import { tarantool } from '../tarantool/tarantool.ts';
import { isolate, kill, loss, ScriptedRun, skew, terminate } from './scripted-run.testkit.ts';

const convergence = (run: ScriptedRun) => run.outcome(createConvergenceChecker, 'convergence');

describe('a member that stays alone', () => {
  const split = (system: AnySystem, untilMs: number, set: object) =>
    new ScriptedRun(system, [isolate('n1', 1000, untilMs)], { set })
      .marks('n1,n2,n3', 'n1,n2,n3', 'alive', 0)
      .marks('n1', 'n2,n3', 'dead', 5000)
      .marks('n2,n3', 'n1', 'dead', 5000)
      .endsWith('n1');
  const FIVE_MINUTES = { reconnectTimeoutMs: 300_000 };

  it.each([serf, consul, alertmanager])(
    'fails $name if the partition was shorter than the reconnect timeout',
    (system) => {
      expect(convergence(split(system, 11_000, FIVE_MINUTES).endsWith('n2,n3'))).toBe('invalid');
    },
  );

  it('is excused after a longer one, except in Alertmanager, which rejoins its seeds', () => {
    const outcomes = [serf, consul, alertmanager].map((system) =>
      convergence(split(system, 400_000, FIVE_MINUTES).endsWith('n2,n3')),
    );
    expect(outcomes).toEqual(['excused', 'excused', 'invalid']);
  });

  it('does not excuse the larger side', () => {
    const run = split(serf, 400_000, FIVE_MINUTES).endsWith('n2').endsWith('n3');
    expect(run.exemptions('convergence')).toMatchObject([{ members: ['n1'], fromMs: 305_000 }]);
    expect(convergence(run)).toBe('invalid');
  });

  it.each([5000, 43_200_000])('after a restart fails Serf with a reconnect timeout of %d ms', (reconnectTimeoutMs) => {
    const run = new ScriptedRun(serf, [terminate('n1', 1000, 30_000)], { set: { reconnectTimeoutMs } });
    expect(convergence(run.marks('n2,n3', 'n1', 'dead', 5000).endsWith('n1').endsWith('n2,n3'))).toBe('invalid');
  });

  it('is excused in Tarantool only if it was marked dead with gc_mode on', () => {
    const outcomes = ['on', 'off'].map((gcMode) => convergence(split(tarantool, 11_000, { gcMode }).endsWith('n2,n3')));
    expect(outcomes).toEqual(['excused', 'invalid']);
    const unnoticed = new ScriptedRun(tarantool, [isolate('n1', 1000, 11_000)], { set: { gcMode: 'on' } });
    expect(unnoticed.exemptions('convergence')).toEqual([]);
  });

  it('is exempt in Serf if it left and has no way back', () => {
    const exempt = (more: object, seedsAtReturn: boolean) => {
      const options = {
        config: JSON.stringify({ leave_on_terminate: true, ...more }),
        set: { seedsAtReturn, snapshot: true },
      };
      return new ScriptedRun(serf, [terminate('n1', 1000, 2000)], options).exemptions('convergence');
    };
    expect(exempt({}, false)).toMatchObject([{ members: ['n1'] }]);
    expect([...exempt({}, true), ...exempt({ rejoin_after_leave: true }, false)]).toEqual([]);
  });

  it('is no longer exempt in Serf once an operator has joined it', () => {
    const join = { id: 'join', type: 'operator', step: 'join', targets: ['n1'], atMs: 5000, untilMs: 6000 } as const;
    const joined = () =>
      new ScriptedRun(serf, [terminate('n1', 1000, 2000), join], {
        set: { leaveOnTerminate: true, seedsAtReturn: false },
      })
        .marks('n2,n3', 'n1,n2,n3', 'alive', 0)
        .marks('n2,n3', 'n1', 'left', 1005);
    expect(convergence(joined().endsWith('n1').endsWith('n2,n3'))).toBe('excused');
    expect(convergence(joined().marks('n2', 'n1', 'alive', 5100).endsWith('n1').endsWith('n2,n3'))).toBe('invalid');
  });
});

describe('a restart without state', () => {
  const emptied = kill('n4', 1000, 2000, 'without-state');

  it.each([serf, consul, alertmanager, redis])('does not excuse an undetected crash in $name', (system) => {
    const run = new ScriptedRun(system, [emptied, kill('n5', 10_000, 200_000)], { n: 6 });
    run.marks('n1,n2', 'n4,n5', 'alive', 0);
    expect(run.outcome(createDetectionChecker, 'detection')).toBe('invalid');
    expect(run.marks('n1,n2', 'n5', 'dead', 12_000).outcome(createDetectionChecker, 'detection')).toBe('valid');
  });

  it('exempts all of Redis only if the member still had slots', () => {
    const exempt = (owner: string) =>
      new ScriptedRun(redis, [emptied], { n: 6 }).reportsOwner('n2', owner, 0).exemptions('service')[0];
    expect(exempt('n1')).toMatchObject({ members: ['n4'], fromMs: 2000, untilMs: expect.any(Number) });
    expect(exempt('n4')).toEqual({ why: expect.any(String), fromMs: 2000 });
  });

  it("exempts only that member from Cassandra's convergence", () => {
    expect(new ScriptedRun(cassandra, [emptied], { n: 5 }).exemptions('convergence')).toMatchObject([
      { members: ['n4'] },
    ]);
  });

  it("of client agents costs none of Consul's guarantees", () => {
    const exempt = (targets: string) =>
      new ScriptedRun(consul, [kill(targets, 1000, 2000, 'without-state')], { n: 6 }).exemptions('lost-writes');
    expect(exempt('n4,n5')).toEqual([]);
    expect(exempt('n1,n2')).not.toEqual([]);
  });
});

it.each([
  { system: tarantool, property: 'accuracy', mild: loss(0.02), severe: loss(0.1) },
  { system: cassandra, property: 'service', mild: skew('n1', 500, 0, 9000), severe: skew('n1', -2000, 0, 9000) },
])('the $property of $system.name depends on the size of a fault', ({ system, property, mild, severe }) => {
  expect(new ScriptedRun(system, [mild], { n: 4 }).exemptions(property)).toEqual([]);
  expect(new ScriptedRun(system, [severe], { n: 4 }).exemptions(property)).toHaveLength(1);
});

it.each([
  [{ rpc_rate: 5 }, 'RPC rate limit exceeded', ['n2']],
  [{ request_limits: { mode: 'enforcing' } }, 'rate limit exceeded, try again later', ['n2']],
  [{ rpc_rate: 5 }, 'No cluster leader', []],
  [{ rpc_rate: -1 }, 'RPC rate limit exceeded', []],
])("Consul's limits %j with the error %s exempt %j", (limits, error, expected) => {
  const run = new ScriptedRun(consul, [], { config: JSON.stringify({ limits }) }).writes('n2', 'a', 1000, error);
  expect(run.exemptions('service').flatMap(({ members }) => members)).toEqual(expected);
});
