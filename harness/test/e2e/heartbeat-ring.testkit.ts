/**
 * A membership protocol without lives, with seeded bugs. Members gossip a table of heartbeats, and a member whose
 * heartbeat has not grown within the timeout is dead. Crashed members stay listed; one that leaves becomes a tombstone.
 */
import { guaranteed } from '../../../impl/primitives/common-claims.ts';
import type { Conditions, Context, MemberStatus, Protocol } from '../../../impl/protocol.ts';

/**
 * `wall-clock`: heartbeats are wall-clock times. `forgets`: tombstones expire. `blind`: nobody is ever marked dead.
 * `hasty`: a member that is still joining leaves without a word.
 */
export type RingBug = 'wall-clock' | 'forgets' | 'blind' | 'hasty';

const ROUND_MS = 500;
/** A member is joining, and listed as suspect, for its first few heartbeats. */
const JOINING_BEATS = 3;
const TIMEOUT_MS = 6000;
const TOMBSTONE_MS = 10_000;

type Table = Record<string, { readonly beat: number; readonly leftAt: number | undefined }>;

interface State {
  readonly table: Table;
  /** When each entry last changed, on the monotonic clock. */
  readonly changedAt: Record<string, number>;
  readonly statuses: Record<string, MemberStatus>;
}

const beyond = (_: unknown, { wallErrorMs }: Conditions) => (wallErrorMs > 1000 ? 'a clock is wrong' : undefined);

export function heartbeatRing(bug?: RingBug): Protocol<State, Table, { alive: string[] }, object> {
  const merge = (state: State, table: Table, ctx: Context<Table>): void => {
    for (const [name, entry] of Object.entries(table)) {
      if (entry.beat <= (state.table[name]?.beat ?? 0)) continue;
      state.table[name] = entry;
      state.changedAt[name] = ctx.monotonic();
    }
  };
  const report = ({ table, changedAt, statuses }: State, ctx: Context<Table>): void => {
    for (const [subject, { beat, leftAt }] of Object.entries(table)) {
      const hasLeft = leftAt !== undefined;
      const ageMs = bug === 'wall-clock' ? ctx.now() - beat : ctx.monotonic() - (changedAt[subject] ?? 0);
      const healthy = beat <= JOINING_BEATS ? 'suspect' : 'alive';
      const status = hasLeft ? 'left' : ageMs > TIMEOUT_MS && bug !== 'blind' ? 'dead' : healthy;
      if (hasLeft && bug === 'forgets' && ctx.now() - leftAt > TOMBSTONE_MS) delete table[subject];
      if (statuses[subject] === status) continue;
      statuses[subject] = status;
      // As for a library, only the line about the member itself has a life.
      ctx.emit({ kind: 'status', subject, subjectLife: subject === ctx.self ? ctx.life : 0, status, incarnation: 0 });
      if (hasLeft) ctx.emit({ kind: 'forget', subject });
    }
  };
  return {
    name: 'ring',
    summary: 'heartbeats without lives',
    source: 'own',
    caveat: 'it is only a model',
    role: 'membership',
    workloads: ['membership'],
    settings: {},
    converges: true,
    claims: [
      guaranteed('detection', { statement: 'Crashes are detected.', source: 'own', beyond }),
      guaranteed('graceful-leave', { statement: 'Leaves are announced.', source: 'own' }),
    ],
    bounds: () => ({ detectionMs: TIMEOUT_MS + 3000, convergenceMs: TIMEOUT_MS + 3000 }),
    retentionMs: (_, { hasLeft }) => (hasLeft === true ? TOMBSTONE_MS : Infinity),
    init: () => ({ table: {}, changedAt: {}, statuses: {} }),
    handle(state, event, ctx) {
      if (event.type === 'message') merge(state, event.message, ctx);
      else if (event.type === 'operation') ctx.reply(event.id, { type: 'ok', value: null });
      else if (event.type === 'leave' && bug === 'hasty' && state.statuses[ctx.self] === 'suspect') return;
      else if (state.table[ctx.self]?.leftAt === undefined) {
        const beat = bug === 'wall-clock' ? ctx.now() : (state.table[ctx.self]?.beat ?? 0) + 1;
        merge(state, { [ctx.self]: { beat, leftAt: event.type === 'leave' ? ctx.now() : undefined } }, ctx);
        report(state, ctx);
        for (const peer of ctx.roster) if (peer !== ctx.self) ctx.send(peer, { ...state.table });
        ctx.setTimer(ROUND_MS, null);
      }
    },
    view: ({ statuses }) => ({
      alive: Object.keys(statuses)
        .filter((name) => statuses[name] === 'alive')
        .sort(),
    }),
    decode: (raw) => raw as Table,
    kindOf: () => 'table',
  };
}
