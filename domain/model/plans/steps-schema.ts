/** The format of the steps in a plan file. */

import * as z from 'zod';
import { PARTITION_SHAPES } from '../../../nemesis/partition.ts';
import { CONDITIONS, STEP_LIMITS, TIMEOUT_ACTIONS } from './steps.ts';
import { PHASE_NAMES } from './upgrade-phases.ts';

type Parts = Readonly<Record<'name' | 'names' | 'timeMs' | 'howMany', z.ZodType>>;

export function stepsSchema({ name, names, timeMs, howMany }: Parts): z.ZodType {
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
  const kind = (type: string, required: z.ZodRawShape, optional: z.ZodRawShape = {}) =>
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
  const steps: z.ZodType = z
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
