import { expect, test } from 'vitest';
import type { PropertyResult, RunVerdict } from '../../domain/model/verdict.ts';
import { migrateVerdict } from '../../harness/migrations/verdict.ts';
import { outOfModelOf } from './out-of-scope.ts';

const property = (reason: string, beyondClaims?: string, violations = 0): PropertyResult => ({
  name: 'convergence',
  verdict: 'not-applicable',
  reason,
  judged: 5,
  violations,
  ...(beyondClaims === undefined ? {} : { beyondClaims }),
});
const BYZANTINE_REASON = 'outside the Byzantine fault model (2 Byzantine members on swim)';

test('separates the out-of-model reason from the finding, without repeating either', () => {
  const exemptions = [{ cause: 'byzantine', why: BYZANTINE_REASON, fromMs: 0 }] as const;
  expect(outOfModelOf({ ...property(`${BYZANTINE_REASON}: views differed`, BYZANTINE_REASON), exemptions })).toEqual({
    why: BYZANTINE_REASON,
    found: 'views differed',
  });
  const why = outOfModelOf(property('', 'too long a cut'))?.why;
  expect(why).toContain('too long a cut');
  expect(why).toMatchInlineSnapshot(`"outside the fault model (too long a cut)"`);
  const long = { why, found: 'views differed' };
  expect(outOfModelOf(property(`${why}: views differed`, 'too long a cut'))).toEqual(long);
  expect(outOfModelOf(property('no crash planned', 'too long a cut'))).toEqual({
    ...long,
    found: 'no crash planned',
  });
  expect(outOfModelOf(property('views differed'))).toBeUndefined();
});

test('understands the reasons that earlier releases stored', () => {
  const migrated = (stored: PropertyResult) =>
    migrateVerdict({ properties: [stored], slos: [] } as Partial<RunVerdict> as RunVerdict)
      .properties[0] as PropertyResult;
  const byzantine = 'beyond the claimed tolerance (2 Byzantine members on swim)';
  expect(outOfModelOf(migrated(property(`${byzantine}: views differed`, byzantine)))).toEqual({
    why: BYZANTINE_REASON,
    found: 'views differed',
  });
  expect(outOfModelOf(migrated(property('beyond the claims (drift): views differed', 'drift')))).toEqual({
    why: 'outside the fault model (drift)',
    found: 'views differed',
  });
});
