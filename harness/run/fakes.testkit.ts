/**
 * Test support for the parts of the director: a virtual clock, a scripted cluster, and short forms of plans and
 * observations.
 */

import type { CheckContext, NamedChecker } from '../../domain/facts/checker.ts';
import { Facts } from '../../domain/facts/facts.ts';
import { claim } from '../../domain/facts/history.testkit.ts';
import type { CheckedChannel, Declarations } from '../../domain/model/claims/channel-claims.ts';
import { plannedKinds } from '../../domain/model/claims/conditions.ts';
import type { Cluster, ClusterEvents } from '../../domain/model/cluster.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import { PLAN_FORMAT, PLAN_VERSION, type Plan, type PlannedOperation } from '../../domain/model/plan.ts';
import { faultFreeConditions } from '../../impl/protocol.testkit.ts';
import type { Conditions, Data, MemberStatus, Observation } from '../../impl/protocol.ts';
import { Director, type DirectorOptions } from './director.ts';
import { QuiescenceDetector } from './quiescence.ts';

export const MS = 1e6;

/** Timers fire in time order, and those of one time in the order in which they were set. */
export function fakeClock() {
  const timers: { readonly time: number; readonly callback: () => void }[] = [];
  let now = 0;
  return {
    now: () => now,
    at(time: number, callback: () => void): void {
      timers.push({ time: Math.max(now, time), callback });
      timers.sort((a, b) => a.time - b.time);
    },
    runUntil(ms: number): void {
      for (let next = timers[0]; next !== undefined && next.time <= ms * MS; next = timers[0]) {
        timers.shift();
        now = next.time;
        next.callback();
      }
      now = ms * MS;
    },
    /** Fires timers, one at a time, while there are any and the condition holds. */
    runWhile(condition: () => boolean): void {
      while (condition()) {
        const next = timers.shift();
        if (next === undefined) return;
        now = next.time;
        next.callback();
      }
    },
  };
}

export const marks = (subject: string, status: MemberStatus, kind: 'status' | 'recall' = 'status'): Observation => ({
  kind,
  subject,
  subjectLife: 1,
  status,
  incarnation: 0,
});

export type PlanChanges = Partial<Omit<Plan, 'closing'>> & { readonly closing?: Partial<Plan['closing']> };

/**
 * Three members run the protocol `c`. The heal is at 1 s, polls follow every 100 ms, and the deadline is 5 s after the
 * heal.
 */
export function smallPlan({ closing, ...changes }: PlanChanges = {}): Plan {
  return {
    format: PLAN_FORMAT,
    version: PLAN_VERSION,
    seed: 'test',
    members: ['n1', 'n2', 'n3'].map((name) => ({ name, startAtMs: 0 })),
    channels: [{ name: 'c', protocol: 'c', settings: {} }],
    workloads: [],
    operations: [],
    faults: [],
    operationTimeoutMs: 1000,
    network: { latencyMs: 1, jitterMs: 0 },
    ...changes,
    closing: { healAtMs: 1000, pollEveryMs: 100, deadlineMs: 5000, ...closing },
  };
}

export function operation(id: number, atMs: number, member: string, f = 'read', channel = 'c'): PlannedOperation {
  return { id, atMs, member, workload: 'w', channel, f, value: `v${id}` };
}

/** Declares protocols. By default each is the membership protocol `c`, which claims convergence. */
export function declared(...protocols: readonly object[]): Declarations {
  const defaults = { name: 'c', role: 'membership', handle: true, converges: true, bounds: () => ({}) };
  return protocols.map((one) => ({ ...defaults, claims: [claim('convergence')], ...one })) as unknown as Declarations;
}

/** By default each channel is the membership protocol `c`, which converges. */
export function contextOf(
  plan: Plan,
  changes: readonly Partial<CheckedChannel>[],
  conditionChanges: Partial<Conditions> = {},
): CheckContext {
  const channels = changes.map(({ name = 'c', ...change }): CheckedChannel => {
    const planned = { name, protocol: name, settings: {} };
    return { name, plan: planned, role: 'membership', converges: true, claims: [], bounds: {}, ...change };
  });
  const conditions = faultFreeConditions(plan.members.length, conditionChanges);
  const facts = new Facts({ plan, channels, conditions });
  const planned = plannedKinds(plan.operations);
  return { plan, planned, cluster: 'sim', channels, conditions, facts, timeline: facts.timeline };
}

export interface ClusterScript {
  /**
   * How long a command takes, in ms, by its name (`stop`) or with its member (`stop n1`). Defaults to 1. `read` is a
   * full poll.
   */
  readonly delays?: Readonly<Record<string, number>>;
  /** Whether the members' views differ in a poll that is sent at this time. */
  readonly differs?: (ms: number, isFull: boolean) => boolean;
  /** The response to a full poll. */
  readonly view?: Data;
  readonly cluster?: Partial<Cluster>;
}

/**
 * A cluster in virtual time that carries out every command, and logs it with its time in ms. A member's first address
 * is `at-NAME`.
 */
export function fakeCluster(plan: Plan, events: ClusterEvents, script: ClusterScript = {}) {
  const clock = fakeClock();
  const { now } = clock;
  const log: string[] = [];
  const delays = { ...script.delays };
  const processes = new Map<string, { readonly life: number }>();
  const addresses = new Map<string, string>();
  let isFinished = false;
  const note = (...words: readonly (string | false | undefined)[]): void =>
    void log.push([now() / MS, ...words.filter(Boolean)].join(' '));
  const at = (time: number, callback: () => void): void => clock.at(time, () => isFinished || callback());
  /** The response is lost if the process has ended by then. */
  const command = (
    name: string,
    member: string,
    respond: (life: number) => void,
    ...words: (string | false)[]
  ): void => {
    note(name, member, ...words);
    const running = processes.get(member);
    const delayMs = delays[`${name} ${member}`] ?? delays[name] ?? 1;
    if (running !== undefined && delayMs < Infinity)
      at(now() + delayMs * MS, () => processes.get(member) === running && respond(running.life));
  };
  const exit = (member: string, reason: string, isExpected = false): void => {
    const life = processes.get(member)?.life ?? 0;
    processes.delete(member);
    events.down(member, life, now(), isExpected, reason);
  };
  const end = (name: string, member: string, moves = false, ...words: (string | false)[]): void => {
    if (moves) addresses.set(member, `moved-${member}`);
    command(name, member, () => exit(member, name, true), ...words);
  };
  const cluster: Cluster = {
    kind: 'sim',
    now,
    at,
    start(member, life, boot, restore, options) {
      const { version, address = '' } = options ?? {};
      processes.set(member, { life });
      if (address !== '') addresses.set(member, address);
      const words = [`${life}.${boot}`, restore && 'restored', version === 'new' && version, address];
      command('start', member, () => events.up(member, life, boot, now()), ...words);
    },
    kill: (member) => end('kill', member),
    failHost: (member) => end('failHost', member),
    replace: (member) => end('replace', member, true),
    stop: (member) => end('stop', member),
    terminate: (member, { moves, isLeaving }) =>
      end('terminate', member, moves, moves && 'moving', isLeaving && 'leaving'),
    leave: (member) => note('leave', member),
    pause: (member) => command('pause', member, () => events.paused(member, now())),
    resume: (member) => note('resume', member),
    setFaults: (active) => note('setFaults', ...active.map(({ id }) => id)),
    invoke: (member, id, _channel, f) =>
      command('invoke', member, () => events.reply(member, id, { type: 'ok' }, now()), f),
    probe: (member, _channel, probes) =>
      command('probe', member, () => {
        for (const { id } of probes) events.reply(member, id, { type: 'ok' }, now());
      }),
    poll(member, round, isFull) {
      const digest = script.differs?.(now() / MS, isFull) ? member : 'same';
      const view = isFull ? script.view : undefined;
      command(isFull ? 'read' : 'poll', member, (life) => {
        for (const { name } of plan.channels) events.view(member, life, round, name, digest, view, now());
      });
    },
    run: () => clock.runWhile(() => !isFinished),
    finish() {
      if (!isFinished) note('finish');
      isFinished = true;
    },
    effects: () => ({}),
    addressOf: (member) => addresses.get(member) ?? `at-${member}`,
    ...script.cluster,
  };
  return {
    cluster,
    clock,
    log,
    delays,
    /** Ends a member's process, by default unexpectedly. */
    exit,
    isFinished: () => isFinished,
    at: (ms: number, action: () => void): void => at(ms * MS, action),
    /** Returns the times, in ms, of the log's entries that begin with these words. */
    timesOf: (words: string): number[] =>
      log.filter((entry) => `${entry} `.replace(/^\S+ /, '').startsWith(`${words} `)).map(Number.parseFloat),
  };
}

export interface RunSetup extends ClusterScript {
  readonly plan?: PlanChanges;
  readonly channels?: readonly Partial<CheckedChannel>[];
  readonly checkers?: readonly NamedChecker[];
  readonly options?: Partial<DirectorOptions>;
}

/**
 * Begins a run of `smallPlan` on a fake cluster, without polls during the load. The log also gets the history's member
 * lines.
 */
export function directedRun(setup: RunSetup = {}) {
  const { channels = [{}] } = setup;
  const planned = channels.map(({ name = 'c' }) => ({ name, protocol: name, settings: {} }));
  const plan = smallPlan({ channels: planned, ...setup.plan });
  const context = contextOf(plan, channels);
  const lines: HistoryLine[] = [];
  const record = (line: HistoryLine): void => {
    lines.push(line);
    context.facts.line(line);
    if (line.type === 'member') fake.log.push(`${line.time / MS} ${line.member} ${line.event}`);
  };
  const quiescence = new QuiescenceDetector(context, undefined, setup.checkers);
  const director: Director = new Director({ plan, quiescence, record, pollLoad: false, ...setup.options });
  const fake: ReturnType<typeof fakeCluster> = fakeCluster(plan, director.events, setup);
  director.begin(fake.cluster);
  const linesOf = <Type extends HistoryLine['type']>(type: Type) =>
    lines.filter((line): line is HistoryLine & { readonly type: Type } => line.type === type);
  return {
    ...fake,
    director,
    lines,
    linesOf,
    observe: (ms: number, member: string, observation: Observation, channel = 'c'): void =>
      fake.at(ms, () => director.events.observe(member, 1, channel, observation, ms * MS)),
    probed: (ms: number, member: string, isReady: boolean): void =>
      fake.at(ms, () => director.events.probed?.(member, isReady, ms * MS)),
    /** Returns the history's fault lines, with their times in ms. */
    faults: (): string[] => linesOf('fault').map(({ time, event, fault }) => `${time / MS} ${event} ${fault}`),
    /** Returns when each final read began, in ms. */
    finalReads: (): number[] => linesOf('phase').flatMap(({ phase, time }) => (phase === 'final' ? time / MS : [])),
    /**
     * Runs to the end. Returns each change of the progress after the load, with its time in ms: what the run waits for,
     * or its phase.
     */
    complete(): string[] {
      const changes: string[] = [];
      let last: string | undefined = 'load';
      fake.clock.runWhile(() => {
        const { phase, waitingFor, timeNs } = director.progress();
        const isWaiting =
          phase === 'heal' || (phase === 'final' && (waitingFor === 'idle' || waitingFor === 'coverage'));
        const state = isWaiting ? waitingFor : phase;
        if (state !== last) changes.push(`${timeNs / MS} ${state}`);
        last = state;
        return !fake.isFinished() && timeNs < 60_000 * MS;
      });
      director.end();
      return changes;
    },
  };
}

export type DirectedRun = ReturnType<typeof directedRun>;
