import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { findOrderViolation, findOtherForms, formOfViolation } from './key-linearizability.ts';
import type { KeyOperation } from './key-operation.ts';

/** A compare-and-set that replaces `from` with `value`. */
type Cas = Omit<KeyOperation, 'f'> & { readonly f: 'cas'; readonly from: KeyOperation['value'] };
type Step = KeyOperation | Cas;

/** Converts a step to the checker's operations: a compare-and-set becomes a read plus a write. */
function toOperations(step: Step): readonly KeyOperation[] {
  if (step.f !== 'cas') return [step];
  const read = { ...step, f: 'read', value: step.from, isCas: true } as const;
  return [...(step.end === Infinity ? [] : [read]), { ...step, f: 'write' }];
}

/** Brute-force linearizability oracle. `optional` are deletes that may take effect at any time in their interval, or never. */
function isLinearizable(operations: readonly Step[], optional: readonly Step[] = []): boolean {
  const all = [...operations, ...optional];
  const isNeeded = (index: number): boolean => index < operations.length && all[index]?.end !== Infinity;
  const seen = new Set<string>();
  const canComplete = (done: number, value: unknown, now: number): boolean => {
    const open = all.map((_, index) => index).filter((index) => ((done >> index) & 1) === 0);
    if (!open.some(isNeeded)) return true;
    const name = `${done} ${value} ${now}`;
    if (seen.has(name)) return false;
    seen.add(name);
    return open.some((index) => {
      const operation = all[index] as Step;
      const at = Math.max(now, operation.start);
      const needed = operation.f === 'read' ? operation.value : operation.f === 'cas' ? operation.from : value;
      if (at > operation.end || needed !== value) return false;
      return canComplete(done | (1 << index), operation.f === 'read' ? value : operation.value, at);
    });
  };
  return canComplete(0, null, -Infinity);
}

/** Parses `w1[1,2] r1[3,4] r-[5,6] d[7,?]`: a write of 1, a read of 1, a read of an empty key, and an indeterminate delete. */
function historyOf(text: string): KeyOperation[] {
  return [...text.matchAll(/([wrd])(\S*)\[(\d+),(\d+|\?)\]/g)].map(([, f, value = '', start, end]) => ({
    f: f === 'w' ? 'write' : f === 'r' ? 'read' : 'delete',
    value: value === '' || value === '-' ? null : value,
    start: Number(start),
    end: end === '?' ? Infinity : Number(end),
  }));
}

describe('linearizability of a single key', () => {
  it.each([
    ['w1[1,2] w2[3,4] r1[5,6]', 'reappeared'],
    ['w1[1,2] w2[3,9] r2[4,5] r1[6,7]', 'alternation'],
    ['w1[1,2] w2[3,9] r1[4,5] r2[6,7]', undefined],
    ['w1[1,5] w2[1,5] r1[6,7] r2[6,7]', 'alternation'],
    ['w1[1,2] w2[3,?] r1[4,5] r2[9,10]', undefined],
    ['w1[1,2] w2[3,?] r2[4,5] r1[6,7]', 'alternation'],
    ['w1[1,2] d[3,4] r1[5,6]', 'reappeared'],
    ['w1[1,2] d[3,9] w2[4,5] r-[6,7]', undefined],
    ['d[0,9] w1[1,2] r-[3,4] w2[5,6] r-[7,8]', 'empty-again'],
    ['w1[1,2] r-[2,3]', undefined],
    ['w1[1,2] r-[3,4]', 'empty'],
    ['w1[1,2] r2[3,4]', 'unwritten'],
    ['r1[1,2] w1[3,4]', 'early'],
    ['', undefined],
  ])('%s: %s', (text, kind) => {
    const operations = historyOf(text);
    expect(findOrderViolation(operations)?.kind).toBe(kind);
    expect(isLinearizable(operations)).toBe(kind === undefined);
  });

  it('throws if a value was written twice, because the algorithm needs unique values', () => {
    expect(() => findOrderViolation(historyOf('w1[1,2] w1[3,4]'))).toThrowErrorMatchingInlineSnapshot(
      `[Error: 1 was written twice]`,
    );
  });

  it('finds two compare-and-sets that replaced the same value', () => {
    const [write, first, second] = historyOf('w1[1,2] w2[3,9] w3[3,9]');
    const steps = [write, { ...first, f: 'cas', from: '1' }, { ...second, f: 'cas', from: '1' }] as Step[];
    expect(findOrderViolation(steps.flatMap(toOperations))?.kind).toBe('double-cas');
    expect(isLinearizable(steps)).toBe(false);
  });

  /** Random histories of two to seven operations, mostly short, so that only a few overlap. */
  const histories = fc
    .array(
      fc.record({
        kind: fc.constantFrom('write', 'write', 'read', 'read', 'read', 'read', 'delete'),
        from: fc.nat(9),
        lasts: fc.constantFrom(0, 1, 1, 2, 4, 20),
        seen: fc.nat(3),
      }),
      { minLength: 2, maxLength: 7 },
    )
    .map((steps) => {
      const operations: KeyOperation[] = [];
      for (const [index, { kind, from, lasts, seen }] of steps.entries()) {
        const written = steps.flatMap((step, at) => (step.kind === 'write' ? [at] : []));
        const value = kind === 'write' ? index : kind === 'read' ? (written[seen] ?? null) : null;
        if (kind === 'read' && lasts === 20) continue;
        operations.push({
          f: kind as KeyOperation['f'],
          value,
          start: from,
          end: lasts === 20 ? Infinity : from + lasts,
        });
      }
      return operations.sort((a, b) => a.start - b.start);
    });

  it('agrees with brute force, and returns a minimal witness', () => {
    let violations = 0;
    fc.assert(
      fc.property(histories, (operations) => {
        const found = findOrderViolation(operations);
        expect(found === undefined).toBe(isLinearizable(operations));
        if (found === undefined) return;
        violations++;
        const deletions = operations.filter(({ f }) => f === 'delete').map((operation) => ({ ...operation }));
        const isWitness = (set: readonly KeyOperation[]): boolean => {
          const written = new Set(set.filter(({ f }) => f === 'write').map(({ value }) => value));
          const isSelfContained = set.every(
            ({ f, value }) =>
              f !== 'read' ||
              value === null ||
              written.has(value) ||
              !operations.some((operation) => operation.f === 'write' && operation.value === value),
          );
          const others = deletions.filter(
            (operation) => !set.some((shown) => shown.f === 'delete' && shown.start === operation.start),
          );
          return isSelfContained && !isLinearizable(set, others);
        };
        expect(isWitness(found.witness)).toBe(true);
        if (found.kind === 'empty-again') return;
        for (let chosen = 0; chosen < 1 << operations.length; chosen++) {
          const set = operations.filter((_, index) => ((chosen >> index) & 1) === 1);
          if (set.length < found.witness.length) expect(isWitness(set)).toBe(false);
        }
      }),
      { seed: 1, numRuns: 700 },
    );
    expect(violations).toBeGreaterThan(100);
  });

  it('never flags a linearizable history with compare-and-sets', () => {
    let violations = 0;
    fc.assert(
      fc.property(histories, fc.array(fc.nat(3), { minLength: 7, maxLength: 7 }), (operations, chosen) => {
        const written = operations.filter(({ f }) => f === 'write').map(({ value }) => value);
        const steps = operations.map((operation, index): Step => {
          const from = written[chosen[index] ?? 0];
          return operation.f === 'write' && from !== undefined && from !== operation.value
            ? { ...operation, f: 'cas', from }
            : operation;
        });
        if (findOrderViolation(steps.flatMap(toOperations)) === undefined) return;
        violations++;
        expect(isLinearizable(steps)).toBe(false);
      }),
      { seed: 1, numRuns: 700 },
    );
    expect(violations).toBeGreaterThan(100);
  });
});

it.each([
  ['w1[1,2] r9[3,4] r1[5,6]', [], ['unwritten']],
  ['w1[1,2] r9[3,4] r-[5,6]', [], ['unwritten', 'stale-read']],
  ['w1[1,2] r-[5,6]', ['a', 'b'], ['stale-read', 'non-atomic-cas']],
])('%s, with concurrent compare-and-sets to %j, has the forms %j', (text, swaps, forms) => {
  const history = historyOf(text);
  const from = history[0]?.value ?? null;
  history.push(...swaps.flatMap((value) => toOperations({ f: 'cas', from, value, start: 7, end: 8 })));
  const first = findOrderViolation(history);
  expect(first && [first, ...findOtherForms(history, first)].map(formOfViolation)).toEqual(forms);
});
