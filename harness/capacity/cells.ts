/** The tables of `capacity` as data, and the text of an estimate in them. */
import { formatReading, specOfName } from '../../domain/facts/metrics/format-metric.ts';
import { formatNumber } from '../../util/format.ts';
import type { CapacityEstimate, DeclinedEstimate } from './estimates.ts';

/** `text` starts with `~` if it is extrapolated, and with `>` if it is a lower bound. */
export interface Cell {
  readonly text: string;
  readonly interval?: string | undefined;
}

export interface Column {
  readonly head: string;
  readonly cells: readonly (Cell | undefined)[];
  /** Its intervals are shown in the terminal too. The page has room for all. */
  readonly isMain?: boolean;
  /** Holds words instead of numbers. */
  readonly isText?: true;
}

export interface CapacityTable {
  readonly title: string;
  /** Heads the labels of the rows, on the page. */
  readonly labels?: string;
  /** `note` is the basis of a row of estimates. */
  readonly rows: readonly { readonly label: string; readonly note?: string }[];
  readonly columns: readonly Column[];
  /** Shown directly below the table, without full stops. */
  readonly caveats: readonly Caveat[];
}

export interface Caveat {
  readonly text: string;
  readonly isWarning: boolean;
}

export const NONE = '-';
export const DECLINED = 'declined';

export const exact = (metric: string, value: number): string => formatReading(metric, { low: value, high: value });
export const titleOf = (metric: string): string => specOfName(metric)?.title ?? metric;

export const markOf = ({ basis, isCensored }: CapacityEstimate): string =>
  basis === 'extrapolated' ? '~' : isCensored ? '> ' : '';

export function cellOf(estimate: CapacityEstimate | DeclinedEstimate | undefined): Cell | undefined {
  if (estimate === undefined) return undefined;
  const { figure, between: [low, high] = [0, 0] } = estimate;
  const interval = low < high ? formatReading(figure, { low, high }) : undefined;
  if ('declined' in estimate) return { text: DECLINED, interval };
  return { text: markOf(estimate) + exact(figure, estimate.value), interval };
}

/** Formats the sum of a mean over all members, in Mbit/s. */
export function totalCell(mean: CapacityEstimate | DeclinedEstimate | undefined): Cell | undefined {
  if (mean === undefined || 'declined' in mean) return mean && { text: DECLINED };
  const { members } = mean;
  const [value, low, high] = [mean.value, ...mean.between].map((bytes) => formatNumber((8 * bytes * members) / 1e6));
  return {
    text: `${markOf(mean)}${value} Mbit/s`,
    interval: low === high ? undefined : `${low}-${high} Mbit/s`,
  };
}

/** Removes the columns, then the rows, that have no value. Returns no table if nothing is left. */
export function compacted(table: CapacityTable): CapacityTable[] {
  const columns = table.columns.filter(({ cells }) => cells.some((cell) => cell !== undefined));
  const isShown = (_: unknown, row: number): boolean => columns.some(({ cells }) => cells[row] !== undefined);
  const shown = columns.map((column) => ({ ...column, cells: column.cells.filter(isShown) }));
  return shown.length === 0 ? [] : [{ ...table, rows: table.rows.filter(isShown), columns: shown }];
}
