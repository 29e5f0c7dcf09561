import { describe, expect, it } from 'vitest';
import type { ClientSummary, Failures, FaultImpact, OperationImpact, Outage } from '../../model/verdict.ts';
import { TestHistory } from '../history.testkit.ts';
import { measureOutages } from './outages.ts';
import { reportedFor } from './sink.testkit.ts';

const MS = 1e6;
const newHistory = () => new TestHistory({ channels: [], members: ['n1', 'n2'] });
const measure = (history: TestHistory, clients?: ClientSummary) =>
  reportedFor(history, (sink, context) => measureOutages(sink, context, clients));

describe('the client summary', () => {
  const outage = (outageMs: number, low: number, high: number | null): Outage => ({ outageMs, boundsMs: [low, high] });
  const ofWorkload = (workload: string, given: Outage): OperationImpact => ({
    ...given,
    workload,
    what: '',
    operations: 1,
    failed: 1,
  });
  const NONE: Failures = { operations: 0, failed: 0, errors: [], asked: [] };
  const during = (kind: string, more: Partial<FaultImpact>): FaultImpact => ({
    ...NONE,
    fault: kind,
    kind,
    event: '',
    atMs: 0,
    ...more,
  });
  const valuesOf = (more: Partial<ClientSummary>) =>
    measure(newHistory(), { ...NONE, onDownMembers: 0, withoutEffect: 0, membershipReads: 0, faults: [], ...more })
      .values;

  it('gives the error rate and the longest outages', () => {
    const asked = [ofWorkload('a', outage(50, 20, 60)), ofWorkload('b', outage(40, 30, 90))];
    expect(valuesOf({ operations: 8, failed: 2, reads: outage(5, 4, 6), writes: outage(8, 7, 9), asked })).toEqual({
      failed_share: 0.25,
      read_outage_ms: [5, 4, 6],
      write_outage_ms: [8, 7, 9],
      outage_ms: [50, 30, 90],
      'a/outage_ms': [50, 20, 60],
      'b/outage_ms': [40, 30, 90],
    });
  });

  it('gives the worst values of the faults of each type, including those that began together', () => {
    const faults = [
      during('kill', { operations: 4, failed: 1, together: ['loss'], writes: outage(50, 40, 60) }),
      during('kill', { operations: 4, failed: 2, writes: outage(20, 10, null) }),
      during('pause', { reads: outage(70, 70, null) }),
    ];
    expect(valuesOf({ faults })).toEqual({
      'during:kill/failed_share': 0.5,
      'during:kill/write_outage_ms': [40, 40, null],
      'during:loss/failed_share': 0.25,
      'during:loss/write_outage_ms': [50, 40, 60],
      'during:pause/read_outage_ms': [70, 70, null],
    });
  });
});

it.each([
  [['members'], 'no client read or changed data', 'no client read or changed data'],
  [['members', 'read'], undefined, 'no key was probed'],
])('with the operations %j and no probes, outages have the reasons %s and %s', (names, ofOutage, ofShare) => {
  const history = newHistory();
  for (const f of names) history.invoke(5, 'n1', 'register', 'p', f, null);
  const { values, notDue } = measure(history);
  expect([values, notDue.write_outage_ms, notDue.outage_share]).toEqual([{}, ofOutage, ofShare]);
});

describe('the fraction of keys in an outage', () => {
  type Failure = readonly [member: string, key: number, fromMs: number, untilMs: number, f?: 'write'];

  /** Reads and writes of two keys are probed at each of two members. */
  function probed(...failures: Failure[]): TestHistory {
    const history = newHistory();
    const add = (served: boolean, [member, key, fromMs, untilMs, f]: Failure) => {
      const [from, until] = [fromMs * MS, untilMs * MS];
      history.add({
        type: 'probes',
        time: until,
        member,
        channel: 'p',
        f: f ?? 'read',
        key,
        served,
        from,
        until,
        gap: 0,
      });
    };
    for (const member of history.members) {
      for (const key of [0, 1]) {
        add(true, [member, key, 0, 900]);
        add(true, [member, key, 0, 900, 'write']);
      }
    }
    for (const failure of failures) add(false, failure);
    history.invoke(5, 'n1', 'register', 'p', 'read', null);
    return history;
  }
  const first: Failure = ['n1', 0, 1000, 2000];

  it.each<[string, unknown, TestHistory]>([
    ['no failure', 0, probed()],
    ['a failure of 250 ms', 0, probed(['n1', 0, 1000, 1250])],
    ['a failure of 251 ms', 0.25, probed(['n1', 0, 1000, 1251])],
    ['overlapping failures', 0.5, probed(first, ['n2', 1, 1999, 3000], ['n2', 0, 5000, 6000])],
    ['consecutive failures', 0.25, probed(first, ['n2', 1, 2000, 3000])],
    ['failures of different types', 0.25, probed(first, ['n2', 1, 1000, 2000, 'write'])],
    ['a failure while the other member is down', 0.5, probed(first).member('n2', 950, 'crash')],
    [
      'a failure that begins as all members crash',
      0,
      probed(first).member('n1', 1000, 'crash').member('n2', 1000, 'crash'),
    ],
    ['a failure that outlasts its member', 0.5, probed(first, ['n2', 1, 1500, 3000]).member('n1', 1200, 'crash')],
    [
      'a failure that begins while its member is paused',
      0.25,
      probed(first).member('n1', 950, 'pause').member('n1', 1500, 'resume'),
    ],
    [
      'a failure that a stall of the host can explain',
      [0.25, 0.25, 0.5],
      probed(first, ['n2', 1, 1000, 5000]).add({ type: 'lateness', since: 1000 * MS, time: 2000 * MS, lateMs: 900 }),
    ],
  ])('with %s is %j', (_, expected, history) => {
    const { values, notDue } = measure(history);
    expect([values, notDue]).toEqual([{ outage_share: expected }, {}]);
  });
});
