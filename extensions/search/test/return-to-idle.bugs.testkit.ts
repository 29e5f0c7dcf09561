/** The leaks and the deadlock that are seeded in go-leaks. */
import { expect } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { SeededBug } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { barePlan, loadedPlan, quietPlan, run } from './go-leaks.testkit.ts';

const controls = new Map<() => Plan, readonly PropertyResult[]>();

function leak(flaw: string, handler: string, form: string, cause: string, plan = quietPlan): SeededBug {
  return {
    flaw,
    violates: ['return-to-idle'],
    run(isFlawed) {
      if (!isFlawed) return controls.getOrInsertComputed(plan, () => run('nothing', plan()).properties);
      const { properties, result } = run(handler, plan());
      expect(result).toMatchObject({ forms: [{ form }], details: { causes: [cause] } });
      expect(result.witness?.summary).toContain(cause);
      return properties;
    },
  };
}

const planWithoutBaseline = (): Plan => ({ ...barePlan(), idle: { timeoutMs: 60_000 } });

export const BUGS: readonly SeededBug[] = [
  leak('endless gossip', 'regossip', 'traffic', 'leaks'),
  leak('endless gossip without a quiet lead', 'regossip', 'traffic', 'leaks', loadedPlan),
  leak('leaked goroutines', 'goroutines', 'goroutines', 'main.leakGoroutine'),
  leak('leaked sockets', 'sockets', 'descriptors', 'UDP sockets'),
  leak('leaked files', 'files', 'descriptors', 'files'),
  leak('leaked memory', 'heap', 'heap', 'main.leakHeap'),
  leak('a deadlock without an idle level', 'deadlock', 'deadlock', 'main.lockBoth', planWithoutBaseline),
];
