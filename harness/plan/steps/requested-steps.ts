/** Steps as a user wrote them, parsed, but not yet checked against the members. */

import type { WaitStep } from '../../../domain/model/plans/steps.ts';
import type { Version } from '../../../nemesis/contract/nemesis.ts';
import type { TargetSpec } from '../../../nemesis/targets.ts';
import { UserError } from '../../../util/errors.ts';
import type { RequestedFault } from '../requested-fault.ts';

export type Range = readonly [minMs: number, maxMs: number];

export interface RequestedTargets {
  readonly targets: TargetSpec;
  readonly except?: TargetSpec | undefined;
}

export type RequestedSelection =
  | { readonly shape: string }
  | {
      readonly members: RequestedTargets;
      readonly peers?: RequestedTargets | undefined;
      readonly direction?: 'in' | 'out' | undefined;
    };

export interface VersionChange {
  readonly version: Version;
  /** All targets stop before any starts. Otherwise they take turns. */
  readonly atOnce: boolean;
}

export interface RequestedInjection {
  readonly type: 'inject';
  /** Undefined if the step only names members. */
  readonly fault?: RequestedFault | undefined;
  readonly select?: RequestedSelection | undefined;
  readonly as?: string | undefined;
  /** If undefined, the fault stays until a heal. */
  readonly length?: Range | undefined;
  readonly withoutState?: boolean | undefined;
  readonly graceMs?: number | undefined;
  readonly change?: VersionChange | undefined;
  /** It also starts the victims that earlier faults keep down until a heal. */
  readonly bringsBack?: boolean | undefined;
  /** These replace fields of the planned faults. */
  readonly fields?: object | undefined;
}

export type RequestedWait = Pick<WaitStep, 'type' | 'until' | 'value' | 'as' | 'withinMs' | 'onTimeout'> & {
  readonly of?: RequestedTargets | undefined;
};

export type StepBody =
  | RequestedInjection
  | RequestedWait
  | { readonly type: 'heal'; readonly name?: string | undefined }
  | { readonly type: 'sleep'; readonly length: Range }
  | { readonly type: 'check' | 'checkpoint' }
  | { readonly type: 'repeat'; readonly count: number; readonly steps: readonly RequestedStep[] }
  | { readonly type: 'sequence' | 'together' | 'oneOf' | 'inTurn'; readonly steps: readonly RequestedStep[] };

export interface StepSource {
  readonly step: string;
  /** `FILE:LINE`, if it is from a file. */
  readonly where?: string | undefined;
}

export type RequestedStep = StepBody & StepSource & { readonly text: string };

export type StepOf<Type extends StepBody['type']> = RequestedStep & { readonly type: Type };

export const isFault = (one: RequestedStep): one is StepOf<'inject'> =>
  one.type === 'inject' && one.fault !== undefined;

/** A UserError that says which step is wrong. */
export class StepError extends UserError {}

/** Calls code that was written for flags, and rewrites its error for the step. */
export function atStep<T>({ step, where }: StepSource, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof UserError) || error instanceof StepError) throw error;
    const message = error.message
      .replace(/(?<=(?:write|or|least|most) )(--[a-z-]+) /g, '$1: ')
      .replace(/--([a-z][a-z-]*)/g, (_, name: string) =>
        name.replace(/-(.)/g, (_, next: string) => next.toUpperCase()),
      );
    throw Object.assign(new StepError(error.what, undefined, '', error.exitCode), {
      message: `${where ?? `step ${step}`}: ${message}`,
    });
  }
}

/** Whether this kind of step runs only one of its steps. */
export const isChoice = (type: string): boolean => type === 'oneOf' || type === 'inTurn';

export const leavesOf = (one: RequestedStep): RequestedStep[] => ('steps' in one ? one.steps.flatMap(leavesOf) : [one]);

export const faultsOf = (steps: readonly RequestedStep[] = []): RequestedFault[] =>
  steps.flatMap(leavesOf).flatMap((one) => (one.type === 'inject' && one.fault) || []);

export const changesVersions = (steps: readonly RequestedStep[]): boolean =>
  steps.flatMap(leavesOf).some((one) => one.type === 'inject' && one.change !== undefined);

/** Such as `20 × (kill one for 2s, check)`. */
export function outlineOf(steps: readonly RequestedStep[]): string {
  const textOf = (one: RequestedStep): string => {
    if (!('steps' in one)) return one.text;
    const head = one.type === 'repeat' ? `${one.count} × ` : one.type === 'sequence' ? '' : `${one.type} `;
    return `${head}(${outlineOf(one.steps)})`;
  };
  return steps.map(textOf).join(', ');
}
