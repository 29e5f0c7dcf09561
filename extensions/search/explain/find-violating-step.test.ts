import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { ANALYZER_DEPENDENCIES } from '../../../harness/app/registry.testkit.ts';
import { mutantProtocol } from '../../../harness/test/e2e/mutant-protocol.testkit.ts';
import { withSwaps } from '../swaps.testkit.ts';
import { findViolatingStep, type LocatedViolation } from './find-violating-step.ts';
import { type TracedStep, traceRun } from './step-tracer.ts';

interface CorpusCase {
  readonly property: string;
  readonly bug: string | null;
  readonly plan: Plan;
}

/** Runs a corpus plan with its seeded bug, if any, and returns the violating step. */
async function violationOf(name: string): Promise<LocatedViolation & { readonly steps: readonly TracedStep[] }> {
  const file = fileURLToPath(new URL(`../../../corpus/${name}.json`, import.meta.url));
  const { property, bug, plan } = JSON.parse(readFileSync(file, 'utf8')) as CorpusCase;
  const protocol = bug === null ? undefined : await mutantProtocol(bug);
  const swaps = protocol === undefined ? {} : { [protocol.name]: protocol };
  const deps = { ...ANALYZER_DEPENDENCIES, protocols: withSwaps(ANALYZER_DEPENDENCIES.protocols, swaps) };
  const run = traceRun(plan, deps);
  const violated = run.properties.find((one) => one.name === property && one.verdict === 'invalid');
  if (violated === undefined) throw new Error(`${name} breaks nothing`);
  const found = findViolatingStep(plan, deps, run, violated, () => undefined);
  const steps: TracedStep[] = [];
  traceRun(plan, deps, {
    onStep(step) {
      if (found.step?.index === step.index) steps.push(step);
      return false;
    },
  });
  return { ...found, steps };
}

describe('the step that violates a property', () => {
  it('is the stale message that a mutant accepts', async () => {
    const { step, steps } = await violationOf('anti-entropy-resurrects');
    expect(step?.role).toBe('violates');
    expect(steps).toHaveLength(1);
    const [{ member, event }] = steps as [TracedStep];
    expect([member, event.type]).toEqual(['n2', 'message']);
    // The version that n2 reverts to.
    expect(JSON.stringify(event)).toContain('18bcfe573b80000!n2!000001');
  });

  it('is the suspicion timer that a mutant acts on after the refutation', async () => {
    const { step, steps } = await violationOf('swim-stale-timers');
    expect(step?.role).toBe('violates');
    expect(steps).toMatchObject([{ member: 'n2', event: { type: 'timer', timer: { t: 'suspicion', n: 'n3', i: 0 } } }]);
  });

  it('is the step in which a protocol throws', async () => {
    const { step, steps } = await violationOf('textbook-rumor');
    expect(step?.role).toBe('violates');
    expect(steps).toMatchObject([{ member: 'n4', event: { type: 'timer', timer: 'round' } }]);
  });
});

describe('if no single step causes the violation, the reported step', () => {
  it('is the last member action in the witness', async () => {
    const { step, steps } = await violationOf('textbook-broadcast');
    expect(step?.role).toBe('last-witnessed');
    expect(steps).toMatchObject([{ member: 'n2', event: { type: 'operation', f: 'broadcast' } }]);
  });

  it('is the last change to data that stays different', async () => {
    const { property, step } = await violationOf('anti-entropy-drops-key');
    expect([property.name, step?.role]).toEqual(['convergence', 'last-change']);
  });

  it('is the mark with which a view went wrong', async () => {
    const { property, step, steps } = await violationOf('textbook-swim');
    expect(property.name).toBe('convergence');
    expect(step?.role).toBe('last-witnessed');
    // The two mark each other dead, and never probe each other again.
    expect(steps).toMatchObject([{ member: 'n2', event: { type: 'timer', timer: { t: 'suspicion', n: 'n1' } } }]);
  });
});
