/** The kind of a planned fault, by the name that `--faults` has for it. */

import { churn } from '../../nemesis/churn.ts';
import type { FaultBase } from '../../nemesis/contract/fault.ts';
import { discovery } from '../../nemesis/discovery.ts';
import { foreignMember } from '../../nemesis/foreign-member.ts';
import { operator } from '../../nemesis/operator.ts';
import { rollout } from '../../nemesis/rollout.ts';
import { scale } from '../../nemesis/scale.ts';
import type { Plan } from '../model/plan.ts';

/** These plan faults of other types. */
const COMPOSITE_KINDS = [discovery, foreignMember, operator, rollout, scale, churn].map(({ type }) => type);

export const sampledKindOf = ({ origin, type }: Pick<FaultBase, 'origin' | 'type'>): string =>
  COMPOSITE_KINDS.find((kind) => kind === origin) ?? type;

export const hasNoneOf = ({ faults }: Pick<Plan, 'faults'>, kinds: readonly string[] = []): boolean =>
  !faults.some((fault) => kinds.includes(sampledKindOf(fault)));
