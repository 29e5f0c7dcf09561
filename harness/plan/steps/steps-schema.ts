/** Validates the steps of a plan file. */

import type * as Zod from 'zod';
import { PARTITION_SHAPES } from '../../../nemesis/partition.ts';
import type { FaultProblem } from '../../model/nemesis.ts';
import type { Plan } from '../../model/plan.ts';
import { CONDITIONS, STEP_LIMITS, singleSteps, stepKey, TIMEOUT_ACTIONS } from '../../model/plans/steps.ts';
import { PHASE_NAMES } from '../../model/plans/upgrade-phases.ts';

type Parts = Readonly<Record<'name' | 'names' | 'timeMs' | 'howMany', Zod.ZodType>>;

export function stepsSchema(z: typeof Zod, { name, names, timeMs, howMany }: Parts): Zod.ZodType {
  const text = z
    .string()
    .max(STEP_LIMITS.text)
    .regex(/^\P{Cc}+$/u);
  const part = z.strictObject({ names, victimsOf: names, role: name, howMany }).partial();
  const selector = part.extend({ except: part.optional() });
  const select = z.union([
    z.strictObject({ shape: z.enum(PARTITION_SHAPES) }),
    z.strictObject({ members: selector, peers: selector.optional(), direction: z.enum(['in', 'out']).optional() }),
  ]);
  const label = { step: text, repetition: z.array(z.int().min(1)).max(STEP_LIMITS.depth).optional(), text };
  const kind = (type: string, required: Zod.ZodRawShape, optional: Zod.ZodRawShape = {}) =>
    z.strictObject({ type: z.literal(type), ...label, ...required, ...z.object(optional).partial().shape });
  const positions = z.array(text);
  const wait = {
    value: text,
    of: selector,
    about: positions,
    as: name,
    withinMs: timeMs,
    onTimeout: z.enum(TIMEOUT_ACTIONS),
  };
  const steps: Zod.ZodType = z
    .array(
      z.discriminatedUnion('type', [
        kind(
          'inject',
          { atMs: timeMs, faults: z.array(name) },
          {
            select,
            as: name,
            forMs: timeMs,
            choice: text,
            phase: z.enum(PHASE_NAMES),
            isPerMember: z.boolean(),
            ends: positions,
          },
        ),
        kind('heal', {}, { name, members: names, ends: positions }),
        kind('sleep', { forMs: timeMs }),
        kind('wait', { until: z.enum(CONDITIONS) }, wait),
        kind('check', {}),
        kind('checkpoint', {}),
        z.strictObject({ type: z.literal('together'), branches: z.array(z.lazy(() => steps)).min(1) }),
      ]),
    )
    .max(2 * STEP_LIMITS.steps);
  return steps;
}

/** The schema is recursive, so this comes before it. */
export function isTooDeep(steps: unknown, depth = 1): boolean {
  if (!Array.isArray(steps)) return false;
  const branches = steps.flatMap((step) => step?.branches ?? []);
  return depth > STEP_LIMITS.depth || branches.some((branch) => isTooDeep(branch, depth + 1));
}

export function stepsProblem({ steps, faults, closing }: Plan): FaultProblem | undefined {
  if (steps === undefined) return undefined;
  const problem = (what: string, given: string | undefined, hint: string) => ({ at: 'steps', what, given, hint });
  if (closing.core !== undefined) return problem('cannot be combined with closing.core', undefined, 'remove it');
  const [unused, keys] = [new Set(faults.map(({ id }) => id)), new Set<string>()];
  for (const step of singleSteps(steps)) {
    const key = stepKey(step.type, step);
    if (keys.has(key)) return problem('have a position twice', step.step, 'give each step its own');
    keys.add(key);
    const unknown = step.type === 'inject' ? step.faults.find((id) => !unused.delete(id)) : undefined;
    if (unknown !== undefined) return problem('inject an unknown fault, or one twice', unknown, 'use each id once');
  }
  const [first] = unused;
  return first === undefined ? undefined : problem('never inject a fault', first, 'add it to a step, or remove it');
}
