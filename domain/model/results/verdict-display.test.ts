import { expect, test } from 'vitest';
import type { PropertyName } from '../properties/catalogue.ts';
import type { ClientSummary, PropertyResult } from '../verdict.ts';
import { describeViolation, unclaimedAnomalies, verdictDisplay } from './verdict-display.ts';

const outOfModelViolation = (name: PropertyName): PropertyResult => ({
  name,
  channel: 'redis',
  verdict: 'not-applicable',
  reason: '',
  judged: 9,
  violations: 1,
  beyondClaims: 'documented',
});
const clients = (failed: number): ClientSummary => ({
  operations: 1000,
  failed,
  errors: [],
  asked: [],
  membershipReads: 0,
  onDownMembers: 0,
  withoutEffect: 0,
  faults: [],
});

test('lists lost writes first, and does not show a run with anomalies as green', () => {
  const anomalies = unclaimedAnomalies({
    properties: [outOfModelViolation('detection'), outOfModelViolation('lost-writes')],
    clients: clients(180),
  });
  expect(anomalies).toEqual([describeViolation('lost-writes'), describeViolation('detection'), expect.any(String)]);
  expect(anomalies).toMatchInlineSnapshot(`
    [
      "acknowledged writes were lost",
      "a failure was not detected in time",
      "client operations failed",
    ]
  `);
  expect(verdictDisplay({ verdict: 'valid', exitCode: 0 }, anomalies)).toEqual({ word: 'valid', tone: 'doubt' });
});

test('counts a value that vanished with all its replicas as lost, even without a guarantee', () => {
  const lostWithReplicas: PropertyResult = {
    ...outOfModelViolation('lost-writes'),
    verdict: 'valid',
    violations: 0,
    details: { goneWithNodes: 1 },
  };
  expect(unclaimedAnomalies({ properties: [{ ...lostWithReplicas, beyondClaims: undefined }] })).toEqual([
    describeViolation('lost-writes'),
  ]);
});

test('a few failed operations are no anomaly, nor is a violation that is already in the verdict', () => {
  const { beyondClaims: _, ...inModel } = outOfModelViolation('lost-writes');
  expect(unclaimedAnomalies({ properties: [{ ...inModel, verdict: 'invalid' }], clients: clients(10) })).toEqual([]);
  expect(verdictDisplay({ verdict: 'valid', exitCode: 0 }, [])).toEqual({ word: 'valid', tone: 'valid' });
});

test('green requires a guarantee that held and a run that was not interrupted', () => {
  expect(verdictDisplay({ verdict: 'valid', exitCode: 0 }, [], false).tone).toBe('doubt');
  expect(verdictDisplay({ verdict: 'valid', exitCode: 130 }, []).tone).toBe('doubt');
  const missed = verdictDisplay({ verdict: 'valid', exitCode: 3 }, []);
  expect(missed.tone).toBe('invalid');
  expect(missed.word).toMatchInlineSnapshot(`"SLO missed"`);
  expect(verdictDisplay({ verdict: 'valid', exitCode: 2 }, [])).toEqual({ word: 'unknown', tone: 'doubt' });
});

test('unavailable members, and faults that had nothing to affect, are anomalies', () => {
  const serving = { system: 'consul', answers: 623, members: 4, refusals: 185, refused: [], silent: [] };
  const refused = unclaimedAnomalies({ properties: [], serving });
  expect(refused).toHaveLength(1);
  expect(refused[0]).toMatchInlineSnapshot(`"members could not serve clients"`);
  expect(unclaimedAnomalies({ properties: [], serving: { ...serving, refusals: 0 } })).toEqual([]);
  const idle = { name: 'fault-effect', verdict: 'not-applicable', reason: '', judged: 0, violations: 0 } as const;
  const ineffective = unclaimedAnomalies({ properties: [{ ...idle, isOpen: true }] });
  expect(ineffective).toHaveLength(1);
  expect(ineffective[0]).toMatchInlineSnapshot(`"the faults had no effect"`);
  expect(unclaimedAnomalies({ properties: [idle] })).toEqual([]);
});

test('incomplete broadcasts are an anomaly, even if the protocol guarantees only partial coverage', () => {
  const held: PropertyResult = {
    name: 'coverage',
    channel: 'rumor',
    verdict: 'valid',
    reason: '',
    judged: 94,
    violations: 0,
  };
  const missing = unclaimedAnomalies({ properties: [held], metrics: { broadcasts_missing: 43 } });
  expect(missing).toHaveLength(1);
  expect(missing[0]).toMatchInlineSnapshot(`"some broadcasts did not reach all members"`);
  expect(unclaimedAnomalies({ properties: [held], metrics: { broadcasts_missing: 0 } })).toEqual([]);
  // The same loss is reported only once.
  expect(
    unclaimedAnomalies({ properties: [outOfModelViolation('lost-writes')], metrics: { broadcasts_missing: 1 } }),
  ).toEqual([describeViolation('lost-writes')]);
});
