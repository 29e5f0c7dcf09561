/** A real system may lose only the writes that an event of the run put at risk. */

import { describe, expect, it } from 'vitest';
import { createFinalValuesChecker } from '../../../../workloads/checkers/data/final-values.ts';
import { alertmanager } from '../alertmanager/alertmanager.ts';
import { cassandra } from '../cassandra/cassandra.ts';
import { pekko } from '../pekko/pekko.ts';
import { redis } from '../redis/redis.ts';
import { serf } from '../serf/serf.ts';
import { tarantool } from '../tarantool/tarantool.ts';
import { isolate, kill, loss, ScriptedRun, skew, terminate } from './scripted-run.testkit.ts';

const endingWith = (value: string | null, run: ScriptedRun) =>
  run.endsWith('n2', value).outcome(createFinalValuesChecker, 'lost-writes');

describe.each([alertmanager, cassandra])('in $name, a write that loses to one 3 s older', (system) => {
  it.each([
    ['invalid', 'a skew of 1 ms', skew('n1', 1, 0, 60_000)],
    ['invalid', 'a skew at another member', skew('n3', 10_000, 0, 60_000)],
    ['invalid', 'a later skew', skew('n1', 10_000, 20_000, 60_000)],
    ['excused', "the older one's clock ahead", skew('n1', 10_000, 0, 11_000)],
    ['excused', 'its own clock behind', skew('n2', -10_000, 12_000, 60_000)],
  ])('is %s with %s', (expected, _, fault) => {
    const run = new ScriptedRun(system, [fault]).writes('n1', 'old', 10_000).writes('n2', 'new', 13_000);
    expect(endingWith('old', run)).toBe(expected);
  });
});

describe.each([serf, tarantool])("in $name, losing a member's metadata", (system) => {
  it.each([
    ['excused', 'its later crash', kill('n1', 20_000, 21_000)],
    ['excused', 'its later shutdown', terminate('n1', 20_000, 21_000)],
    ['invalid', 'its earlier crash', kill('n1', 2000, 3000)],
    ['invalid', 'the crash of another', kill('n3', 20_000, 21_000)],
  ])('is %s with %s', (expected, _, fault) => {
    const run = new ScriptedRun(system, [fault]).writes('n1', 'a', 10_000).endsWith('n2', null, 'n1');
    expect(run.outcome(createFinalValuesChecker, 'lost-writes')).toBe(expected);
  });
});

describe('Alertmanager', () => {
  it.each([
    ['invalid', 'a later crash', [kill('n1', 20_000, 30_000)]],
    ['invalid', 'a later crash under mild loss', [loss(0.01), kill('n1', 20_000, 30_000)]],
    ['invalid', 'the crash of the others', [kill('n2,n3', 10_010, 30_000)]],
    [
      'invalid',
      'crashes in turn',
      [kill('n1', 20_000, 21_000), kill('n2', 25_000, 26_000), kill('n3', 30_000, 31_000)],
    ],
    ['invalid', 'a clean shutdown of all', [terminate('n1,n2,n3', 20_000, 30_000)]],
    ['invalid', 'a crash of all after a snapshot', [kill('n1,n2,n3', 920_000, 930_000)]],
    ['excused', 'an immediate crash', [kill('n1', 10_010, 30_000)]],
    ['excused', 'a crash in isolation', [isolate('n1', 9000, 25_000), kill('n1', 20_000, 30_000)]],
    ['excused', 'a crash of all', [kill('n1,n2,n3', 20_000, 30_000)]],
    ['excused', 'too short a grace period', [terminate('n1,n2,n3', 20_000, 30_000, 100)]],
  ])('losing a silence is %s after %s', (expected, _, faults) => {
    expect(endingWith(null, new ScriptedRun(alertmanager, faults).writes('n1', 'a', 10_000))).toBe(expected);
  });

  it('must keep the change before an exempt one', () => {
    const run = () =>
      new ScriptedRun(alertmanager, [kill('n1', 10_010, 30_000)]).writes('n1', 'a', 1000).writes('n1', 'b', 10_000);
    expect(['b', 'a', null].map((value) => endingWith(value, run()))).toEqual(['valid', 'excused', 'invalid']);
  });

  it.each([
    ['excused', 5000],
    ['invalid', 86_400_000],
  ])('reviving a silence is %s with a retention of %d ms', (expected, retentionMs) => {
    const run = new ScriptedRun(alertmanager, [isolate('n3', 3000, 16_000)], { set: { retentionMs } });
    expect(endingWith('a', run.writes('n1', 'a', 1000).writes('n1', null, 4000))).toBe(expected);
  });
});

describe('Redis', () => {
  const runOf = (faults: ScriptedRun['plan']['faults'], config = '') =>
    new ScriptedRun(redis, faults, { n: 6, config }).reportsOwner('n1,n2', 'n1', 0);
  const failedOver = (run: ScriptedRun) => run.reportsOwner('n2', 'n4', 24_000).reportsOwner('n1', 'n4', 40_100);
  const [CRASH, STOP, CUT] = [
    kill('n1', 20_000, 40_000),
    terminate('n1', 20_000, 40_000),
    isolate('n1', 20_000, 40_000),
  ];

  it.each([
    ['invalid', 10_000, CRASH, ''],
    ['excused', 19_990, CRASH, ''],
    ['invalid', 30_000, CRASH, ''],
    ['excused', 30_000, CUT, ''],
    ['invalid', 41_000, CUT, ''],
    ['invalid', 19_990, STOP, ''],
    ['excused', 19_990, STOP, 'shutdown-on-sigterm save now'],
  ])('with a failover, it is %s to lose a write at %d ms (case %#)', (expected, atMs, fault, config) => {
    expect(endingWith(null, failedOver(runOf([fault], config)).writes('n2', 'a', atMs))).toBe(expected);
  });

  it.each([
    ['invalid', '', CUT],
    ['invalid', '', kill('n4', 20_000, 21_000)],
    ['excused', '', CRASH],
    ['excused', 'appendonly yes', CRASH],
    ['invalid', 'appendonly yes', kill('n1', 30_000, 31_000)],
    ['excused', 'appendfsync always', CRASH],
    ['invalid', 'appendonly yes\nappendfsync always', CRASH],
    ['excused', 'appendonly yes\nappendfsync always', kill('n1', 20_000, 21_000, 'without-state')],
    ['invalid', '', STOP],
    ['excused', '', terminate('n1', 20_000, 21_000, 100)],
    ['excused', 'save ""', STOP],
    ['invalid', 'save ""\nsave 900 1', STOP],
    ['invalid', 'save ""\nappendonly yes', STOP],
    ['invalid', 'save ""\nshutdown-on-sigterm save', STOP],
    ['excused', 'shutdown-on-sigterm nosave', STOP],
    ['excused', 'shutdown-timeout 60', STOP],
    ['excused', 'maxmemory 1mb\nmaxmemory-policy allkeys-lru', CUT],
    ['invalid', 'maxmemory 1gb\nmaxmemory-policy allkeys-lru', CUT],
    ['invalid', 'maxmemory 1mb\nmaxmemory-policy volatile-lru', CUT],
    ['invalid', 'maxmemory-policy allkeys-lru', CUT],
  ])('without one, it is %s to lose a write with %j (case %#)', (expected, config, fault) => {
    const run = runOf([fault], config).writes('n2', 'a', 19_990);
    expect(endingWith(null, run)).toBe(expected);
  });

  it('may return a stale value only once its write can have been lost', () => {
    const outcome = (atMs: number) =>
      runOf([CRASH]).writes('n2', 'a', 1000).reads(null, atMs).outcome(createFinalValuesChecker, 'stale-reads');
    expect([5000, 500_000].map(outcome)).toEqual(['invalid', 'excused']);
  });
});

it('Cassandra at consistency ONE may miss only the writes around a fault that can drop them', () => {
  const outcomes = [isolate('n1', 9000, 20_000), isolate('n1', 30_000, 40_000), loss(0.01)].map((fault) =>
    endingWith(null, new ScriptedRun(cassandra, [fault], { set: { consistency: 'ONE' } }).writes('n1', 'a', 10_000)),
  );
  expect(outcomes).toEqual(['excused', 'invalid', 'invalid']);
});

it("Pekko's local writes are exempt only if their member went down", () => {
  const set = { writes: 'local', downing: 'split-brain-resolver' };
  const run = new ScriptedRun(pekko, [isolate('n1', 9000, 30_000)], { set }).writes('n1', 'a', 10_000);
  expect(run.exemptions('lost-writes')).toEqual([]);
  expect(run.member('n1', 20_000, 'crash').exemptions('lost-writes')).toMatchObject([{ members: ['n1'] }]);
});
