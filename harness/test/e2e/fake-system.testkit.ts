/** Runs the director and the checkers on a fake real system with flaws, in virtual time. */

import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import type { Cluster, ClusterEvents } from '../../../domain/model/cluster.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { completeAdapter } from '../../adapters/custom-adapter.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { runPlanSync } from '../../run/run-plan.ts';
import { propertyOf, requestOf } from './scenario.testkit.ts';

export const MS = 1e6;
const MEMBERS = ['n1', 'n2', 'n3'];
export const [KILL_MS, RESTART_MS, HEAL_MS, CONVERGENCE_MS] = [2000, 6000, 10_000, 8000];
export const LOG = ['opening the store', 'waiting for data/LOCK'];

export const STORE = completeAdapter(
  {
    name: 'store',
    program: 'store',
    command: () => ({ args: [] }),
    connect: () => ({ view: () => ({}), operate: () => ({ type: 'ok' }), close: () => undefined }),
    workloads: ['membership', 'register', 'g-set'],
    bounds: () => ({ detectionMs: 2000, refutationMs: 1000, convergenceMs: CONVERGENCE_MS }),
    retentionMs: 1000,
    claims: ['convergence', 'detection', 'accuracy', 'ghosts'].map((property) => ({
      property,
      strength: 'guaranteed',
      statement: 'for the test',
      source: 'own',
    })),
  },
  'store.mjs',
);

export interface Flaws {
  /** These are killed, and restarted. */
  readonly killed?: readonly string[];
  /** How long a restarted process takes to respond. */
  readonly restartMs?: number;
  /** A restarted process joins its peers, even if it does not respond to the adapter. */
  readonly rejoins?: boolean;
  /** When n2 responds neither to the adapter nor to its peers. */
  readonly silence?: readonly [fromMs: number, untilMs: number];
  /** Its peers briefly mark n2 dead, although it responds. */
  readonly falsePositiveAtMs?: number;
  /** Until then, no member returns a key. */
  readonly unreadableUntilMs?: number;
  /** n3 returns other values. */
  readonly hasStaleReplica?: boolean;
  readonly workload?: string;
  /** How the killed members come back. */
  readonly restart?: string;
  /** How a request fails, if it does. */
  fails?(request: { member: string; f: string; key: unknown; atMs: number }): 'fail' | 'info' | 'hang' | false;
  /** When the host stalls. */
  readonly stall?: readonly [fromMs: number, untilMs: number];
}

export function planFor({
  killed = [],
  unreadableUntilMs,
  hasStaleReplica,
  fails,
  workload = 'register',
  restart = 'with-state',
}: Flaws): Plan {
  const hasData = unreadableUntilMs !== undefined || hasStaleReplica || fails;
  const kill = { id: 'kill-1', type: 'kill', atMs: KILL_MS, untilMs: RESTART_MS, restart };
  const request = requestOf(
    '1',
    {},
    {
      nodes: MEMBERS.length,
      timeMs: HEAL_MS,
      protocols: [STORE.name],
      workloads: [hasData ? workload : 'membership'],
      plannedFaults: killed.length === 0 ? [] : [{ ...kill, targets: killed } as PlannedFault],
    },
  );
  const { probes: _, idle: __, ...plan } = makePlan(request, { ...PLAN_CATALOG, protocols: [STORE] });
  return plan;
}

function fakeCluster(events: ClusterEvents, flaws: Flaws): Cluster {
  const { restartMs = 100, rejoins, silence, falsePositiveAtMs, unreadableUntilMs = 0, hasStaleReplica } = flaws;
  const queue: { readonly time: number; readonly callback: () => void }[] = [];
  const [running, responding, joined] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const values: Record<string, Data> = {};
  let [now, isOver] = [0, false];
  const at = (time: number, callback: () => void): void => {
    const index = queue.findIndex((each) => each.time > Math.max(now, time));
    queue.splice(index < 0 ? queue.length : index, 0, { time: Math.max(now, time), callback });
  };
  const after = (ms: number, callback: () => void): void => at(now + ms * MS, callback);
  const report = (observer: string, subject: string): void => {
    const status = joined.has(subject) ? 'alive' : 'dead';
    if (!responding.has(observer)) return;
    const entry = { kind: 'entry', id: subject, subject, status: joined.has(subject) ? 'alive' : 'removed' } as const;
    events.observe(observer, 1, STORE.name, entry, now);
    if (observer !== subject)
      events.observe(observer, 1, STORE.name, { kind: 'status', subject, subjectLife: 0, status, incarnation: 0 }, now);
  };
  const setJoined = (member: string, isJoined: boolean): void => {
    joined[isJoined ? 'add' : 'delete'](member);
    for (const observer of MEMBERS) report(observer, member);
  };
  const failReads = (member: string, port = 40_000): void => {
    if (!running.has(member) || responding.has(member)) return;
    events.process?.(member, { type: 'error', call: 'view', error: `connection from port ${port} refused` });
    after(500, () => failReads(member, port + 1));
  };
  const exit = (member: string): void => {
    running.delete(member);
    responding.delete(member);
    events.process?.(member, { type: 'state', log: LOG, ports: [7946] });
    events.down(member, 1, now, true, 'SIGKILL');
  };
  const setResponding = (isResponding: boolean): void => {
    responding[isResponding ? 'add' : 'delete']('n2');
    events.process?.('n2', { type: 'responsiveness', isResponding, forMs: 0 });
    failReads('n2');
    after(500, () => setJoined('n2', responding.has('n2')));
  };
  for (const [index, ms] of silence?.entries() ?? []) at(ms * MS, () => setResponding(index === 1));
  if (falsePositiveAtMs !== undefined)
    for (const ms of [0, 500]) at((falsePositiveAtMs + ms) * MS, () => setJoined('n2', ms > 0));
  const [stallMs, stallEndMs] = flaws.stall ?? [0, 0];
  for (let ms = stallMs; ms < stallEndMs; ms += 1000)
    at((ms + 1000) * MS, () => events.lateness?.({ type: 'lateness', time: now, since: ms * MS, lateMs: 900 }));
  const cluster: Partial<Cluster> = {
    kind: 'netns',
    now: () => now,
    at,
    start(member, life, boot) {
      running.add(member);
      after(1, () => failReads(member));
      if (boot > 1 && rejoins) after(100, () => setJoined(member, true));
      after(boot > 1 ? restartMs : 0, () => {
        responding.add(member);
        events.up(member, life, boot, now);
        setJoined(member, true);
        for (const subject of joined) report(member, subject);
      });
    },
    kill(member) {
      after(1, () => exit(member));
      after(1000, () => setJoined(member, false));
    },
    stop: (member) => after(1, () => exit(member)),
    setFaults: () => undefined,
    invoke: (member, operation, _channel, f, argument) =>
      after(1, () => {
        if (!responding.has(member)) return;
        const { key, value = null } = fieldsOf(argument);
        const failure = flaws.fails?.({ member, f, key, atMs: now / MS });
        if (failure === 'hang') return;
        if (failure) return events.reply(member, operation, { type: failure, error: 'no' }, now);
        if (typeof key === 'string' && f !== 'read') values[key] = f === 'write' ? value : null;
        const found = typeof key === 'string' ? { value: values[key] ?? null } : { alive: [...joined].sort() };
        events.reply(member, operation, { type: 'ok', value: found }, now);
      }),
    poll: (member, round, isFull) =>
      after(1, () => {
        if (!responding.has(member)) return;
        const isStale = hasStaleReplica && member === 'n3';
        const own = isStale ? Object.fromEntries(Object.keys(values).map((key) => [key, null])) : values;
        const view = { alive: [...joined].sort(), suspect: [], values: now < unreadableUntilMs * MS ? {} : { ...own } };
        events.view(member, 1, round, STORE.name, JSON.stringify(view), isFull ? view : undefined, now);
      }),
    effects: () => ({}),
    finish() {
      isOver = true;
    },
    run() {
      for (let next = queue.shift(); next !== undefined && !isOver; next = queue.shift()) {
        if (next.time > 600_000 * MS) throw new Error('the run does not end');
        now = next.time;
        next.callback();
      }
    },
  };
  return cluster as Cluster;
}

export function run(flaws: Flaws, plan = planFor(flaws)) {
  const lines: HistoryLine[] = [];
  const { properties } = runPlanSync({
    plan,
    cluster: 'netns',
    open: ({ events }) => fakeCluster(events, flaws),
    deps: { ...ANALYZER_DEPENDENCIES, protocols: [STORE] },
    record: (line) => lines.push(line),
  });
  const having = (wanted: string) => properties.filter(({ verdict }) => verdict === wanted).map(({ name }) => name);
  const finalsMs = lines.flatMap((line) => (line.type === 'phase' && line.phase === 'final' ? line.time / MS : []));
  const property = (name: string) => propertyOf(properties, name);
  return { lines, properties, property, finalsMs, invalid: having('invalid'), unknown: having('unknown') };
}
