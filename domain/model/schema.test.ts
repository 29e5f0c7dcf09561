import { expect, test } from 'vitest';
import { FAULT_KINDS } from '../../nemesis/registry.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { planJsonSchema } from './plans/plan-schema.ts';
import { verdictJsonSchema, verdictSchema } from './results/verdict-schema.ts';
import type { RunVerdict } from './verdict.ts';

test('the JSON schemas have a title and name every kind of fault', () => {
  const plan = JSON.stringify(planJsonSchema());
  for (const { type } of FAULT_KINDS) expect(plan).toContain(`"const":"${type}"`);
  expect(plan).toContain('"hearsay-plan"');
  expect(JSON.stringify(verdictJsonSchema())).toContain('"hearsay-verdict"');
});

const VERDICT: RunVerdict = {
  format: 'hearsay-verdict',
  version: 1,
  hearsay: '1.2.3',
  verdict: 'invalid',
  exitCode: EXIT.invalid,
  seed: '42',
  cluster: 'sim',
  runDir: null,
  historyHash: 'ab',
  properties: [
    {
      name: 'convergence',
      channel: 'swim',
      verdict: 'invalid',
      reason: 'n1 differs',
      judged: 7,
      violations: 1,
      witness: { summary: 'n1 believes n2 dead', lines: [{ type: 'view' }] },
    },
  ],
  slos: [{ metric: 'convergence_ms.p99', threshold: '< 2000', measured: null, status: 'missed' }],
  metrics: {
    faults: 2,
    convergence_ms: { unit: 'ms', count: 1, mean: 1, min: 1, p50: 1, p90: 1, p95: 1, p99: 1, p999: 1, max: 1 },
  },
};

test('the schema accepts a verdict, and rejects unknown keys and unknown verdict values', () => {
  const schema = verdictSchema;
  expect(schema.safeParse(VERDICT).success).toBe(true);
  expect(schema.safeParse({ ...VERDICT, extra: 1 }).success).toBe(false);
  expect(schema.safeParse({ ...VERDICT, verdict: 'not-applicable' }).success).toBe(false);
});
