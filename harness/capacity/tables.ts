/** The tables of `capacity`: estimates by cluster size, the test of the fits, and the SLOs. */

import { BYTE_COUNTS } from '../facts/bandwidth.ts';
import { busiestKey } from '../facts/metrics/declarations/bandwidth.ts';
import { CROSS_REGION } from '../facts/metrics/declarations/cross-region.ts';
import { formatReading } from '../facts/metrics/format-metric.ts';
import { splitStatistic } from '../model/results/measurements.ts';
import { formatChange, formatNumber } from '../util/format.ts';
import {
  type CapacityTable,
  type Caveat,
  type Column,
  cellOf,
  compacted,
  DECLINED,
  exact,
  headingOf,
  titleOf,
  totalCell,
} from './cells.ts';
import { CPU, DETECTION, type Estimates, HEADLINE_LATENCIES, MEAN, MEMORY, PEAK, payloadOf } from './estimates.ts';
import type { HoldOut } from './growth.ts';
import type { SloAnswer } from './largest-cluster.ts';
import { pointText } from './load.ts';
import type { CapacityRequest } from './request.ts';
import { COPIES, PEAK_EVENTS, PEERS, PHASE_SCOPES, rowsOf } from './rows.ts';
import { limitsOf, verdictOn } from './validation.ts';

const MESSAGE_RATE = 'messages_per_member_second';

/** Returns the protocols, or a real system's transports, into which the mean is split. */
export function partsOf({ protocols, system }: CapacityRequest, { capacity }: Estimates): string[] {
  const parts = system === undefined ? protocols : [...capacity.sentOnWire.keys()];
  return parts.length > 1 ? [...parts] : [];
}

/** Builds tables that have a row for each size. */
class SizeTables {
  readonly #request: CapacityRequest;
  readonly #estimates: Estimates;
  readonly #sizes: readonly number[];

  constructor(request: CapacityRequest, estimates: Estimates, sizes: readonly number[]) {
    this.#request = request;
    this.#estimates = estimates;
    this.#sizes = sizes;
  }

  column(head: string, figure: string, { scope = '', isMain = false } = {}): Column {
    return { head, isMain, cells: this.#sizes.map((members) => cellOf(this.#estimates.at(members, figure, scope))) };
  }

  /** Theory describes a single protocol, not a mix. */
  theory(figure: string): Column {
    const { rows, theory } = this.#estimates.capacity;
    const isMixed = new Set(rows.filter((row) => row.figure === figure).map(({ scope }) => scope)).size > 2;
    const cells = this.#sizes.map((members) => {
      const expected = theory.find((each) => each.figure === figure && each.members === members);
      return expected === undefined || isMixed ? undefined : { text: exact(figure, expected.value) };
    });
    return { head: 'theory', cells };
  }

  /** The caveats are those of `figure`: how its model was validated, and why it is not extrapolated. */
  table(title: string, figure: string | undefined, columns: readonly Column[], isDetail?: true): CapacityTable[] {
    const estimates = this.#estimates;
    const rows = this.#sizes.map((members) => ({
      label: formatNumber(members),
      note: estimates.basisAt(members, figure),
    }));
    const caveats = figure === undefined || isDetail ? [] : caveatsOf(this.#request, estimates, figure, this.#sizes);
    return compacted({ title, rows, columns, caveats, ...(isDetail && { isDetail }) });
  }
}

function caveatsOf(request: CapacityRequest, estimates: Estimates, figure: string, sizes: readonly number[]): Caveat[] {
  const verdict = verdictOn(request, estimates, { members: sizes.at(-1) ?? 0, figure });
  const reasons = sizes.flatMap((members) => {
    const estimate = estimates.at(members, figure);
    return estimate !== undefined && 'declined' in estimate ? [`${DECLINED}: ${estimate.declined}`] : [];
  });
  return [
    ...(verdict === undefined ? [] : [{ text: verdict.text, isWarning: verdict.status !== 'validated' }]),
    ...[...new Set([...reasons, ...limitsOf(request, figure)])].map((text) => ({
      text,
      isWarning: true,
    })),
  ];
}

export function sizeTables(request: CapacityRequest, estimates: Estimates, sizes: readonly number[]): CapacityTable[] {
  const build = new SizeTables(request, estimates, sizes);
  const directions = ({ sent, received }: { sent: string; received: string }): Column[] => [
    build.column('wire sent', sent, { isMain: true }),
    build.column('wire received', received),
    build.column('payload sent', payloadOf(sent)),
  ];
  const events = sizes.map((members) => estimates.peakEvent(members, PEAK.sent)).map((text) => text && { text });
  const totals = Object.entries({ 'wire sent': MEAN.sent, 'between regions': CROSS_REGION.wireBytes }).map(
    ([head, figure]) => ({
      head,
      isMain: true,
      cells: sizes.map((members) => totalCell(estimates.at(members, figure), members)),
    }),
  );
  const parts = partsOf(request, estimates).map((scope) => build.column(scope, MEAN.sent, { scope }));
  const latencies = HEADLINE_LATENCIES.filter((figure) =>
    rowsOf(estimates.capacity, figure).some(({ max }) => max > 0),
  ).flatMap((figure) => {
    const statistics = figure === DETECTION ? ['p50', 'p90', 'max'] : ['p50', 'p99'];
    const columns = statistics.map((name) =>
      build.column(name, `${splitStatistic(figure).key}.${name}`, { isMain: name !== 'p90' }),
    );
    return build.table(headingOf(figure), figure, [...columns, build.theory(figure)]);
  });
  const scope = PHASE_SCOPES.bootstrap;
  const bootstrap = [
    build.column('time', 'forming_ms'),
    build.column('wire peak sent', PEAK.sent, { scope, isMain: true }),
    build.column('received', PEAK.received, { scope }),
  ];
  const [, sent = '', , received = ''] = BYTE_COUNTS.map(busiestKey);
  const byEvent = PEAK_EVENTS.map((event) => build.column(event, PEAK.sent, { scope: PHASE_SCOPES[event] }));
  return [
    ...build.table('Mean per member', MEAN.sent, directions(MEAN)),
    ...build.table('Peak of one member', PEAK.sent, [
      ...directions(PEAK),
      { head: 'event', isText: true, cells: events },
    ]),
    ...build.table('Resources of a member', CPU, [
      build.column('mean CPU', CPU, { isMain: true }),
      build.column('busiest', `busiest_${CPU}`),
      build.column('most memory', MEMORY, { isMain: true }),
    ]),
    ...latencies,
    ...(['crash', 'restart'] as const).flatMap((phase) =>
      build.table(
        `After the ${phase}`,
        undefined,
        TESTED_UNDER_LOAD.map(([head, figure]) => build.column(head, figure, { scope: PHASE_SCOPES[phase] })),
      ),
    ),
    ...build.table('Fanout of a member', undefined, [
      build.column('copies per message', COPIES, { isMain: true }),
      build.column('peers', PEERS),
    ]),
    ...build.table('Whole cluster', undefined, totals),
    ...build.table('Wire mean by protocol', undefined, parts),
    ...build.table('Bootstrap, all at once', undefined, bootstrap),
    ...build.table('Wire peak sent, by event', PEAK.sent, byEvent, true),
    ...build.table('Mean of the busiest member', sent, directions({ sent, received }).slice(0, 2), true),
    ...build.table(
      'Messages sent per member',
      MESSAGE_RATE,
      [build.column('mean', MESSAGE_RATE), build.theory(MESSAGE_RATE)],
      true,
    ),
  ];
}

const TESTED_UNDER_LOAD = [
  ['CPU', CPU],
  ['memory', MEMORY],
  ['dissemination p99', 'broadcast_all_ms.p99'],
  ['write propagation p99', 'write_all_ms.p99'],
] as const;

const TESTED = [
  ['wire mean sent', MEAN.sent],
  ['wire peak sent', PEAK.sent],
  ['wire peak received', PEAK.received],
  ...HEADLINE_LATENCIES.map((figure) => [`${titleOf(figure)} ${splitStatistic(figure).statistic}`, figure] as const),
  ...TESTED_UNDER_LOAD,
] as const;

/** How well the fits predict the points that they have not seen. */
export function holdOutTables(estimates: Estimates): CapacityTable[] {
  const tests = TESTED.flatMap(([label, figure]) =>
    estimates.testsOf(figure).map((test) => ({ label, figure, ...estimates.sampled?.reference, ...test })),
  );
  return [...new Set(tests.map(pointText))].flatMap((point) =>
    holdOutTable(
      estimates,
      point,
      tests.filter((test) => pointText(test) === point),
    ),
  );
}

function holdOutTable(
  estimates: Estimates,
  point: string,
  tests: readonly (HoldOut & { label: string; figure: string })[],
): CapacityTable[] {
  const column = (head: string, text: (test: (typeof tests)[number]) => string): Column => ({
    head,
    cells: tests.map((test) => ({ text: text(test) })),
  });
  const predicted = tests.map((test) => ({
    text: `~${exact(test.figure, test.value)}`,
    interval: formatReading(test.figure, test),
  }));
  return compacted({
    title: `Test at ${point}`,
    rows: tests.map(({ label }) => ({ label })),
    columns: [
      { head: 'predicted', isMain: true, cells: predicted },
      column(estimates.runBasis, ({ figure, actual }) => exact(figure, actual)),
      column('error', ({ error }) => (Number.isFinite(error) ? formatChange(error) : '-')),
      { ...column('inside', ({ isInside }) => (isInside ? 'yes' : 'no')), isText: true },
      { ...column('fit', ({ isWithinTolerance }) => (isWithinTolerance ? 'used' : 'declined')), isText: true },
    ],
    caveats: [],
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
