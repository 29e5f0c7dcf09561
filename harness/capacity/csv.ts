/** Formats capacity results as CSV: a line per metric at each size that was run, and one per extrapolated value. */

import { CROSS_REGION } from '../../domain/model/results/cross-region.ts';
import { csvLine } from '../../util/csv.ts';
import type { CatchUp } from './catch-up.ts';
import { costPartsOf } from './cost-parts.ts';
import { type Estimates, MEAN, payloadOf } from './estimates.ts';
import {
  type Basis,
  type CapacityRow,
  isCensored,
  phaseOf,
  ROW_STATISTICS,
  type RowStatistic,
  rowsOf,
} from './rows.ts';
import type { Study } from './study.ts';
import { verdictOn } from './validation.ts';

interface CsvRow extends Pick<CapacityRow, 'members' | 'scope' | 'figure' | 'unit' | 'runs' | 'censored' | 'expected'> {
  readonly basis: Basis | 'declined';
  readonly median?: number;
  readonly min?: number | undefined;
  readonly max?: number | undefined;
  /** The metric whose validation applies. Defaults to `figure`. */
  readonly source?: string;
  readonly note?: string;
  readonly idle?: number | undefined;
}

type Value = string | number | null | undefined;

const INTERVALS = {
  measured: 'range',
  simulated: 'range',
  extrapolated: 'estimated range',
  declined: 'bounds',
} as const;

/** A lower bound is written as `>12000`, so that nothing reads it as an exact number. */
function cellOf(row: CsvRow, statistic: RowStatistic): Value {
  return isCensored(row, statistic) ? `>${rounded(row[statistic])}` : row[statistic];
}

const partsOf = (row: CsvRow, estimates: Estimates) => costPartsOf(estimates, { ...row, value: row.median ?? 0 });

/** The traffic of the whole cluster and between regions, each with the mean that it sums. */
const TOTALS = {
  bytes_per_second_of_all: payloadOf(MEAN.sent),
  bytes_per_second_between_regions: CROSS_REGION.bytes,
  wire_bytes_per_second_of_all: MEAN.sent,
  wire_bytes_per_second_between_regions: CROSS_REGION.wireBytes,
};

function totalsOf(estimates: Estimates, members: number): CsvRow[] {
  return Object.entries(TOTALS).flatMap(([figure, source]) => {
    const mean = estimates.valueAt(members, source);
    if (mean === undefined) return [];
    const [median = 0, min = 0, max = 0] = [mean.value, ...mean.between].map((each) => members * each);
    return { ...mean, figure, source, unit: 'bytes/s', runs: 0, expected: null, median, min, max, idle: undefined };
  });
}

function catchUpRows({ members, ms, wireBytes: bytes, isComplete }: CatchUp, basis: Basis): CsvRow[] {
  const shared = { members, basis, scope: '', runs: 1, expected: null, censored: isComplete ? [] : ROW_STATISTICS };
  return [
    { ...shared, figure: 'catch_up_ms', unit: 'ms', min: ms[0], median: ms[1], max: ms[1] },
    { ...shared, figure: 'catch_up_wire_bytes', unit: 'bytes', min: bytes[0], median: bytes[1], max: bytes[1] },
  ];
}

/** `sizes` are those to extrapolate to, if they were not run, and to give totals for. */
export function capacityCsv(study: Study, sizes: readonly number[]): string {
  const { request, byLoad } = study;
  const columns: Record<string, (row: CsvRow, estimates: Estimates) => Value> = {
    members: (row) => row.members,
    scope: (row) => row.scope || 'all',
    figure: (row) => row.figure,
    unit: (row) => row.unit,
    runs: (row) => row.runs,
    median: (row) => cellOf(row, 'median'),
    min: (row) => cellOf(row, 'min'),
    max: (row) => cellOf(row, 'max'),
    expected: (row) => row.expected,
    origin: (row) => (row.runs === 0 ? 'computed' : row.basis),
    basis: (row) => row.basis,
    interval: (row) => (row.min === undefined ? null : INTERVALS[row.basis]),
    validation: (row, estimates) => verdictOn(request, estimates, { ...row, figure: row.source ?? row.figure })?.status,
    note: (row) => [row.note ?? [], request.system?.caveats ?? []].flat().join('; ') || null,
    rate_per_second: (_, { load }) => load.ratePerSecond,
    message_bytes: (_, { load }) => load.messageBytes,
    phase: phaseOf,
    preload_keys: (_, { load }) => load.preloadKeys,
    idle: (row, estimates) => partsOf(row, estimates)?.idle,
    per_operation: (row, estimates) => partsOf(row, estimates)?.perOperation,
  };
  const lines = byLoad.flatMap((estimates) =>
    rowsOfLoad(study, estimates, sizes).map((row) =>
      Object.values(columns).map((read) => rounded(read(row, estimates))),
    ),
  );
  return [Object.keys(columns), ...lines].map(csvLine).join('');
}

function rowsOfLoad({ catchUp }: Study, estimates: Estimates, sizes: readonly number[]): CsvRow[] {
  const extrapolated = estimates.all(sizes).flatMap((estimate): CsvRow | CsvRow[] => {
    const { members, scope, figure } = estimate;
    if ('basis' in estimate && estimate.basis !== 'extrapolated')
      return rowsOf({ rows: estimates.capacity.preformedRows }, figure, scope).filter((row) => row.members === members);
    const unit = rowsOf({ rows: estimates.allRows }, figure, scope)[0]?.unit ?? '';
    const [min, max] = estimate.between ?? [];
    const line = { members, scope, figure, unit, runs: 0, expected: null, min, max };
    if ('declined' in estimate) return { ...line, basis: 'declined', note: estimate.declined };
    return { ...line, basis: estimate.basis, median: estimate.value, idle: estimate.idle };
  });
  const { preloadKeys } = estimates.load;
  const caughtUp = catchUp?.find((each) => preloadKeys === undefined || each.preloadKeys === preloadKeys);
  return [
    ...estimates.rows,
    ...extrapolated,
    ...sizes.flatMap((members) => totalsOf(estimates, members)),
    ...(caughtUp ? catchUpRows(caughtUp, estimates.runBasis) : []),
  ];
}

/** Rounds to six significant digits; more would overstate the precision. */
function rounded(value: Value = null): string | number | null {
  return typeof value === 'number' ? Number(value.toPrecision(6)) : value;
}
