/** Reads the keys `primary`, `noEffect`, `sloBudget` and `timeLimit`. */

import { PRIMARY_CHOICES } from '../../../../domain/slo/decision/primary.ts';
import { PLAN_LIMITS } from '../../../../nemesis/contract/plan-limits.ts';
import { UserError, unknownName } from '../../../../util/errors.ts';
import { parseDuration } from '../../../../util/units.ts';
import { parseTimeLimit } from '../../../app/options/parse-options.ts';
import { atEntry } from './key-errors.ts';
import { type Entry, isEmpty, isOff, textOf } from './yaml-tree.ts';

export function primaryOf(entry: Entry | undefined): string[] | undefined {
  if (entry === undefined || isEmpty(entry.value)) return undefined;
  if (isOff(entry.value)) return [];
  return (entry.value.type === 'list' ? entry.value.items : [entry.value]).map((value) => {
    const name = textOf({ ...entry, value }, '[convergence_ms]').toLowerCase();
    if (PRIMARY_CHOICES.includes(name)) return name;
    const hint = 'name a compared time or cost without its statistic, such as convergence_ms';
    throw unknownName(`${entry.where}: this metric cannot be primary`, name, PRIMARY_CHOICES, hint);
  });
}

export function noEffectOf(entry: Entry | undefined): string[] | undefined {
  if (entry === undefined) return undefined;
  if (isOff(entry.value)) return [];
  const items = entry.value.type === 'list' ? entry.value.items : [entry.value];
  return items.map((value) => textOf({ ...entry, value }, '["*.md", docs/]').replace(/^(!?)\.\//, '$1/'));
}

export function sloBudgetOf(entry: Entry | undefined): number | undefined {
  if (entry === undefined || isEmpty(entry.value)) return undefined;
  if (isOff(entry.value)) return 0;
  const text = textOf(entry, '15m');
  return atEntry(entry, () => parseDuration(text, entry.key, { suggestedUnit: 's', min: 0, max: PLAN_LIMITS.timeMs }));
}

export function timeLimitOf(entry: Entry | undefined): number | undefined {
  if (entry === undefined || isOff(entry.value)) return undefined;
  const text = textOf(entry, '10m');
  return atEntry(entry, () => parseTimeLimit(text, entry.key));
}

export function checkOneBudget(sloBudget: Entry | undefined, timeLimitMs: number | undefined): void {
  if (sloBudget === undefined || timeLimitMs === undefined || isEmpty(sloBudget.value)) return;
  throw new UserError(`${sloBudget.where}: sloBudget has no effect beside timeLimit`, undefined, 'remove one of them');
}
