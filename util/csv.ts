/** Writes CSV (RFC 4180, with line feeds). */
import { stringify } from 'csv-stringify/sync';

/** Null and undefined give empty fields. */
export type CsvValue = string | number | null | undefined;

export const csvLine = (values: readonly CsvValue[]): string =>
  stringify([values], {
    // More than nine digits would suggest false precision.
    cast: { number: (value) => String(Number(value.toPrecision(9))) },
    escape_formulas: true,
  });
