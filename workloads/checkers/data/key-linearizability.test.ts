import * as fc from 'fast-check';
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

/**
 * Brute-force linearizability oracle. `optional` are deletes that may take effect at any time in their interval, or
 * never.
 */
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

/**
 * Parses `w1[1,2] r1[3,4] r-[5,6] d[7,?]`: a write of 1, a read of 1, a read of an empty key, and an indeterminate
 * delete.
 */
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

  it('agrees with brute force, and returns a minimal witness', async () => {
    let violations = 0;
    await fc.assert(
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

  it('never flags a linearizable history with compare-and-sets', async () => {
    let violations = 0;
    await fc.assert(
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

describe('empty reads and deletes', () => {
  const TWO_ROUNDS = 'w1[1,2] r-[3,4] w2[5,6] r-[7,8]';
  const THREE_ROUNDS = `${TWO_ROUNDS} w3[9,10] r-[11,12]`;

  it.each([
    ['w1[1,2] r-[3,4] d[4,5]', undefined],
    ['w1[1,2] r-[3,4] d[5,6]', 'empty'],
    ['d[0,1] w1[1,2] r-[3,4]', undefined],
    ['d[0,1] w1[2,3] r-[4,5]', 'empty'],
    ['d[0,9] w1[1,2] r-[3,4] r1[4,6]', undefined],
    ['d[0,9] w1[1,2] r-[3,4] r1[5,6]', 'empty'],
    ['d[0,9] w1[1,2] r-[3,4] r-[5,6]', undefined],
    ['d[0,9] w1[1,2] r-[3,5] w2[5,6] r-[7,8]', undefined],
    [`d[0,9] d[8,9] ${TWO_ROUNDS}`, undefined],
    [`d[0,9] d[9,10] ${TWO_ROUNDS}`, 'empty-again'],
    [`d[0,1] d[0,9] ${TWO_ROUNDS}`, undefined],
    [`d[0,0] d[0,9] ${TWO_ROUNDS}`, 'empty-again'],
    [`d[7,9] d[0,4] ${TWO_ROUNDS}`, undefined],
    [`d[0,4] d[1,9] ${TWO_ROUNDS}`, undefined],
    [`d[0,9] d[1,4] ${TWO_ROUNDS}`, undefined],
    [`d[0,20] d[1,4] d[2,8] ${THREE_ROUNDS}`, undefined],
    [`d[0,8] d[1,4] d[2,20] ${THREE_ROUNDS}`, undefined],
    [`d[0,3] d[0,5] d[0,20] ${THREE_ROUNDS}`, undefined],
    [`d[0,3] d[0,4] d[0,20] ${THREE_ROUNDS}`, 'empty-again'],
    ['d[0,3] w1[1,2] r-[3,9] w2[4,5] r-[6,9] d[6,20] w3[10,11] r-[12,13]', 'empty-again'],
    ['d[0,30] w0[0,0] r-[1,20] w1[2,3] r-[4,5] w2[6,7] r-[8,9]', 'empty-again'],
    // No delete can take effect between the write of 2 and its read.
    ['w1[0,1] r-[2,6] w2[3,4] d[5,20] r2[7,8]', 'empty-again'],
    ['w1[0,1] r-[2,6] w2[3,4] d[4,20] r2[7,8]', undefined],
    ['w1[0,1] r-[2,7] w2[3,4] d[5,20] r2[7,8]', undefined],
    ['w1[0,1] r-[2,6] w2[3,4] d[5,20] r2[6,8]', undefined],
  ])('%s: %s', (text, kind) => {
    const operations = historyOf(text);
    expect(findOrderViolation(operations)?.kind).toBe(kind);
    expect(isLinearizable(operations)).toBe(kind === undefined);
  });
});

/** Like `historyOf`, with `c1>2[3,4]` for a compare-and-set that replaces 1 with 2. */
function withCas(text: string): KeyOperation[] {
  return text.split(' ').flatMap((token) => {
    const [, from, rest] = /^c(\w+)>(.*)$/.exec(token) ?? [];
    if (from === undefined) return historyOf(token);
    return historyOf(`w${rest}`).flatMap((write) => toOperations({ ...write, f: 'cas', from, replaces: from }));
  });
}

const textOf = ({ f, value, start, end }: KeyOperation): string =>
  `${f[0]}${f === 'delete' ? '' : (value ?? '-')}[${start},${end === Infinity ? '?' : end}]`;

it.each([
  ['w1[1,2] w3[5,6] w2[3,4] r1[7,8]', 'reappeared', 'w1[1,2] w2[3,4] r1[7,8]'],
  ['w1[1,2] w2[3,4] r1[9,10] r1[5,6]', 'reappeared', 'w1[1,2] w2[3,4] r1[5,6]'],
  ['w1[1,9] r1[2,3] r1[3,3] w2[4,5] r1[6,7] r1[6,8]', 'reappeared', 'w1[1,9] r1[2,3] w2[4,5] r1[6,7]'],
  ['w1[1,6] w2[1,5] r1[7,8] r2[7,9]', 'alternation', 'w2[1,5] w1[1,6] r1[7,8] r2[7,9]'],
  ['w1[1,5] w2[1,6] r1[7,9] r2[7,8]', 'alternation', 'w1[1,5] w2[1,6] r2[7,8] r1[7,9]'],
  ['w1[0,20] w2[1,20] r1[2,3] r2[4,5] r1[6,7]', 'alternation', 'w1[0,20] w2[1,20] r1[2,3] r2[4,5] r1[6,7]'],
  ['w1[1,20] r1[2,3] r-[4,5]', 'empty', 'w1[1,20] r1[2,3] r-[4,5]'],
  ['d[0,20] w1[1,20] r1[2,3] r-[4,5] r1[6,7]', 'empty', 'w1[1,20] r1[2,3] r-[4,5] r1[6,7]'],
  [
    'd[0,4] d[0,20] w1[1,2] r-[3,4] w2[5,6] r2[6,6] r-[7,8] w3[9,10] r-[11,12] w4[13,14] r4[15,16]',
    'empty-again',
    'w2[5,6] r-[7,8] w3[9,10] r-[11,12]',
  ],
  ['w1[1,2] c1>2[3,9] c1>3[4,9]', 'double-cas', 'w1[1,2] r1[3,9] r1[4,9]'],
  ['w1[1,2] w2[3,4] c1>3[5,?] r3[7,8]', 'non-atomic-cas', 'w1[1,2] w2[3,4] w3[5,?] r3[7,8]'],
])('%s is %s, with the witness %s', (text, kind, witness) => {
  const found = findOrderViolation(withCas(text));
  expect([found?.kind, found?.witness.map(textOf).join(' ')]).toEqual([kind, witness]);
});

it('accepts a read that ends as its write begins', () => {
  expect(findOrderViolation(historyOf('r1[1,3] w1[3,4]'))).toBeUndefined();
});

it.each([
  ['r1[1,2] w1[3,20] r-[5,6]', ['unwritten']],
  ['r9[0,0] r1[1,3] w1[3,20] r-[5,6]', ['unwritten', 'stale-read']],
  ['w1[1,2] c1>2[3,4] c1>3[3,4] r1[7,8]', ['non-atomic-cas', 'stale-read']],
  ['w1[1,2] r-[3,4] r1[5,6] r1[7,8]', ['stale-read']],
  ['w1[1,2] r-[3,4] c1>2[5,6] r2[7,8] r2[9,10]', ['stale-read']],
  ['w1[1,2] w2[3,4] c1>3[5,6]', ['stale-read', 'non-atomic-cas']],
])('%s has the forms %j', (text, forms) => {
  const history = withCas(text);
  const first = findOrderViolation(history);
  expect(first && [first, ...findOtherForms(history, first)].map(formOfViolation)).toEqual(forms);
});
