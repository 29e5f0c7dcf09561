import { expect, test } from 'vitest';
import type { PropertyResult, RunVerdict } from '../../../domain/model/verdict.ts';
import { type SeriesArm, seriesRules } from './repeat-series.ts';

const witness = { summary: 'n1 delivered it twice', lines: [] };
const forms = [{ form: 'duplicate', count: 1, witness }];
const properties: PropertyResult[] = [
  { name: 'delivery', verdict: 'invalid', reason: '', judged: 1, violations: 1, forms, witness },
  { name: 'convergence', verdict: 'unknown', reason: 'a stall', judged: 1, violations: 0 },
];
const verdict = { verdict: 'invalid', properties, slos: [], isOverloaded: true } as Partial<RunVerdict> as RunVerdict;
const duplicates = [{ property: 'delivery', form: 'duplicate', reason: '' }];

test.each([
  ['that a gate is still repeating', [], [], true],
  ['that the old build has too', [], ['delivery (duplicate)'], false],
  ['that the file expects', duplicates, [], false],
])('an overloaded run with a violation %s is kept: %j %j %s', (_, ofFile, known, isKept) => {
  const arm = { series: { expect: duplicates }, expect: ofFile } as unknown as SeriesArm;
  expect(seriesRules([arm], new Set(known)).isConclusive({ verdict, events: '' })).toBe(isKept);
});
