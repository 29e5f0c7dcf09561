import { expect, it } from 'vitest';
import { type HistoryLine, MEMBER_DOWN } from '../../../domain/model/history.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { UntestedProperties } from './untested.ts';

const write = { atMs: 0, member: 'n1', workload: 'register', channel: 'c', f: 'write', value: null };

/** Returns the verdict of an unknown result, after the plan's two writes have failed with these errors. */
function verdictOf(result: Partial<PropertyResult>, errors: readonly string[] = []): string {
  const untested = new UntestedProperties({ operations: [0, 1].map((id) => ({ id, ...write })) });
  for (const [op, error] of errors.entries()) untested.line({ type: 'fail', op, error } as HistoryLine);
  return untested.discount({ name: 'assertions', verdict: 'unknown', reason: '', judged: 0, violations: 0, ...result })
    .verdict;
}

it('discounts missing reads only if no write reached a member', () => {
  const name = 'phantom-values';
  expect(verdictOf({ name }, [MEMBER_DOWN, MEMBER_DOWN])).toBe('not-applicable');
  expect(verdictOf({ name }, [MEMBER_DOWN, 'the adapter has no operation write'])).toBe('unknown');
  expect(verdictOf({ name: 'convergence' }, [MEMBER_DOWN, MEMBER_DOWN])).toBe('unknown');
});

it('discounts detection only if it has a bound and no crash was checked', () => {
  const bounded = { name: 'detection' as const, details: { boundMs: 1000 } };
  expect(verdictOf(bounded)).toBe('not-applicable');
  expect(verdictOf({ ...bounded, judged: 1 })).toBe('unknown');
  expect(verdictOf({ name: 'detection' })).toBe('unknown');
});
