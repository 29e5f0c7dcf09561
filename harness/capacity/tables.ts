/** The tables of `capacity`: estimates by cluster size, the test of the fits, and the SLOs. */

import { formatReading } from '../../domain/facts/metrics/format-metric.ts';
import { CROSS_REGION } from '../../domain/model/results/cross-region.ts';
import { splitStatistic } from '../../domain/model/results/measurements.ts';
import { capitalize, formatChange, formatNumber } from '../../util/format.ts';
import type { Headline } from './answer.ts';
import {
  type CapacityTable,
  type Caveat,
  type Column,
  cellOf,
  compacted,
  DECLINED,
  exact,
  titleOf,
  totalCell,
} from './cells.ts';
import { CPU, DETECTION, type Estimates, HEADLINE_LATENCIES, MEAN, MEMORY, PEAK, payloadOf } from './estimates.ts';
import type { SloAnswer } from './largest-cluster.ts';
import { pointText } from './load.ts';
import type { CapacityRequest } from './request.ts';
import { COPIES, PEERS, PHASE_SCOPES, rowsOf } from './rows.ts';
import { limitsOf, verdictOn } from './validation.ts';

const AFTER_EVENT = {
  peak: PEAK.sent,
  CPU,
  memory: MEMORY,
  'dissemination p99': 'broadcast_all_ms.p99',
  'write propagation p99': 'write_all_ms.p99',
};

/** Says how a metric's model was validated, and why it is not extrapolated. */
function caveatsOf(request: CapacityRequest, estimates: Estimates, figure: string, sizes: readonly number[]): Caveat[] {
  const verdict = verdictOn(request, estimates, { members: sizes.at(-1) ?? 0, figure });
  const reasons = sizes.flatMap((members) => {
    const estimate = estimates.at(members, figure);
    return estimate !== undefined && 'declined' in estimate ? [`${DECLINED}: ${estimate.declined}`] : [];
  });
  return [
    ...(verdict === undefined ? [] : [{ text: verdict.text, isWarning: verdict.status !== 'validated' }]),
    ...[...new Set([...reasons, ...limitsOf(request, figure)])].map((text) => ({ text, isWarning: true })),
  ];
}

/** Each has a row for each size. */
export function sizeTables(request: CapacityRequest, estimates: Estimates, sizes: readonly number[]): CapacityTable[] {
  const { capacity } = estimates;
  /** Takes the metrics by their heads. The first is the main one. */
  const columns = (figures: Readonly<Record<string, string>>, scope = '', format = cellOf): Column[] =>
    Object.entries(figures).map(([head, figure], index) => ({
      head,
      isMain: (index === 0 && scope === '') || /^(p99|max)$/.test(head),
      cells: sizes.map((members) => format(estimates.at(members, figure, scope))),
    }));
  const table = (title: string, columns: readonly Column[], figure?: string): CapacityTable[] => {
    const rows = sizes.map((members) => ({ label: formatNumber(members), note: estimates.basisAt(members, figure) }));
    return compacted({ title, rows, columns, caveats: figure ? caveatsOf(request, estimates, figure, sizes) : [] });
  };
  const directions = ({ sent, received }: typeof MEAN | typeof PEAK): Column[] =>
    columns({ 'wire sent': sent, 'wire received': received, 'payload sent': payloadOf(sent) });
  const latencies = HEADLINE_LATENCIES.flatMap((figure) => {
    if (rowsOf(capacity, figure).every(({ max }) => max === 0)) return [];
    const statistics = figure === DETECTION ? ['p50', 'p90', 'max'] : ['p50', 'p99'];
    const figures = Object.fromEntries(statistics.map((name) => [name, `${splitStatistic(figure).key}.${name}`]));
    // Theory describes a single protocol, not a mix.
    const isMixed = new Set(capacity.rows.filter((row) => row.figure === figure).map(({ scope }) => scope)).size > 2;
    const cells = sizes.map((members) => {
      const expected = capacity.theory.find((each) => each.figure === figure && each.members === members);
      return expected === undefined || isMixed ? undefined : { text: exact(figure, expected.value) };
    });
    return table(capitalize(titleOf(figure)), [...columns(figures), { head: 'theory', cells }], figure);
  });
  const events = sizes.map((members) => estimates.peakEvent(members, PEAK.sent)).map((text) => text && { text });
  const parts = request.system === undefined ? request.protocols : [...capacity.sentOnWire.keys()];
  const peaks = { 'wire peak sent': PEAK.sent, received: PEAK.received };
  return [
    table('Mean per member', directions(MEAN), MEAN.sent),
    table('Peak of one member', [...directions(PEAK), { head: 'event', isText: true, cells: events }], PEAK.sent),
    table('Resources of a member', columns({ 'mean CPU': CPU, busiest: `busiest_${CPU}`, 'most memory': MEMORY }), CPU),
    latencies,
    table('After the crash', columns(AFTER_EVENT, PHASE_SCOPES.crash)),
    table('After the restart', columns(AFTER_EVENT, PHASE_SCOPES.restart)),
    table('Fanout of a member', columns({ 'copies per message': COPIES, peers: PEERS })),
    table(
      'Whole cluster',
      columns({ 'wire sent': MEAN.sent, 'between regions': CROSS_REGION.wireBytes }, '', totalCell),
    ),
    table(
      'Wire mean by protocol',
      parts.length > 1 ? parts.flatMap((part) => columns({ [part]: MEAN.sent }, part)) : [],
    ),
    table('Bootstrap, all at once', [...columns({ time: 'forming_ms' }), ...columns(peaks, PHASE_SCOPES.bootstrap)]),
  ].flat();
}

/** How well the fits of the answer's metrics predict the points that they have not seen. */
export function holdOutTables(estimates: Estimates, headlines: readonly Headline[]): CapacityTable[] {
  const all = headlines.flatMap((headline) => {
    const test = estimates.growth(headline.figure)?.holdOut;
    return test ? { ...headline, ...test } : [];
  });
  return Array.from(Map.groupBy(all, pointText), ([point, tests]) => {
    const column = (head: string, text: (test: (typeof tests)[number]) => string): Column => ({
      head,
      cells: tests.map((test) => ({ text: text(test) })),
    });
    const columns = [
      column('predicted', ({ figure, value }) => `~${exact(figure, value)}`),
      column('range', (test) => formatReading(test.figure, test)),
      column(estimates.runBasis, ({ figure, actual }) => exact(figure, actual)),
      column('error', ({ error }) => (Number.isFinite(error) ? formatChange(error) : '-')),
    ];
    return { title: `Test at ${point}`, rows: tests.map(({ name }) => ({ label: name })), columns, caveats: [] };
  });
}

export function sloTable(request: CapacityRequest, estimates: Estimates, { limits }: SloAnswer): CapacityTable {
  const largest = limits.map((limit) => ({
    text: !limit.isEvaluated ? 'not evaluated' : limit.largest === null ? 'none' : formatNumber(limit.largest),
  }));
  const caveats = limits.map(({ metric, reason, isEvaluated, largest }) => {
    const at = { members: largest ?? estimates.largestRun, figure: metric.split('/').at(-1) ?? '' };
    const warning = isEvaluated ? verdictOn(request, estimates, at)?.warning : undefined;
    return {
      text: `${metric}: ${reason}${warning ? `; ${warning}` : ''}`,
      isWarning: !isEvaluated || warning !== undefined,
    };
  });
  return {
    title: 'SLO',
    rows: limits.map(({ metric }) => ({ label: metric })),
    columns: [
      { head: 'threshold', cells: limits.map(({ threshold }) => ({ text: threshold })) },
      { head: 'largest cluster', cells: largest },
    ],
    caveats,
  };
}
