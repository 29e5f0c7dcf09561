import { expect, test } from 'vitest';
import type { Summary } from '../../../domain/slo/summary.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import type { ComparedRuns } from './comparison-result.ts';
import { storeDecision, storedDecision } from './stored-decision.ts';

const events = { runs: [], leaders: [], outliers: [] };
const comparison = { rows: [], skipped: [], primary: [], events } as unknown as ComparedRuns;
const sideWith = (slo: object) => ({ runs: [], definitions: 5, slos: [slo] }) as unknown as Summary;

test('a decision of 0.10.0 holds for its migrated summaries, and for no others', () => {
  const dir = enterProject({});
  const old = sideWith({ status: 'met', met: true });
  storeDecision(dir, comparison, old, old);
  const readWith = (status: string) => storedDecision(dir, sideWith({ status: 'met' }), sideWith({ status }));
  expect([readWith('met'), readWith('missed')]).toEqual([comparison, undefined]);
});
