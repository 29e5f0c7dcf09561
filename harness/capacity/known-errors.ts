/** Tests the fit of a mean against simulations of larger clusters: those of this command that started formed, or else stored ones. */
import { channelOf } from '../facts/traffic.ts';
import { formatChange, formatNumber } from '../util/format.ts';
import { type Growth, TOLERANCES } from './growth.ts';
import { type Capacity, rowsOf } from './rows.ts';
import { MODELS } from './validation-data.ts';

/** Returns a protocol's simulated mean relative to its fit, at the next simulated size or else the largest. */
function correctionOf({ preformedRows }: Capacity, protocol: string, fit: Growth, figure: string, members: number) {
  const rows = rowsOf({ rows: preformedRows }, figure, protocol);
  const row = rows.find((each) => each.members >= members) ?? rows.at(-1);
  if (row !== undefined) {
    const reference = `a simulation of ${formatNumber(row.members)} members`;
    return { reference, factor: row.mean / fit.at(row.members).value };
  }
  const stored = MODELS[protocol]?.fit?.findLast(({ aspect }) => aspect === 'mean bandwidth');
  return stored && { reference: `${stored.reference} with default settings`, factor: stored.actual / stored.hearsay };
}

/** Says how a mean's fit is known to be off, if it is. In the mean of all protocols, each error counts by its protocol's part. */
export function knownErrorOf(
  capacity: Capacity,
  { members, figure, scope }: { readonly members: number; readonly figure: string; readonly scope: string },
  fitOf: (scope: string) => Growth | undefined,
): string | undefined {
  if (capacity.rows[0]?.basis !== 'simulated') return undefined;
  for (const protocol of scope === '' ? new Set([...capacity.sentOnWire.keys()].map(channelOf)) : [scope]) {
    const fit = fitOf(protocol);
    const correction = fit && correctionOf(capacity, protocol, fit, figure, members);
    if (fit === undefined || correction === undefined) continue;
    const { factor, reference } = correction;
    const predicted = fitOf(scope)?.at(members).value ?? 0;
    const ratio = predicted / (predicted + (factor - 1) * fit.at(members).value);
    if (ratio < TOLERANCES.mean[0] || ratio > TOLERANCES.mean[1])
      return `the fit of ${protocol} misses ${reference} by ${formatChange(1 / factor - 1)}`;
  }
  return undefined;
}
