import { expect, test } from 'vitest';
import type { Plan } from '../../domain/model/plan.ts';
import { uncheckedName } from '../../domain/model/properties/catalogue.ts';
import { protocols } from '../../impl/registry.ts';
import { workloads } from '../../workloads/registry.ts';
import { emptyCoverage } from './coverage.ts';
import { checkSpace } from './generate/generate-trial.ts';
import { addTally, addTrial, emptyTally } from './tally.ts';

test('adds the metrics of a large search without overflowing the stack', () => {
  const [sum, more] = [emptyTally(), emptyTally()];
  for (let trial = 0; trial < 200_000; trial++) more.figures.push([trial, 1]);
  addTally(sum, more);
  expect(sum.figures.length).toBe(200_000);
});

test('keeps the reasons only of trials that count as unknown', () => {
  const tally = emptyTally();
  for (const [trial, verdicts] of (
    [
      ['unknown', 'invalid'],
      ['unknown', 'valid'],
    ] as const
  ).entries()) {
    const properties = verdicts.map((verdict) => ({
      name: uncheckedName(verdict),
      verdict,
      reason: 'why',
      judged: 0,
      violations: 0,
    }));
    addTrial(tally, trial, { seed: 'a', faults: [] } as unknown as Plan, {
      properties,
      metrics: {},
      coverage: emptyCoverage(),
    });
  }
  expect([tally.unknown, tally.unclear]).toEqual([1, [{ trial: 1, text: 'unknown: why' }]]);
});

test('discards an unknown trial only if its plan left fewer than two members', () => {
  const tally = emptyTally();
  const space = { protocols: ['swim'], nodes: [3, 3], timeMs: [5000, 5000], settings: 'quick' } as const;
  const plan = checkSpace(space, { protocols: [...protocols.values()], workloads: [...workloads.values()] });
  const properties = [{ name: 'convergence', verdict: 'unknown', reason: '', judged: 0, violations: 0 }] as const;
  for (const targets of [['n1', 'n2'], ['n1']]) {
    const faults = [{ id: 'kill-1', type: 'kill', atMs: 1000, untilMs: 5000, targets, restart: 'never' }] as const;
    addTrial(tally, 0, { ...plan, faults }, { properties, metrics: {}, coverage: emptyCoverage() });
    expect(tally).toMatchObject({ undecidable: 1, unknown: 2 - targets.length });
  }
});
