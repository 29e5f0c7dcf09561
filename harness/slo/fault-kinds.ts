/** The kind of a planned fault, by the name that `--faults` has for it. */

import { DEPLOYMENT_FLAGS } from '../../extensions/search/generate/deployment.ts';
import { churn } from '../../nemesis/churn.ts';
import type { Plan } from '../model/plan.ts';

/** These plan faults of other types, and their ids begin with the flag. */
const COMPOSITE_KINDS = [...DEPLOYMENT_FLAGS, churn.type];

export const sampledKindOf = ({ id, type }: { readonly id: string; readonly type: string }): string =>
  COMPOSITE_KINDS.find((kind) => id.startsWith(`${kind}-`)) ?? type;

export const hasNoneOf = ({ faults }: Pick<Plan, 'faults'>, kinds: readonly string[] = []): boolean =>
  !faults.some((fault) => kinds.includes(sampledKindOf(fault)));
