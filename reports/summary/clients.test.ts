import { expect, test } from 'vitest';
import type { PropertyName } from '../../domain/model/properties/catalogue.ts';
import type { ClientSummary, OperationImpact } from '../../domain/model/verdict.ts';
import { clientsText, downMembersText } from './clients.ts';
import { whyDetectionUnchecked } from './guarantees.ts';
import { outagesText } from './notes.ts';

const WRITES: OperationImpact = {
  what: 'writes of keys',
  workload: 'register',
  operations: 100,
  failed: 50,
  outageMs: 9000,
  boundsMs: [9000, 9000],
  untilMs: 23_300,
};

const FAILED: ClientSummary = {
  operations: 195,
  failed: 70,
  fromMs: 14_000,
  untilMs: 33_800,
  sentUntilMs: 29_800,
  onDownMembers: 12,
  withoutEffect: 0,
  membershipReads: 0,
  errors: [
    { text: 'CLUSTERDOWN', count: 60 },
    { text: 'connection refused', count: 10 },
  ],
  asked: [WRITES],
  faults: [
    {
      fault: 'kill-1',
      kind: 'kill',
      event: 'n1 died',
      atMs: 13_500,
      operations: 100,
      failed: 70,
      errors: [],
      asked: [],
      fromMs: 14_000,
      untilMs: 33_800,
    },
  ],
};

test('says in one sentence how many operations failed, when and why', () => {
  expect(clientsText(FAILED)).toMatchInlineSnapshot(
    `"clients: 207 operations in total; 70 of 195 operations on running members failed, sent between 14 and 29.8 s: 50 of 100 writes of keys (CLUSTERDOWN, connection refused); 12 other operations went to a crashed or paused member"`,
  );
  expect(clientsText({ ...FAILED, failed: 1, sentUntilMs: 14_000 })).toMatchInlineSnapshot(
    `"clients: 207 operations in total; 1 of 195 operations on running members failed, sent at 14 s: 50 of 100 writes of keys (CLUSTERDOWN, connection refused); 12 other operations went to a crashed or paused member"`,
  );
  const baseline = { ...FAILED, failed: 0, onDownMembers: 0, faults: [], errors: [], asked: [] };
  expect(clientsText(baseline)).toMatchInlineSnapshot(`"clients: no operation on a running member failed"`);
  expect(clientsText({ ...baseline, operations: 0, onDownMembers: 194 })).toMatchInlineSnapshot(
    `"clients: no client request went to a running member: all 194 went to a crashed or paused one"`,
  );
  expect(clientsText({ ...baseline, operations: 1, onDownMembers: 1 })).toMatchInlineSnapshot(
    `"clients: no operation on a running member failed; 1 other operation went to a crashed or paused member"`,
  );
});

test('names the kinds of operation that failed if there were several kinds', () => {
  const broadcasts: OperationImpact = {
    what: 'reliable broadcasts',
    workload: 'reliable-broadcast',
    operations: 9,
    failed: 3,
    outageMs: 8700,
    boundsMs: [8700, 8700],
    untilMs: 15_400,
  };
  const unaffected = { ...WRITES, operations: 120, failed: 0, outageMs: 0 };
  expect(clientsText({ ...FAILED, failed: 3, asked: [broadcasts, unaffected] })).toMatchInlineSnapshot(
    `"clients: 207 operations in total; 3 of 195 operations on running members failed, sent between 14 and 29.8 s: 3 of 9 reliable broadcasts (CLUSTERDOWN, connection refused); 12 other operations went to a crashed or paused member"`,
  );
});

test('names the protocol of requests that timed out, and says why their outage has no upper bound', () => {
  const workloads = [
    { name: 'register', channel: 'anti-entropy', ratePerSecond: 1 },
    { name: 'membership', channel: 'swim', ratePerSecond: 1 },
  ];
  const clients = { ...FAILED, failed: 50, onDownMembers: 0, errors: [{ text: 'timeout', count: 50 }] };
  expect(clientsText(clients, workloads)).toBe(
    'clients: 50 of 195 operations on running members timed out, sent between 14 and 29.8 s: 50 of 100 writes of keys of anti-entropy; a timed-out operation may still take effect',
  );
  const run = { metrics: { outage_ms: 9000 }, metricBounds: { outage_ms: [9000, null] as const }, clients };
  expect(outagesText(run, workloads)).toBe(
    'longest outage > 9 s (outage_ms) for writes of keys of anti-entropy; its end was not observed: the affected member got no later request of this kind, or none that succeeded',
  );
});

test('explains a low share of ok operations only if members were down and the error rate does not', () => {
  const metrics = { operations_ok_share: 0.75, 'during:kill/impaired_operations_share': 0.4 };
  expect(downMembersText({ metrics })).toContain('25 % of operations were not ok');
  expect(downMembersText({ metrics: { ...metrics, failed_share: 0.2 } })).toBeUndefined();
  expect(downMembersText({ metrics: { operations_ok_share: 0.75 } })).toBeUndefined();
});

test('says why failure detection went unchecked', () => {
  const property = (name: PropertyName, channel?: string, verdict: 'valid' | 'not-applicable' = 'valid') => ({
    name,
    verdict,
    reason: '',
    judged: 1,
    violations: 0,
    ...(channel === undefined ? {} : { channel }),
  });
  const run = property('no-crash');
  const two = [run, property('convergence', 'redis'), property('accuracy', 'redis')];
  const crashMetrics = { unnoticed_death_ms: 900 };
  const silent = { ...property('detection', 'redis', 'not-applicable'), reason: 'no member was down for 5 s' };
  expect(whyDetectionUnchecked({ properties: [...two, silent], metrics: crashMetrics })).toBe(
    'no member was down for 5 s',
  );
  expect(whyDetectionUnchecked({ properties: two, metrics: crashMetrics })).toMatchInlineSnapshot(
    `"the subject does not guarantee it"`,
  );
  const checked = [...two, property('detection', 'redis')];
  expect(whyDetectionUnchecked({ properties: checked, metrics: crashMetrics })).toBeUndefined();
});

test('accounts for every operation of the run', () => {
  expect(clientsText({ ...FAILED, onDownMembers: 5, membershipReads: 19 })).toMatch(
    / 219 .* of 195 .* 5 other .* 19 other /,
  );
});
