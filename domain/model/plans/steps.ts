/**
 * The steps of a plan, with repetitions unrolled and seeded choices made. They say when the plan's faults start and
 * whom they hit: the times in `faults` are then the earliest ones, and the targets are candidates.
 */
import type { Phase } from './upgrade-phases.ts';

/** Chooses members when a step starts. Without `names`, `victimsOf` and `role`, every member is a candidate. */
export interface Selector {
  readonly names?: readonly string[] | undefined;
  /** The `as` of earlier steps. */
  readonly victimsOf?: readonly string[] | undefined;
  readonly role?: string | undefined;
  /** As in flags: `one`, `2`, `minority`. Defaults to all. */
  readonly howMany?: string | undefined;
  readonly except?: Omit<Selector, 'except'> | undefined;
}

/** A step's victims and, for a network fault, their links. */
export type Selection =
  | { readonly shape: string }
  | {
      readonly members: Selector;
      /** The other ends of the links. Defaults to all other members. */
      readonly peers?: Selector | undefined;
      /** As the victims see it. Defaults to both. */
      readonly direction?: 'in' | 'out' | undefined;
    };

export interface StepLabel {
  /** Its position as written: `2.1` is the first step within the second. */
  readonly step: string;
  /** Counted from 1, for each `repeat` around it, the outermost first. */
  readonly repetition?: readonly number[] | undefined;
  readonly text: string;
}

export interface InjectStep extends StepLabel {
  readonly type: 'inject';
  /** The earliest start, from which the times of its faults count. */
  readonly atMs: number;
  /** IDs. Without any, the step only names members. */
  readonly faults: readonly string[];
  /** If undefined, the faults keep their planned targets. */
  readonly select?: Selection | undefined;
  readonly as?: string | undefined;
  /** The step lasts this long, and until its faults are over. If undefined, they stay until a heal. */
  readonly forMs?: number | undefined;
  /** The position of the outermost `inTurn` around it. */
  readonly choice?: string | undefined;
  /** Set if it upgrades or rolls back members. With several faults, each takes one member, as long as one is left. */
  readonly phase?: Phase | undefined;
  /** Each of its faults takes one victim, so that a later step can end it alone. */
  readonly isPerMember?: boolean | undefined;
  /** It ends the faults of the steps at these positions that keep its victims down. */
  readonly ends?: readonly string[] | undefined;
}

export interface HealStep extends StepLabel {
  readonly type: 'heal';
  /** Only the faults with this `as`. */
  readonly name?: string | undefined;
  /** Only the faults on these members, of the steps at the positions in `ends`. */
  readonly members?: readonly string[] | undefined;
  readonly ends?: readonly string[] | undefined;
}

export const CONDITIONS = ['detected', 'ready', 'converged', 'role', 'new-role', 'log'] as const;
export const TIMEOUT_ACTIONS = ['stop', 'fail', 'continue'] as const;

export interface WaitStep extends StepLabel {
  readonly type: 'wait';
  readonly until: (typeof CONDITIONS)[number];
  /** The role, or the text of the log line. */
  readonly value?: string | undefined;
  readonly of?: Selector | undefined;
  /** The positions of the faults that it is about, in other branches of `together`. Defaults to the last before it. */
  readonly about?: readonly string[] | undefined;
  /** Names the members that got the role. */
  readonly as?: string | undefined;
  readonly withinMs?: number | undefined;
  /** Defaults to `stop`. */
  readonly onTimeout?: (typeof TIMEOUT_ACTIONS)[number] | undefined;
}

export type SingleStep =
  | InjectStep
  | WaitStep
  | HealStep
  | (StepLabel & { readonly type: 'sleep'; readonly forMs: number })
  | (StepLabel & { readonly type: 'check' | 'checkpoint' });

export type PlannedStep =
  SingleStep | { readonly type: 'together'; readonly branches: readonly (readonly PlannedStep[])[] };

export const STEP_LIMITS = { depth: 8, steps: 50_000, text: 200, checkpoints: 100, checkpointMembers: 32 } as const;

/** The position of the steps that precede the user's: a check, and a time of load without faults. */
export const WARM_UP = '0';

/** A plan with steps has the operations of one such period. The run generates the others from its seed. */
export const LOAD_PERIOD_MS = 20_000;

export const singleSteps = (steps: readonly PlannedStep[] = []): SingleStep[] =>
  steps.flatMap((step) => (step.type === 'together' ? step.branches.flatMap((one) => singleSteps(one)) : step));

type WithSteps = { readonly steps?: readonly PlannedStep[] | undefined };

const MIN_CHECKS = 3;
/** Each check reads all keys at all members, so repeated checks get only the keys of this much load. */
const REPEATED_KEYS_MS = 7000;

export const checksIn = ({ steps }: WithSteps): number =>
  singleSteps(steps).filter(({ type, step }) => type === 'check' && step !== WARM_UP).length;

export const repeatsFault = (plan: WithSteps): boolean => checksIn(plan) >= MIN_CHECKS;

export const keysForMsOf = (plan: WithSteps): number | undefined => (repeatsFault(plan) ? REPEATED_KEYS_MS : undefined);

/** Returns the step of each fault, by ID. */
export const stepsByFault = (steps: readonly PlannedStep[] | undefined): Map<string, InjectStep> =>
  new Map(singleSteps(steps).flatMap((step) => (step.type === 'inject' ? step.faults.map((id) => [id, step]) : [])));

export const nameOf = (step: PlannedStep): string | undefined => ('as' in step ? step.as : undefined);

export const phaseOf = (step: PlannedStep): Phase | undefined => (step.type === 'inject' ? step.phase : undefined);

export const waitsForLogs = (steps: readonly PlannedStep[] | undefined): boolean =>
  singleSteps(steps).some((step) => step.type === 'wait' && step.until === 'log');

/** Says how to get a longer run. */
export const lengthHint = ({ steps }: { readonly steps?: unknown }): string =>
  steps === undefined ? 'increase --time' : 'add a sleep to the steps';

/** Such as `step 1.5 (check) of repetition 7`. */
export function describeStep({ step, text, repetition }: StepLabel): string {
  if (step === WARM_UP) return 'the warm-up';
  return `step ${step} (${text})${repetition === undefined ? '' : ` of repetition ${repetition.join('.')}`}`;
}

/** Identifies a step of a plan in the history. */
export const stepKey = (kind: string, { step, repetition }: Omit<StepLabel, 'text'>): string =>
  `${kind} ${step} ${repetition}`;
