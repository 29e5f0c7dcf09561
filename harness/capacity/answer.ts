/** The one table that answers what was asked. */

import { specOfName } from '../../domain/facts/metrics/format-metric.ts';
import { groupScope } from '../../domain/model/plans/groups.ts';
import { CROSS_REGION } from '../../domain/model/results/cross-region.ts';
import { displayUnit, formatNumber } from '../../util/format.ts';
import { type CapacityTable, type Cell, cellOf, DECLINED, markOf, totalCell } from './cells.ts';
import { CPU, DETECTION, type Estimates, MEAN, MEMORY, PEAK } from './estimates.ts';
import { isLoaded, type Load, pointText, roundTo, valuesOf } from './load.ts';
import { COPIES, phaseOf } from './rows.ts';
import { heaviest, type Study } from './study.ts';

export interface Headline {
  readonly figure: string;
  /** For a sentence, or the head of a column. */
  readonly name: string;
  readonly label: string;
}

const LATENCIES = [
  ['broadcast_all_ms', 'dissemination', 'broadcast reaches all'],
  ['write_all_ms', 'propagation', 'write reaches all'],
] as const;
const CLIENT_LATENCY = ['operation_ms', 'response', 'client latency'] as const;
const MAX_COLUMNS = 4;
const BY_GROUP = [MEAN.sent, CPU, MEMORY];
const WITHOUT_COLUMN = [COPIES, CROSS_REGION.wireBytes];

/** Returns the metrics of the answer that were measured. */
export function headlinesOf(estimates: Estimates, members: number): Headline[] {
  const has = (figure: string): boolean => estimates.at(members, figure) !== undefined;
  const timed = LATENCIES.filter(([key]) => has(`${key}.p99`));
  const hasLoad = isLoaded(estimates.capacity.runs[0]?.plan.workloads.map(({ name }) => name));
  const latencies = (timed.length === 0 && hasLoad ? [CLIENT_LATENCY] : timed).flatMap(([key, name, label]) =>
    ['p50', 'p99'].map((rank) => ({ figure: `${key}.${rank}`, name: `${name} ${rank}`, label: `${label}, ${rank}` })),
  );
  return [
    { figure: MEAN.sent, name: 'bandwidth', label: 'bandwidth sent per member' },
    { figure: CPU, name: 'CPU', label: 'CPU per member' },
    { figure: MEMORY, name: 'memory', label: 'memory per member, highest' },
    ...latencies,
    { figure: DETECTION, name: 'detection', label: 'all detect a crash' },
    { figure: PEAK.sent, name: 'peak', label: 'peak sent by one member' },
    { figure: COPIES, name: 'copies', label: 'copies per member and message' },
    { figure: CROSS_REGION.wireBytes, name: 'cross-region traffic', label: 'traffic between regions' },
  ].filter(({ figure }) => has(figure));
}

export const mainHeadlines = (all: readonly Headline[]): Headline[] =>
  all.filter(({ figure }) => !figure.endsWith('.p50') && !WITHOUT_COLUMN.includes(figure)).slice(0, MAX_COLUMNS);

/** A single run has no range, so it gets the interval of the fit. What is declined has none worth reading. */
function estimateAt(estimates: Estimates, members: number, figure: string, scope = '') {
  const estimate = estimates.at(members, figure, scope);
  if (estimate === undefined) return undefined;
  if ('declined' in estimate) return { members, figure, scope, declined: estimate.declined };
  const isSingle = estimate.basis !== 'extrapolated' && estimates.capacity.sizes.every(({ runs }) => runs === 1);
  const fitted = isSingle ? estimates.fitted(members, figure, scope) : undefined;
  const ends = [...estimate.between, ...(fitted ? [fitted.low, fitted.high] : [])];
  return { ...estimate, between: [Math.min(...ends), Math.max(...ends)] as const };
}

/** Each cost is followed by that of each group. */
function metricRows(estimates: Estimates, members: number) {
  const { groups = [] } = estimates.capacity.runs[0]?.plan ?? {};
  return headlinesOf(estimates, members).flatMap(({ label, figure }) => {
    const format = figure === CROSS_REGION.wireBytes ? totalCell : cellOf;
    const ofGroups = (BY_GROUP.includes(figure) ? groups : []).map(({ name }) => ({
      label: label.replace('member', name),
      scope: groupScope(name),
    }));
    return [{ label, scope: '' }, ...ofGroups].map((row) => ({
      ...row,
      figure,
      cell: format(estimateAt(estimates, members, figure, row.scope)),
    }));
  });
}

function singleAnswer(estimates: Estimates, members: number): CapacityTable {
  const rows = metricRows(estimates, members);
  const words = (head: string, read: (figure: string, scope: string) => string | undefined) =>
    ({
      head,
      isText: true,
      cells: rows
        .map(({ figure, scope }) => read(figure, scope))
        .map((text) => (text === undefined ? undefined : { text })),
    }) as const;
  const phases = words('phase', (figure) => {
    const phase = phaseOf({ figure, scope: '' }) ?? estimates.peakEvent(members, figure);
    return phase?.replace('steady', 'steady state');
  });
  const intervals = rows.map(({ cell }) => (cell?.interval === undefined ? undefined : { text: cell.interval }));
  return {
    title: pointText({ ...estimates.load, members }),
    rows,
    columns: [
      { head: 'value', isMain: true, cells: rows.map(({ cell }) => cell && { text: cell.text }) },
      ...(intervals.some(Boolean) ? [{ head: 'range', cells: intervals }] : []),
      phases,
      words('basis', (figure, scope) => estimates.valueAt(members, figure, scope)?.basis),
    ],
    caveats: [],
  };
}

/** Has a row for each point. Its labels name only the axes that vary. */
function severalAnswers(study: Study, sizes: readonly number[]): CapacityTable {
  const points = sizes.flatMap((members) =>
    study.byLoad.map((estimates) => ({ ...estimates.load, members, estimates })),
  );
  const axesOf = (point: Load, isVarying: boolean): string =>
    pointText(
      Object.fromEntries(
        Object.entries(point).filter(
          ([axis]) => valuesOf(points, (each) => each[axis as keyof Load]).length > 1 === isVarying,
        ),
      ),
    );
  const columns = mainHeadlines(headlinesOf(heaviest(study), sizes.at(-1) ?? 0)).map(({ figure, name }) => {
    const all = points.map(({ estimates, members }) => estimateAt(estimates, members, figure));
    const max = Math.max(...all.map((each) => (each && 'value' in each ? each.value : 0)));
    const [unit, size] = figure === CPU ? ['% of a core', 0.01] : displayUnit(specOfName(figure)?.unit ?? '', max);
    const cells = all.map((estimate): Cell | undefined => {
      if (estimate === undefined || !('value' in estimate)) return estimate && { text: DECLINED };
      const [low, high] = estimate.between.map((end) => formatNumber(roundTo(2, end / size)));
      return {
        text: `${markOf(estimate)}${formatNumber(estimate.value / size)}${low === high ? '' : ` (${low}-${high?.replace('Infinity', 'never')})`}`,
      };
    });
    return { head: `${name}, ${unit}`, cells };
  });
  const rows = points.map((point) => ({ label: axesOf(point, true).replace(' members,', ',') }));
  const fixed = axesOf(points[0] ?? {}, false);
  const title =
    sizes.length > 1 && study.byLoad.length > 1 ? `Members, load${fixed && ` (${fixed})`}` : fixed || 'Size';
  return { title, labels: 'at', rows, columns, caveats: [] };
}

/** Gives, for one point, what a table of several has no room for. */
export function omittedOf(estimates: Estimates, members: number): string[] {
  const rows = metricRows(estimates, members).filter(
    ({ figure, scope }) => scope !== '' || WITHOUT_COLUMN.includes(figure),
  );
  const values = rows.map(({ label, cell }) => `${label} ${cell?.text}`).join(', ');
  return values === '' ? [] : [`with ${pointText({ ...estimates.load, members })}: ${values}`];
}

export function answerTable(study: Study, sizes: readonly number[]): CapacityTable {
  const isSingle = sizes.length * study.byLoad.length === 1;
  return isSingle ? singleAnswer(heaviest(study), sizes[0] ?? 0) : severalAnswers(study, sizes);
}
