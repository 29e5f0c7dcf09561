/** The flags that are refused once others are left out, so that a suggested fix has to name them too. */
import { type DiscoveryArgument, discovery } from '../../../nemesis/discovery.ts';
import { isCrash } from '../../../nemesis/registry.ts';
import { rollout } from '../../../nemesis/rollout.ts';
import type { PlanRequest, RequestedFault } from '../../plan/plan-request.ts';
import { canVary } from '../../plan/vary-faults.ts';
import { flagOf } from '../options/flag-names.ts';
import type { Subject } from '../subjects/subject.ts';

/** The requested faults, and the flags that modify them. */
export interface FaultOptions {
  readonly faults?: readonly RequestedFault[] | undefined;
  readonly restartWithoutState?: true | undefined;
  readonly grace?: number | undefined;
  readonly faultEvery?: number | undefined;
  readonly faultFor?: number | undefined;
  readonly secondFault?: PlanRequest['secondFault'];
  readonly vary?: PlanRequest['vary'];
}

const FAULT_OPTIONS = ['grace', 'restartWithoutState', 'faultEvery', 'faultFor', 'secondFault', 'vary'] as const;

const flagOfFault = ({ nemesis }: RequestedFault): string => `--${nemesis.type}`;
const hitsRestarts = ({ nemesis, argument }: RequestedFault): boolean =>
  nemesis === discovery && (argument as DiscoveryArgument).isAtRestarts === true;

/** Returns the options without the faults of these flags, and without what depends on them. */
export function withoutFlags<Options extends FaultOptions>(options: Options, flags: readonly string[]): Options {
  const kept = (options.faults ?? []).filter((fault) => !flags.includes(flagOfFault(fault)));
  const modifiers = kept.flatMap(({ nemesis, argument }) => nemesis.modifiers?.(argument) ?? []);
  const hasRestarts = modifiers.length > 0 || kept.some(({ nemesis }) => nemesis.needs.includes('kill'));
  const faults = kept.filter((fault) => hasRestarts || !hitsRestarts(fault));
  return {
    ...options,
    faults,
    ...(!modifiers.includes('--grace') && { grace: undefined }),
    ...(!modifiers.includes('--restart-without-state') && { restartWithoutState: undefined }),
    ...(faults.length === 0 && { faultEvery: undefined, faultFor: undefined }),
    ...(!faults.some(({ nemesis }) => isCrash(nemesis)) && { secondFault: undefined }),
    ...(options.vary?.some((what) => !canVary(what, faults)) && { vary: undefined }),
  };
}

/** Returns the flags that have to be left out together with `flags`. */
export function dependentFlags({ upgrade }: Subject, options: FaultOptions, flags: readonly string[]): string[] {
  const rest = withoutFlags(options, flags);
  return [
    ...(options.faults ?? []).filter((fault) => !rest.faults?.includes(fault)).map(flagOfFault),
    ...FAULT_OPTIONS.filter((key) => options[key] !== rest[key]).map(flagOf),
    ...(upgrade !== undefined && flags.includes(`--${rollout.type}`) ? ['--upgrade-to'] : []),
  ];
}
