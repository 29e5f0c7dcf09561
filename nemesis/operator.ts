/**
 * An operator action on a running cluster, such as promoting a replica. Adapters and protocols define the steps
 * (`operatorSteps`). A step runs once, at `atMs`; members have until `untilMs` to adjust to it.
 * workloads/checkers/injection/step-effect.ts defines when it took effect.
 */

import type { OperatorStep } from '../impl/protocol.ts';
import { UserError, unknownName } from '../util/errors.ts';
import { plural } from '../util/format.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultKind, FaultWithoutId, NemesisContext, RequestedNemesis } from './contract/nemesis.ts';
import { Refusal } from './contract/refusal.ts';
import { DEFAULT_GRACE_MS, type RestartFault } from './restart.ts';
import { parseTargets, type ResolvedTargets, resolveTargets, type TargetSpec } from './targets.ts';

export interface OperatorFault extends MemberFault {
  readonly type: 'operator';
  readonly step: string;
  /** The operator's tool dies after this many of the step's commands. */
  readonly abortAfter?: number | undefined;
  /**
   * Faults of one group are attempts at one goal. They race if they start together; otherwise each waits for the
   * earlier ones. A role is resolved once for the group.
   */
  readonly group?: string | undefined;
  /** For a step at a member's start: the member whose place the target takes. Defaults to the target itself. */
  readonly replaces?: string | undefined;
}

interface RequestedStep {
  readonly step: string;
  readonly abortAfter: number | undefined;
  readonly at: TargetSpec | undefined;
}

/** Stages that follow each other, each with the steps that race in it. */
type StepSequence = readonly (readonly RequestedStep[])[];

/** Not a step of the subject, but a graceful restart that the others can race with. */
const SIGTERM = 'sigterm';
const MAX_COMMANDS = 10_000;
const MAX_STEPS = 16;
const USAGE = 'write promote, "forget:2 then forget at n4" or "promote + force-failover at n5"';

export const operator: FaultKind<OperatorFault> & RequestedNemesis<OperatorFault | RestartFault, StepSequence> = {
  type: 'operator',
  summary: 'run an operator action, such as promote',
  flag: '--operator <step>',
  doc:
    'runs an operator action, such as promote or "forget at n4"; hearsay list SYSTEM shows them. "A then B" runs B after A, ' +
    '"A + B" races them, "forget:2" aborts after two commands, and the step sigterm restarts a member gracefully',
  colour: '#7cb342',
  family: 'process',
  hasOwnTargets: true,
  // Late in the run, because some steps apply to members that the others have already marked dead.
  defaultWindow: [0.7, 0.8],
  heal: 'operator steps are not undone',
  counts: 'members',
  fields: ({ z, name, targets }) => ({
    targets,
    step: name,
    abortAfter: z.int().min(1).max(MAX_COMMANDS).optional(),
    group: name.optional(),
    replaces: name.optional(),
  }),
  strength: ({ step, abortAfter, replaces }) =>
    step +
    (replaces === undefined ? '' : ` of ${replaces}`) +
    (abortAfter === undefined ? '' : `, aborted after ${plural(abortAfter, 'command')}`),
  needs: ['operator'],
  effect: ({ step }) => ({ operatorStep: step }),
  parse(text) {
    if (text === true || text.trim() === '') throw new UserError('--operator needs a value', undefined, USAGE);
    const stages = text.split(/\s+then\s+/).map((stage) => stage.split('+').map((part) => parseStep(part, text)));
    if (stages.flat().length <= MAX_STEPS) return stages;
    throw new UserError(`--operator has more than ${MAX_STEPS} steps`, text, 'use --fault-every, or edit a plan');
  },
  modifiers: (stages) =>
    stages.flat().some(({ step }) => step === SIGTERM) ? ['--grace', '--restart-without-state'] : [],
  plan: (stages, context) => context.windows.flatMap((_, index) => planWindow(stages, context, index)),
};

function parseStep(part: string, text: string): RequestedStep {
  const [, step, commands, targets] = /^([^\s:,]+)(?::(\d+))?(?:\s+at\s+(.+))?$/.exec(part.trim()) ?? [];
  if (step === undefined) throw new UserError('--operator is malformed', text, USAGE);
  const abortAfter = commands === undefined ? undefined : Number(commands);
  if (abortAfter !== undefined && (abortAfter < 1 || abortAfter > MAX_COMMANDS))
    throw new UserError(`--operator must abort after 1 to ${MAX_COMMANDS} commands`, text, `write ${step}:1`);
  if (step === SIGTERM && abortAfter !== undefined) throw new UserError('--operator cannot abort sigterm', text, USAGE);
  return { step, abortAfter, at: targets === undefined ? undefined : parseTargets(targets, '--operator') };
}

function definitionOf(step: string, { operatorSteps }: NemesisContext): OperatorStep {
  if (Object.hasOwn(operatorSteps, step)) return operatorSteps[step] as OperatorStep;
  if (step === SIGTERM) return { summary: 'restarts gracefully' };
  const known = Object.keys(operatorSteps);
  if (known.length === 0) throw new Refusal([{ reason: 'this subject has no operator steps', given: '--operator' }]);
  throw unknownName('--operator names an unknown step', step, known, `write one of ${known.join(', ')}`);
}

/**
 * Divides a window evenly among the stages. Steps without `at` share the targets of the next one with it, or else of
 * the previous one.
 */
function planWindow(
  stages: StepSequence,
  context: NemesisContext,
  index: number,
): FaultWithoutId<OperatorFault | RestartFault>[] {
  const { atMs: from, untilMs: until } = context.windows[index] as NemesisContext['windows'][number];
  const steps = stages.flat();
  const { role } = definitionOf(steps[0]?.step ?? '', context);
  const byDefault: TargetSpec = role === undefined ? { type: 'one' } : { type: 'role', role, howMany: 'one' };
  const named = steps.filter(({ at }) => at !== undefined);
  const resolved = new Map<TargetSpec, ResolvedTargets>();
  const targetsOf = (requested: RequestedStep): ResolvedTargets => {
    const source = named.find((one) => steps.indexOf(one) >= steps.indexOf(requested)) ?? named.at(-1);
    const at = source?.at ?? byDefault;
    const targets = resolved.get(at) ?? resolveTargets(at, context, '--operator');
    resolved.set(at, targets);
    return targets;
  };
  const startOf = (stage: number): number => from + ((until - from) * stage) / stages.length;
  return stages.flatMap((stage, place) =>
    stage.map((requested) => {
      const { step, abortAfter } = requested;
      if (step === SIGTERM && !Object.hasOwn(context.operatorSteps, step)) {
        const { graceMs = DEFAULT_GRACE_MS, withoutState } = context;
        const restart = withoutState ? ('without-state' as const) : ('with-state' as const);
        const window = { atMs: startOf(place), untilMs: startOf(place + 1) };
        return { type: 'restart' as const, ...targetsOf(requested), restart, graceMs, ...window };
      }
      // The member that such a step waits for may start at any time.
      const waits = definitionOf(step, context).timing !== undefined;
      return {
        type: 'operator' as const,
        step,
        ...targetsOf(requested),
        ...(abortAfter === undefined ? {} : { abortAfter }),
        ...(steps.length > 1 && { group: `group-${index + 1}` }),
        atMs: startOf(place),
        untilMs: waits ? (context.windows[index + 1]?.atMs ?? context.timeMs) : startOf(place + 1),
      };
    }),
  );
}
