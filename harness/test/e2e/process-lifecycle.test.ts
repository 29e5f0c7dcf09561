/**
 * The director and the checkers on a fake real system in virtual time, whose processes hang, start slowly, or cannot
 * read their keys.
 */
import { describe, expect, test } from 'vitest';
import type { Data } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { fieldsOf } from '../../facts/data-fields.ts';
import type { Cluster, ClusterEvents } from '../../model/cluster.ts';
import type { HistoryLine } from '../../model/history.ts';
import type { Plan } from '../../model/plan.ts';
import { evidenceOf, harmOf, titleOf } from '../../model/results/harm.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { environmentOf } from '../../run/run-and-store.ts';
import { runPlanSync } from '../../run/run-plan.ts';
import { lineProblem } from '../../run/store/history-validation.ts';
import { completeAdapter } from '../../subjects/adapter/custom-adapter.ts';
import { planOf, propertyOf, requestOf } from './scenario.testkit.ts';

const MS = 1e6;
const MEMBERS = ['n1', 'n2', 'n3'];
const [KILL_MS, RESTART_MS, HEAL_MS, CONVERGENCE_MS] = [2000, 6000, 10_000, 8000];
const LOG = ['opening the store', 'waiting for data/LOCK'];

const STORE = completeAdapter(
  {
    name: 'store',
    program: 'store',
    command: () => ({ args: [] }),
    connect: () => ({ view: () => ({}), operate: () => ({ type: 'ok' }), close: () => undefined }),
    workloads: ['membership', 'register'],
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

interface Flaws {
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
}

function planFor({ killed = [], unreadableUntilMs, hasStaleReplica }: Flaws): Plan {
  const hasData = unreadableUntilMs !== undefined || hasStaleReplica;
  const kill = { id: 'kill-1', type: 'kill', atMs: KILL_MS, untilMs: RESTART_MS, restart: 'with-state' };
  const request = requestOf(
    '1',
    {},
    {
      nodes: MEMBERS.length,
      timeMs: HEAL_MS,
      protocols: [STORE.name],
      workloads: [hasData ? 'register' : 'membership'],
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

function run(flaws: Flaws, plan = planFor(flaws)) {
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

const eventsOf = (lines: readonly HistoryLine[], member: string): string[] =>
  lines.flatMap((line) =>
    (line.type === 'process' || line.type === 'member') && line.member === member ? line.event : [],
  );

const NEVER = Number.POSITIVE_INFINITY;

describe('a restarted process that never responds', () => {
  const flaws = { killed: ['n2'], restartMs: NEVER };

  test("violates responsiveness alone, with the adapter's error and the end of its log", () => {
    const { invalid, unknown, property } = run(flaws);
    expect({ invalid, unknown }).toEqual({ invalid: ['responsiveness'], unknown: [] });
    const { forms, witness } = property('responsiveness');
    expect(forms).toMatchObject([{ form: 'never', count: 1 }]);
    expect(witness?.lines).toMatchObject([
      { event: 'start', member: 'n2', time: RESTART_MS * MS },
      { event: 'error', call: 'view', error: 'connection from port 40000 refused' },
      { event: 'state', log: LOG, ports: [7946] },
    ]);
    expect(fieldsOf(witness?.lines[1]).count).toBeGreaterThan(20);
    expect(evidenceOf(witness).join('\n')).toMatch(/n1, n3 did not hear from it.*port 40000.*7946.*data\/LOCK$/s);
  });

  test('has not crashed', () => {
    const { properties, property, lines } = run(flaws);
    expect(property('no-crash').verdict).toBe('valid');
    expect(JSON.stringify(properties)).not.toMatch(/n2 (crashed|is down)|down since/);
    expect(eventsOf(lines, 'n2').join(' ')).toBe('start up crash start error state stop');
    expect(lines.flatMap((line) => (line.type === 'process' && lineProblem(line)) || [])).toEqual([]);
  });

  test('may be listed as alive by its peers, which shows that it rejoined', () => {
    const { invalid, unknown, property } = run({ ...flaws, rejoins: true });
    expect({ invalid, unknown }).toEqual({ invalid: ['responsiveness'], unknown: [] });
    for (const name of ['convergence', 'detection']) expect(property(name).verdict).toBe('valid');
    expect(property('responsiveness').witness?.summary).toContain('n1, n3 saw it rejoin');
  });
});

test('a member that stops responding permanently violates responsiveness, and its peers may mark it dead', () => {
  const { invalid, unknown, property } = run({ silence: [3000, NEVER] });
  expect({ invalid, unknown }).toEqual({ invalid: ['responsiveness'], unknown: [] });
  expect(property('responsiveness').forms).toMatchObject([{ form: 'stopped' }]);
  expect(property('responsiveness').witness?.lines[0]).toMatchObject({ member: 'n2', time: 3000 * MS });
});

test('peers that mark a responding member dead still violate accuracy', () => {
  expect(run({ falsePositiveAtMs: 3500 }).invalid).toEqual(['accuracy']);
});

test.each<[string, Flaws, number]>([
  ['a start that outlasts the deadline', { killed: ['n2'], restartMs: 16_000 }, RESTART_MS + 16_000],
  ['a silence that outlasts the load', { silence: [HEAL_MS - 100, HEAL_MS + 5000] }, HEAL_MS + 5000],
])('the run waits for %s, which is within the bound', (_, flaws, respondsAtMs) => {
  const { property, finalsMs } = run(flaws);
  for (const name of ['responsiveness', 'convergence', 'no-crash']) expect(property(name).verdict).toBe('valid');
  expect(finalsMs[0]).toBeGreaterThan(respondsAtMs);
});

test('a short silence is recorded, and is no violation', () => {
  const { invalid, unknown, lines } = run({ silence: [3000, 3400] });
  expect({ invalid, unknown }).toEqual({ invalid: [], unknown: [] });
  expect(eventsOf(lines, 'n2').join(' ')).toBe('start up unresponsive error responsive stop');
});

test('without a running majority, a process that does not respond may be waiting for its peers', () => {
  const flaws = { killed: ['n2'], restartMs: NEVER };
  const plan = planFor(flaws);
  const forever = { ...plan.faults[0], id: 'kill-2', targets: ['n1', 'n3'], restart: 'never' } as PlannedFault;
  const { property } = run(flaws, { ...plan, faults: [...plan.faults, forever] });
  expect(property('responsiveness')).toMatchObject({ verdict: 'unknown', violations: 0 });
});

describe('keys that cannot be read at the first final read', () => {
  test('are read again, and the run is valid if they recover', () => {
    const { invalid, unknown, finalsMs } = run({ unreadableUntilMs: HEAL_MS + 4000 });
    expect({ invalid, unknown }).toEqual({ invalid: [], unknown: [] });
    expect(finalsMs[0]).toBeLessThan(HEAL_MS + 4000);
    expect(finalsMs.at(-1)).toBeGreaterThan(HEAL_MS + 4000);
  });

  test.each([[[]], [['n2']]])('are a violation once the bound has passed (killed: %j)', (killed) => {
    const { property, properties, finalsMs } = run({ killed, unreadableUntilMs: NEVER });
    expect(property('final-availability')).toMatchObject({ verdict: 'invalid', forms: [{ form: 'unreadable' }] });
    expect(JSON.stringify(properties)).not.toContain('too soon');
    // The pauses between the reads grow.
    expect(finalsMs.length).toBeLessThan(12);
  });
});

test('equal member lists with different values are reported and ranked as data', () => {
  const convergence = run({ hasStaleReplica: true }).property('convergence');
  expect(convergence).toMatchObject({ verdict: 'invalid', reason: expect.stringMatching(/^data still differed/) });
  expect(convergence.witness?.summary).toContain('different data');
  expect([harmOf(convergence), titleOf(convergence)]).toEqual(['data', expect.stringMatching(/^data/)]);
});

test('only a plan that tracks processes has process lines, and history version 3', () => {
  const flaws = { killed: ['n2'], restartMs: 2000 };
  const { tracksProcesses: _, ...older } = planFor(flaws);
  const formatOf = (plan: Plan) => [
    environmentOf({ plan, cluster: 'sim', version: '0' }).version,
    run(flaws, plan).lines.some(({ type }) => type === 'process'),
  ];
  expect(formatOf(planFor(flaws))).toEqual([3, true]);
  expect(formatOf(older)).toEqual([2, false]);
  expect(planOf('1', {}).tracksProcesses).toBeUndefined();
});

test('a claim of convergence implies refutation, except in an older plan', () => {
  const flaws = { falsePositiveAtMs: 3000 };
  const { checksRefutation: _, ...older } = planFor(flaws);
  expect(run(flaws).property('refutation')).toMatchObject({ verdict: 'valid', judged: 2 });
  expect(() => run(flaws, older).property('refutation')).toThrow();
});
