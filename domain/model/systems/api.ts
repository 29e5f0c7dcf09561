/** A subject's API, as its glue or adapter declares it, and the operations of a plan that call it. */
import type { Data } from '../../../impl/protocol.ts';
import type { Plan, PlannedOperation } from '../plan.ts';

export type DeclaredAction = {
  /** The largest `count` and `size` of a call; 0 if the action ignores it. */
  readonly maxCount: number;
  readonly maxSize: number;
  readonly timeoutMs: number;
  /** The options that must be true. */
  readonly needs: readonly string[];
};

export type Api = {
  readonly actions: { readonly [name: string]: DeclaredAction };
  /** The values of each option, apart from the usual one. */
  readonly options: { readonly [name: string]: readonly Data[] };
};

/** The value of a call's operation. */
export type CallArguments = {
  readonly action: string;
  readonly peer: string;
  readonly count: number;
  readonly size: number;
  readonly seed: number;
};

/**
 * These operations are not those of clients: a plan does not list their workload, and members report them as
 * observations.
 */
export const API_WORKLOAD = 'api';
export const CALL_API = 'call-api';
/** The member responds with the observation `api`. */
export const DESCRIBE_API = 'describe-api';

export const CALL_LIMITS = { count: 100_000, size: 32 * 2 ** 20, seed: 2 ** 31 } as const;

export const isApiOperation = ({ workload }: PlannedOperation): boolean => workload === API_WORKLOAD;

export const hasCalls = ({ operations }: Pick<Plan, 'operations'>): boolean => operations.some(isApiOperation);

export const argumentsOf = (operation: PlannedOperation): CallArguments | undefined =>
  isApiOperation(operation) && operation.f === CALL_API ? (operation.value as CallArguments) : undefined;

/** Returns the actions, options and values that two builds share. */
export function commonApi(one: Api | undefined, other: Api | undefined): Api | undefined {
  if (one === undefined || other === undefined) return undefined;
  const options = Object.entries(one.options).flatMap(([name, values]) => {
    const known = new Set(other.options[name]?.map((value) => JSON.stringify(value)));
    const shared = values.filter((value) => known.has(JSON.stringify(value)));
    return shared.length === 0 ? [] : [[name, shared] as const];
  });
  const actions = Object.entries(one.actions).filter(([name]) => Object.hasOwn(other.actions, name));
  return { actions: Object.fromEntries(actions), options: Object.fromEntries(options) };
}
