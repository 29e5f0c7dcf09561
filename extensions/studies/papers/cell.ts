/** The value of a metric (`figure`) in a paper, the value measured here, and whether they agree. */

export interface PaperCell {
  readonly row: string;
  readonly figure: string;
  /** As printed in the paper, or by its formula. */
  readonly published?: number | undefined;
  /** From a formula, or an unpublished simulation of the same model. It is the reference only without `published`. */
  readonly simulated?: number | undefined;
  readonly measured: number;
  /** Why the value is shown but not checked. Undefined if it is checked. */
  readonly notGated?: string | undefined;
  /** Bounds from the paper, used instead of the tolerance. */
  readonly between?: readonly [number, number] | undefined;
}

export interface PaperTable {
  /** The name used in `--only NAME`. */
  readonly name: string;
  readonly title: string;
  /** What was simulated, how often, and with which code. */
  readonly method: string;
  readonly cells: readonly PaperCell[];
}

export interface PaperOptions {
  readonly seed: string;
  /** Use fewer runs, for tests. */
  readonly quick: boolean;
}

export interface Paper {
  readonly name: string;
  reproduce(options: PaperOptions): PaperTable;
}

const TOLERANCE = 0.05;
/** Values below this get a wider tolerance: they come from rare events and are published with few digits. */
export const SMALL_VALUE = 0.01;
const SMALL_TOLERANCE = 0.15;

/** `off` means checked and not within tolerance of the reference. `shown` means not checked. */
export type CellVerdict = 'holds' | 'off' | 'shown';

export function verdictOf(cell: PaperCell): CellVerdict {
  if (cell.notGated !== undefined) return 'shown';
  if (cell.between !== undefined)
    return cell.measured >= cell.between[0] && cell.measured <= cell.between[1] ? 'holds' : 'off';
  const reference = referenceOf(cell);
  return reference !== undefined && isNear(cell.measured, reference) ? 'holds' : 'off';
}

/** Returns the relative difference from the reference value, or undefined if there is none. */
export function differenceOf(cell: PaperCell): number | undefined {
  const reference = referenceOf(cell);
  return reference === undefined ? undefined : cell.measured / reference - 1;
}

const referenceOf = ({ published, simulated }: PaperCell): number | undefined => published ?? simulated;

function isNear(measured: number, value: number): boolean {
  return Math.abs(measured / value - 1) <= (Math.abs(value) < SMALL_VALUE ? SMALL_TOLERANCE : TOLERANCE);
}
