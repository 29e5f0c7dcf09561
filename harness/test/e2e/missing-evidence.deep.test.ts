/**
 * Removes evidence from correct histories, or all activity. Properties that depend on it must not stay valid. See
 * history.testkit.ts.
 */
import type { HistoryLine } from '../../../domain/model/history.ts';
import {
  finalTime,
  fixtureOf,
  type HistoryEdit,
  insertInTime,
  isKind,
  type LazyFixture,
  MAP_CHANNEL,
  type Mutation,
  testMutations,
  without,
  withoutType,
  withView,
} from './history.testkit.ts';

const FAULT_FREE = fixtureOf('no fault', {});
const PARTITIONED = fixtureOf('partition', { partition: true }, { timeMs: 20_000 });
const KILLED = fixtureOf('killed', { kill: '2' }, { timeMs: 30_000, faultEveryMs: 20_000, faultForMs: 12_000 });
const FIXTURES = [FAULT_FREE, PARTITIONED, KILLED];

const withoutPhase =
  (phase: 'heal' | 'final'): HistoryEdit =>
  ({ lines }) =>
    without(lines, (line) => line.type === 'phase' && line.phase === phase);

const withoutViewsOf =
  (member: string): HistoryEdit =>
  ({ lines }) =>
    without(lines, (line) => line.type === 'view' && line.member === member && line.view !== undefined);

/** Removes full views and keeps only digests. */
const withoutFullViews: HistoryEdit = ({ lines }) =>
  lines.map((line) => {
    if (line.type !== 'view' || line.view === undefined) return line;
    const { view: _, ...rest } = line;
    return rest;
  });

/** Makes every operation on the channel fail, and removes its effects. */
const allRefused =
  (channel: string): HistoryEdit =>
  ({ lines }) => {
    const ops = new Set(lines.flatMap((line) => (line.type === 'invoke' && line.channel === channel ? [line.op] : [])));
    return lines.flatMap((line): HistoryLine[] => {
      if (line.type === 'ok' || line.type === 'info') {
        if (!ops.has(line.op)) return [line];
        const { value: _, ...rest } = line;
        return [{ ...rest, type: 'fail', error: 'refused' }];
      }
      if (line.type === 'observe' && line.channel === channel) return [];
      if (line.type === 'view' && line.channel === channel) {
        return [line.view === undefined ? { ...line, digest: '0' } : withView(line, channel === MAP_CHANNEL ? {} : [])];
      }
      return [line];
    });
  };

const neverInvoked =
  (channel: string): HistoryEdit =>
  (fixture, random) => {
    const ops = new Set(
      fixture.lines.flatMap((line) => (line.type === 'invoke' && line.channel === channel ? [line.op] : [])),
    );
    return without(allRefused(channel)(fixture, random) ?? [], (line) => 'op' in line && ops.has(line.op));
  };

const unexpectedCrash: HistoryEdit = (fixture) => {
  const end = finalTime(fixture.lines);
  return insertInTime(fixture.lines, {
    type: 'member',
    time: end - 1,
    member: 'n2',
    life: 1,
    event: 'crash',
    reason: 'unexpected: exit code 1',
  });
};

const unplannedKill: HistoryEdit = (fixture) =>
  insertInTime(fixture.lines, {
    type: 'member',
    time: finalTime(fixture.lines) - 1,
    member: 'n2',
    life: 1,
    event: 'crash',
    reason: 'killed',
  });

const MEMBERSHIP_CONVERGENCE = ['convergence', 'swim'] as const;
const MAP_CONVERGENCE = ['convergence', MAP_CHANNEL] as const;
const REGISTER = ['lost-writes', 'phantom-values', 'stale-reads', 'version-order'];
const LIVENESS = [MEMBERSHIP_CONVERGENCE, MAP_CONVERGENCE, 'lost-writes', 'broadcast-safety', 'refutation', 'coverage'];
const noStatuses: HistoryEdit = ({ lines }) => without(without(lines, isKind('status')), isKind('recall'));
const noDeliveries: HistoryEdit = ({ lines }) => without(lines, isKind('deliver'));
const noApplies: HistoryEdit = ({ lines }) => without(lines, isKind('apply'));

const ROWS: readonly (readonly [edit: string, make: HistoryEdit, by: Mutation['by'], on?: readonly LazyFixture[]])[] = [
  [
    'no observations',
    withoutType('observe'),
    ['version-order', 'delivery', 'coverage', 'refutation', 'broadcast-safety'],
  ],
  ['no observations of a kill', withoutType('observe'), ['detection'], [KILLED]],
  ['no statuses', noStatuses, ['coverage', 'refutation']],
  ['no statuses after a kill', noStatuses, ['detection'], [KILLED]],
  ['no deliveries', noDeliveries, ['delivery', 'broadcast-safety', 'coverage']],
  ['no applications', noApplies, ['version-order']],
  ['no views', withoutType('view'), [MEMBERSHIP_CONVERGENCE, MAP_CONVERGENCE, 'lost-writes']],
  ['no full views', withoutFullViews, [MEMBERSHIP_CONVERGENCE, 'lost-writes']],
  ['no last views of one member', withoutViewsOf('n2'), [MEMBERSHIP_CONVERGENCE, MAP_CONVERGENCE, 'lost-writes']],
  ['no members', withoutType('member'), [...LIVENESS, 'no-crash']],
  ['no members in a kill', withoutType('member'), ['detection'], [KILLED]],
  [
    'no operations',
    withoutType('invoke', 'ok', 'fail', 'info'),
    ['lost-writes', 'phantom-values', 'stale-reads', 'delivery', 'coverage', 'broadcast-safety'],
  ],
  ['no responses', withoutType('ok', 'fail', 'info'), ['stale-reads']],
  ['writes and reads refused', allRefused(MAP_CHANNEL), [MAP_CONVERGENCE, ...REGISTER]],
  ['writes and reads never asked for', neverInvoked(MAP_CHANNEL), [MAP_CONVERGENCE, ...REGISTER]],
  ['broadcasts refused', allRefused('rumor'), ['delivery', 'coverage']],
  ['broadcasts never asked for', neverInvoked('rumor'), ['delivery', 'coverage']],
  ['reliable broadcasts refused', allRefused('bracha'), ['broadcast-safety']],
  ['reliable broadcasts never asked for', neverInvoked('bracha'), ['broadcast-safety']],
  ['no final phase', withoutPhase('final'), LIVENESS],
  ['no heal', withoutPhase('heal'), LIVENESS],
  ['no phases', withoutType('phase'), LIVENESS],
  ['no end', withoutType('end'), LIVENESS],
  ['no final phase after a kill', withoutPhase('final'), ['detection'], [KILLED]],
  ['no end after a kill', withoutType('end'), ['detection'], [KILLED]],
  ['an empty history', () => [], [...LIVENESS, ...REGISTER, 'delivery', 'no-crash']],
  ['one that died by itself', unexpectedCrash, ['no-crash'], [FAULT_FREE, PARTITIONED]],
  ['one that was killed by nobody', unplannedKill, ['no-crash'], [FAULT_FREE, PARTITIONED]],
];

testMutations(
  ROWS.map(([edit, make, by, on = FIXTURES]): Mutation => {
    return { edit, make, because: 'what it needs is missing', by, verdict: 'not green', on };
  }),
);
