/**
 * Schemas of scenario and system files. Each error text is the hint shown to the user. zod is passed in because it is
 * slow to load.
 */
import type * as Zod from 'zod';
import { PLAN_LIMITS } from '../../../nemesis/contract/plan-limits.ts';
import { LEADER, ORDINARY } from './definitions.ts';
import { measureNames } from './measures.ts';

const MAX_TEXT = 1000;
const MAX_ENTRIES = 20;
const MAX_SECONDS = PLAN_LIMITS.timeMs / 1000;

function textSchema(z: typeof Zod, what: string) {
  const error = `expected ${what} as a string of 1 to ${MAX_TEXT} characters`;
  return z.string({ error }).max(MAX_TEXT, { error }).regex(/\S/, { error });
}

/** Faults are validated separately, with the plan schema. */
export function scenarioSchema(z: typeof Zod) {
  const members = { error: `expected an integer from 2 to ${PLAN_LIMITS.members}` };
  const seconds = { error: `expected a number from 1 to ${MAX_SECONDS}` };
  const shows = { error: `expected a list with one or more of ${measureNames().join(', ')}` };
  const duration = z.number(seconds).min(1, seconds).max(MAX_SECONDS, seconds);
  const flag = z.boolean({ error: 'expected true or false' }).optional();
  return z.object(
    {
      question: textSchema(z, 'the question'),
      from: textSchema(z, 'the source').optional(),
      note: textSchema(z, 'the note').optional(),
      members: z.int(members).min(2, members).max(PLAN_LIMITS.members, members),
      seconds: duration,
      idleSeconds: duration.optional(),
      warmupSeconds: duration.optional(),
      stretchSeconds: duration.optional(),
      clients: flag,
      curve: flag,
      optional: flag,
      shows: z.array(z.enum(measureNames(), shows), shows).min(1, shows),
      faults: z.array(z.unknown(), { error: 'expected a list of faults as in a plan, or []' }),
    },
    { error: 'expected a JSON object, as in corpus/benchmark/scenarios' },
  );
}

export function systemSchema(z: typeof Zod) {
  const value = z.union([z.string(), z.number(), z.boolean()], { error: 'expected a number, a string, true or false' });
  const settings = z.record(z.string(), value, { error: 'expected an object, such as {"probeIntervalMs": 500}' });
  const curve = {
    error: `expected a list of up to ${MAX_ENTRIES} sets of settings, such as [{"nodeTimeoutMs": 2000}]`,
  };
  const role = textSchema(z, "the role's name").optional();
  const roles = {
    error: `expected an object with the keys ${LEADER} and ${ORDINARY}, such as {"${LEADER}": "master"}`,
  };
  const omits = { error: `expected an object with a reason for any of ${measureNames().join(', ')}` };
  const notes = { error: `expected a list of up to ${MAX_ENTRIES} sentences` };
  return z.object(
    {
      title: textSchema(z, 'the name to show'),
      system: textSchema(z, "the system's name, or its adapter's path,").optional(),
      protocol: textSchema(z, "the protocol's name").optional(),
      program: textSchema(z, "the program's name or path").optional(),
      settings: settings.optional(),
      tuned: settings.optional(),
      untuned: textSchema(z, 'the reason').optional(),
      curve: z.array(settings, curve).max(MAX_ENTRIES, curve).optional(),
      roles: z.strictObject({ [LEADER]: role, [ORDINARY]: role }, roles).optional(),
      omits: z.partialRecord(z.enum(measureNames()), textSchema(z, 'the reason'), omits).optional(),
      notes: z.array(textSchema(z, 'the note'), notes).max(MAX_ENTRIES, notes).optional(),
    },
    { error: 'expected a JSON object, as in corpus/benchmark/systems' },
  );
}
