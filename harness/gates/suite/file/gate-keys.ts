/** Reads the keys `primary` and `sloBudget`. */
import { unknownName } from '../../../model/errors.ts';
import { PLAN_LIMITS } from '../../../model/plans/plan-limits.ts';
import { parseDuration } from '../../../model/units.ts';
import { PRIMARY_CHOICES } from '../../../slo/recoveries/compare-recoveries.ts';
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

export function sloBudgetOf(entry: Entry | undefined): number | undefined {
  if (entry === undefined || isEmpty(entry.value)) return undefined;
  if (isOff(entry.value)) return 0;
  const text = textOf(entry, '15m');
  return atEntry(entry, () => parseDuration(text, entry.key, { suggestedUnit: 's', min: 0, max: PLAN_LIMITS.timeMs }));
}
