/** Describes how each value of a sweep did against the SLOs. */
import { sloKey } from '../../../domain/slo/run-totals.ts';
import type { ValueResult } from './run-sweep.ts';

const dueIn = ({ slos = [] }: ValueResult) => slos.filter(({ runs }) => runs > 0);

export function slosMetText(row: ValueResult): string {
  return `${dueIn(row).filter((slo) => slo.status === 'met').length} of ${dueIn(row).length}`;
}

/** Returns a phrase for each SLO that the value missed or left unknown. */
export function unmetSlos(row: ValueResult): string[] {
  if (row.slos !== undefined && dueIn(row).length === 0) return ['no SLO could be evaluated'];
  return dueIn(row)
    .filter((slo) => slo.status !== 'met')
    .map((slo) => `SLO ${slo.status}: ${sloKey(slo)}${slo.reason === undefined ? '' : ` (${slo.reason})`}`);
}
