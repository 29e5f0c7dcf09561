/** The value of a metric (`figure`) in a paper, the value measured here, and whether they agree. */

export interface PaperCell {
  readonly row: string;
  readonly figure: string;
  /** As printed in the paper. Undefined if the only reference is an independent simulation. */
  readonly published?: number | undefined;
  /** A reference, not our result: from an independent simulation of the same model, or from the paper's formula. */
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

/** `off` means checked and not within tolerance of the published or simulated value. `shown` means not checked. */
export type CellVerdict = 'holds' | 'off' | 'shown';

export function verdictOf(cell: PaperCell): CellVerdict {
  if (cell.notGated !== undefined) return 'shown';
  if (cell.between !== undefined)
    return cell.measured >= cell.between[0] && cell.measured <= cell.between[1] ? 'holds' : 'off';
  return referencesOf(cell).some((value) => isNear(cell.measured, value)) ? 'holds' : 'off';
}

/** Returns the relative difference from the closer reference value, or undefined if there is no reference. */
export function differenceOf(cell: PaperCell): number | undefined {
  const differences = referencesOf(cell).map((value) => cell.measured / value - 1);
  return differences.sort((a, b) => Math.abs(a) - Math.abs(b))[0];
}

function referencesOf({ published, simulated }: PaperCell): number[] {
  return [published, simulated].filter((value) => value !== undefined);
}

function isNear(measured: number, value: number): boolean {
  return Math.abs(measured / value - 1) <= (Math.abs(value) < SMALL_VALUE ? SMALL_TOLERANCE : TOLERANCE);
}
