/** Test support: broadcasts to a modelled service, whose limit follows from arithmetic. Times are in ms. */

import type { InjectorCounts } from '../../nemesis/contract/injector.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { split } from '../../util/rng.ts';
import type { Backlog } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import { Facts } from './facts.ts';
import { MEMBERS, TestHistory } from './history.testkit.ts';
import { MetricRecorder } from './metrics/recorder.ts';
import { injectorLine, STARVED } from './timeline/injector-load.testkit.ts';

const MS = 1e6;
const [START_MS, END_MS] = [1000, 12_000];

export const BACKLOG: Backlog = {
  ...({ limit: 'service', stage: 'propagation', workload: 'broadcast', fromMs: 1000, untilMs: 12_000 } as const),
  firstMs: 90,
  lastMs: 2700,
  offeredPerSecond: 100,
  carriedPerSecond: 75,
};

/** Returns how long a member takes for what arrives at this time. Infinity stands for a refusal or a loss. */
type Delay = (atMs: number, member: string) => number;

interface Service {
  /** Broadcasts per second. Defaults to 100. */
  readonly rate?: number;
  readonly send?: Delay;
  readonly respond?: Delay;
  readonly deliver?: Delay;
  /** A poll finds each delivery this much later. */
  readonly poll?: Delay;
  readonly faults?: readonly PlannedFault[];
  /** How long the controller waited for a CPU in the second that starts at this time. */
  readonly lateMs?: (atMs: number) => number;
  /** What the packet queue reports every second. */
  readonly injector?: Partial<InjectorCounts>;
}

/** A queue at each member, first in, first out. It turns away what would wait longer than `capMs`. */
function queue(paceMs: number | ((member: string) => number), capMs = Infinity): Delay {
  const freeAt = new Map<string, number>();
  return (atMs, member) => {
    const doneAt = Math.max(freeAt.get(member) ?? 0, atMs) + (typeof paceMs === 'number' ? paceMs : paceMs(member));
    if (doneAt - atMs > capMs) return Infinity;
    freeAt.set(member, doneAt);
    return doneAt - atMs;
  };
}

type Model = (uniform: () => number) => Service;

/** Operations time out after 5 s, and the run ends 5 s after the load. */
export function contextOf(model: Model, seed: string): CheckContext {
  const random = split(seed, 'service');
  const instant: Delay = () => 1;
  const {
    rate = 100,
    send,
    respond = instant,
    deliver = instant,
    poll,
    faults = [],
    lateMs,
    injector,
  } = model(() => random.next());
  const history = new TestHistory({ channels: [{ name: 'p', role: 'dissemination' }], faults });
  for (const { id, type, atMs, untilMs } of faults)
    history.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
  for (let atMs = 0; lateMs !== undefined && atMs < END_MS; atMs += 1000)
    history.add({ type: 'lateness', since: atMs * MS, time: (atMs + 1000) * MS, lateMs: lateMs(atMs) });
  for (let atMs = 0; injector !== undefined && atMs < END_MS; atMs += 1000)
    history.add(injectorLine(atMs, atMs + 1000, injector));
  for (let op = 0; op < (rate * (END_MS - START_MS)) / 1000; op++) {
    const plannedMs = START_MS + ((op + random.next()) * 1000) / rate;
    const [member = '', sentMs] = [MEMBERS[random.int(MEMBERS.length)], plannedMs + (send?.(plannedMs, '') ?? 0)];
    const head = { process: op, op, member, f: 'broadcast' };
    const request = { ...head, workload: 'broadcast', channel: 'p', value: op, planned: plannedMs * MS };
    history.add({ type: 'invoke', time: sentMs * MS, ...request });
    const tookMs = respond(sentMs, member);
    if (tookMs > 5000) {
      const isRefused = tookMs === Infinity;
      history.add({ type: isRefused ? 'fail' : 'info', time: (sentMs + (isRefused ? 1 : 5000)) * MS, ...head });
      continue;
    }
    history.add({
      type: 'ok',
      time: (sentMs + tookMs) * MS,
      ...head,
      value: { origin: member, life: 1, sequence: op },
    });
    for (const receiver of MEMBERS.filter((name) => name !== member)) {
      const atMs = sentMs + tookMs + deliver(sentMs + tookMs, receiver);
      const withinMs = poll?.(atMs, receiver) ?? 0;
      const delivery = { kind: 'deliver', origin: member, originLife: 1, sequence: op, value: op, withinMs } as const;
      if (atMs + withinMs < END_MS + 5000) history.observe(atMs + withinMs, receiver, 'p', delivery);
    }
  }
  const context = {
    ...history
      .phase(END_MS, 'heal')
      .end(END_MS + 5000)
      .context(),
    cluster: 'local',
  };
  const facts = new Facts({ ...context, sink: new MetricRecorder() });
  const timeOf = (line: object): number => ('time' in line ? Number(line.time) : 0);
  for (const line of history.lines.sort((a, b) => timeOf(a) - timeOf(b))) facts.line(line);
  return { ...context, facts, timeline: facts.timeline };
}

const after =
  (ms: number, delay: Delay): Delay =>
  (atMs, member) =>
    ms + delay(atMs, member);
const heldBetween =
  (fromMs: number, untilMs: number, delay: Delay = () => 1): Delay =>
  (atMs, member) => {
    const heldMs = atMs >= fromMs && atMs < untilMs ? untilMs - atMs : 0;
    return heldMs + delay(atMs + heldMs, member);
  };
const rounds =
  (everyMs: number, phaseMs: number, delay: Delay = () => 1): Delay =>
  (atMs, member) => {
    const waitMs = everyMs - ((atMs + phaseMs) % everyMs);
    return waitMs + delay(atMs + waitMs, member);
  };
const sometimes =
  (isSo: () => boolean, delay: Delay): Delay =>
  (atMs, member) =>
    isSo() ? Infinity : delay(atMs, member);
const pause = (atMs: number, untilMs: number): PlannedFault => ({
  id: 'f',
  type: 'pause',
  targets: ['n3'],
  atMs,
  untilMs,
});

/** A member gets a third of the requests, and two thirds of the broadcasts. `carried` is the limit per second. */
export const SATURATED: Readonly<Record<string, { model: Model; found: Partial<Backlog>; carried?: number }>> = {
  deliveries: { model: () => ({ deliver: queue(20) }), found: { stage: 'propagation' }, carried: 75 },
  'deliveries, 10% over': { model: () => ({ rate: 82.5, deliver: queue(20) }), found: {}, carried: 75 },
  'deliveries, 5% over': { model: () => ({ rate: 78.75, deliver: queue(20) }), found: {}, carried: 75 },
  'deliveries, 5 times over': { model: () => ({ rate: 150, deliver: queue(50) }), found: {}, carried: 30 },
  'deliveries that also take 3 s': { model: () => ({ deliver: after(3000, queue(20)) }), found: {}, carried: 75 },
  'deliveries in rounds of 1 s': {
    model: (uniform) => ({ deliver: rounds(1000, 1000 * uniform(), queue(20)) }),
    found: {},
  },
  'deliveries at one member': {
    model: () => ({ deliver: queue((member) => (member === 'n3' ? 20 : 1)) }),
    found: { stage: 'propagation' },
  },
  'deliveries before a fault': {
    model: () => ({ deliver: heldBetween(7000, 10_000, queue(20)), faults: [pause(7000, 10_000)] }),
    found: { untilMs: 7000 },
    carried: 75,
  },
  'deliveries that are dropped': { model: () => ({ deliver: queue(20, 300) }), found: { isCapped: true } },
  responses: { model: () => ({ respond: queue(40) }), found: { stage: 'response' }, carried: 75 },
  'responses of one member': {
    model: () => ({ respond: queue((member) => (member === 'n3' ? 50 : 1)) }),
    found: { stage: 'response', members: ['n3'] },
    carried: 200 / 3 + 20,
  },
  'responses that time out': { model: () => ({ respond: queue(100) }), found: { stage: 'response' } },
  'responses that are refused': {
    model: () => ({ respond: queue(40, 500) }),
    found: { stage: 'response', isCapped: true },
    carried: 75,
  },
  'responses that are refused late': {
    model: () => ({ respond: queue(40, 2000) }),
    found: { stage: 'response' },
    carried: 75,
  },
  sending: { model: () => ({ send: queue(12.5) }), found: { limit: 'hearsay', stage: 'send' }, carried: 80 },
  'a driver that is late both ways': {
    model: () => ({ send: () => 1500, respond: queue(40) }),
    found: { limit: 'hearsay', stage: 'response' },
  },
  'a host that takes 40% of the time': {
    model: () => ({ deliver: queue(20), lateMs: () => 400 }),
    found: { limit: 'host' },
  },
  'a packet queue at its limit': {
    model: () => ({ deliver: queue(20), injector: {} }),
    found: { limit: 'hearsay', isInjector: true },
  },
  'a packet queue that only waits for a CPU': {
    model: () => ({ deliver: queue(20), injector: STARVED }),
    found: { limit: 'host' },
  },
  'a packet queue that sometimes waits for a CPU': {
    model: () => ({ deliver: queue(20), injector: { ...STARVED, behindMs: 300 } }),
    found: {},
  },
  'a packet queue that is behind too briefly to matter': {
    model: () => ({ deliver: queue(30), injector: { behindMs: 150, busyMs: 150 } }),
    found: {},
  },
  'a host that takes too little to matter': {
    model: () => ({ deliver: queue(30), lateMs: () => 150 }),
    found: {},
    carried: 50,
  },
};

/** Services that keep up. `isLossy` ones do not complete everything. */
export const UNSATURATED: Readonly<Record<string, { model: Model; isLossy?: true }>> = {
  'a queue at 90%': { model: () => ({ rate: 67.5, deliver: queue(20) }) },
  'a constant latency of 4 s': { model: () => ({ deliver: () => 4000 }) },
  'a random latency, at a low rate': { model: (uniform) => ({ rate: 3, deliver: () => 4000 * uniform() }) },
  'a random latency': { model: (uniform) => ({ rate: 25, deliver: () => 4000 * uniform() }) },
  'gossip rounds': { model: (uniform) => ({ deliver: rounds(200 + 4000 * uniform(), 4000 * uniform()) }) },
  'a slow start': { model: () => ({ rate: 50, deliver: heldBetween(0, 3000, queue(20)) }) },
  'a latency that levels off': { model: () => ({ deliver: (atMs) => Math.min(atMs, 5000) / 5 }) },
  'a growing response': { model: () => ({ respond: (atMs) => atMs / 200 }) },
  'a growing list that is polled': { model: (uniform) => ({ poll: (atMs) => (uniform() * atMs) / 5 }) },
  'a pause until the end': { model: () => ({ deliver: heldBetween(6000, 12_000), faults: [pause(6000, 12_000)] }) },
  'a stall of the host': {
    model: (uniform) => {
      const fromMs = 1000 + 9000 * uniform();
      return { rate: 60, deliver: heldBetween(fromMs, fromMs + 1500, queue(20)) };
    },
  },
  'too few samples': { model: () => ({ rate: 2, deliver: (atMs) => atMs / 5 }) },
  'lost messages': {
    model: (uniform) => ({ deliver: sometimes(() => uniform() < 0.2, rounds(1000, 1000 * uniform())) }),
    isLossy: true,
  },
  'refusals at any load': {
    model: (uniform) => ({
      respond: sometimes(
        () => uniform() < 0.2,
        () => 10 - 200 * Math.log(1 - uniform()),
      ),
    }),
    isLossy: true,
  },
};
