import { expect, test } from 'vitest';
import type { PropertyName } from '../../domain/model/properties/catalogue.ts';
import type { MembershipAnomalies, PropertyResult, UndetectedCrash } from '../../domain/model/verdict.ts';
import { runDisplay, whyDetectionUnchecked } from './guarantees.ts';
import { memberAnomalyTexts, undetectedCrashText } from './members.ts';

const CRASH = { channel: 'redis', member: 'n1', forMs: 30_000, observers: 5, missed: 5, suspecting: 5 };
const SEEN: MembershipAnomalies = {
  wronglyDead: { channel: 'rabbitmq', subject: 'n1', observer: 'n2', forMs: 12_000 },
  stopped: 3,
  of: 3,
};
const valid = (name: PropertyName, channel?: string): PropertyResult => ({
  name,
  channel,
  verdict: 'valid',
  reason: '',
  judged: 3,
  violations: 0,
});

const UNDECLARED: readonly (readonly [change: Partial<UndetectedCrash>, metrics: RegExp])[] = [
  [{}, /n1.*30 s.*\b5\b/],
  [{ suspecting: 2 }, /n1.*30 s.*2 of 5/],
  [{ suspecting: 0 }, /n1.*30 s\D*$/],
  [{ missed: 1, suspecting: 1 }, /n1.*30 s.*1 of 5/],
  [{ others: 1 }, /n1.*30 s.*\b5\b.*\b1\b/],
  [{ missed: 2, suspecting: 0 }, /n1.*30 s.*2 of 5/],
  [{ observers: 1, missed: 1, suspecting: 1 }, /n1.*30 s\D*$/],
];

const describeCrash = (change: Partial<UndetectedCrash>) =>
  undetectedCrashText({ properties: [], members: { undeclared: { ...CRASH, ...change } } });

test.each(UNDECLARED)('describes an undetected crash, %j', (change, metrics) => {
  expect(describeCrash(change)).toMatch(metrics);
});

test('the wording of undeclared deaths', () => {
  expect(UNDECLARED.map(([change]) => describeCrash(change))).toMatchInlineSnapshot(`
    [
      "n1 was down for 30 s: all 5 others suspected it, none marked it dead in that time",
      "n1 was down for 30 s: 2 of 5 others suspected it, none marked it dead in that time",
      "n1 was down for 30 s, and no other member detected it in that time",
      "n1 was down for 30 s: 1 of 5 others only suspected it",
      "n1 was down for 30 s: all 5 others suspected it, none marked it dead in that time; some or all members missed 1 other crash too",
      "n1 was down for 30 s: 2 of 5 others did not mark it dead in that time",
      "n1 was down for 30 s: the only other member suspected it, none marked it dead in that time",
    ]
  `);
});

test("adds the system's documented reason why no member could declare the crash", () => {
  const beyondClaims = '2 of 3 masters are away at the same time, and a majority must agree';
  const detection = { ...valid('detection', 'redis'), verdict: 'not-applicable', violations: 5, beyondClaims } as const;
  const result = { properties: [detection], metrics: { unnoticed_death_ms: 30_000 }, members: { undeclared: CRASH } };
  expect(undetectedCrashText(result)).toContain(beyondClaims);
  expect(undetectedCrashText(result)).toMatchInlineSnapshot(
    `"n1 was down for 30 s: all 5 others suspected it, none marked it dead in that time (2 of 3 masters are away at the same time, and a majority must agree)"`,
  );
  // Detection was examined and its result reported, so it does not count as unchecked.
  expect(whyDetectionUnchecked(result)).toBeUndefined();
});

test('reports false positives and unplanned exits that no guarantee covers', () => {
  const texts = memberAnomalyTexts({ properties: [], unpromised: ['rabbitmq'], members: SEEN });
  expect(texts).toEqual([expect.stringContaining('3 of 3'), expect.stringContaining('12 s')]);
  expect(texts).toMatchInlineSnapshot(`
    [
      "3 of 3 members exited unexpectedly",
      "for 12 s, n2 marked n1 dead, although n1 was running and reachable",
    ]
  `);
  const [stopped, falsePositive] = texts;
  expect(memberAnomalyTexts({ properties: [], members: SEEN })).toEqual([stopped]);
  expect(memberAnomalyTexts({ properties: [valid('survival', 'rabbitmq')], members: SEEN })).toEqual([]);
  // hearsay's default claims are not guarantees, and a property that was not checked does not count as holding.
  const byDefault = { properties: [valid('survival', 'rabbitmq')], unpromised: ['rabbitmq'] };
  expect(memberAnomalyTexts({ ...byDefault, members: SEEN })).toEqual([stopped, falsePositive]);
  const unchecked = { ...valid('survival', 'rabbitmq'), verdict: 'not-applicable' } as const;
  expect(memberAnomalyTexts({ properties: [unchecked], members: SEEN })).toEqual([stopped]);
});

test('does not report guarantees for a system that makes none', () => {
  const properties = [valid('convergence', 'rabbitmq'), valid('no-crash'), valid('fault-effect')];
  const verdict = { verdict: 'valid', exitCode: 0, properties, unpromised: ['rabbitmq'] } as const;
  expect(runDisplay(verdict).tone).toBe('doubt');
});
