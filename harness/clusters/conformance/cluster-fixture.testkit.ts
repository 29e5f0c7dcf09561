/** Runs a scenario on a cluster and records everything that the cluster reports. */

import type { Cluster, ClusterEvents, OpenCluster } from '../../../domain/model/cluster.ts';
import type { TrafficLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Data, Observation, Outcome } from '../../../impl/protocol.ts';
import type { EffectCounts } from '../../../nemesis/contract/effects.ts';

const MS = 1e6;
/** How often the fixture checks a condition that it waits for, such as all members being down. */
const CHECK_INTERVAL_MS = 100;
const POLL_EVERY_MS = 250;
const TIMEOUT_MS = 30_000;

export interface ConformanceScenario {
  readonly plan: Plan;
  /** Schedules the scenario with `fixture.at`, before the run starts. */
  script(fixture: ClusterFixture): void;
}

interface FixtureObservation {
  readonly member: string;
  readonly channel: string;
  readonly observation: Observation;
  readonly time: number;
}

interface RecordedView {
  readonly member: string;
  readonly round: number;
  readonly channel: string;
  readonly digest: string;
  readonly view: Data | undefined;
}

export class ClusterFixture {
  readonly ups: { member: string; life: number; boot: number; time: number }[] = [];
  readonly downs: { member: string; life: number; time: number; expected: boolean; reason: string }[] = [];
  /** Pauses that were confirmed, not just requested. */
  readonly pauses: { member: string; time: number }[] = [];
  readonly views: RecordedView[] = [];
  /** Event kinds, in the order reported. */
  readonly events: string[] = [];
  /** Latest timestamp of any report, in ns. */
  latest = 0;
  /** When `cluster.run` returned, in ns. */
  endedAt = 0;
  /** The fault effect counts that the cluster reported. */
  effects: EffectCounts = {};
  readonly #names: readonly string[];
  readonly #replies = new Map<number, { outcome: Outcome; time: number }>();
  readonly #observations: FixtureObservation[] = [];
  readonly #traffic: TrafficLine[] = [];
  #starts = 0;
  #failure: Error | undefined;
  #cluster: Cluster | undefined;

  constructor(names: readonly string[]) {
    this.#names = names;
  }

  /** Runs the scenario to its end. Rejects if the cluster fails. */
  static async run(open: OpenCluster, scenario: ConformanceScenario): Promise<ClusterFixture> {
    const fixture = new ClusterFixture(scenario.plan.members.map((member) => member.name));
    const cluster = await open({ plan: scenario.plan, events: fixture.#listener(), directory: undefined });
    fixture.#cluster = cluster;
    scenario.script(fixture);
    await cluster.run();
    fixture.endedAt = cluster.now();
    if (fixture.#failure !== undefined) throw fixture.#failure;
    fixture.effects = cluster.effects();
    return fixture;
  }

  at(ms: number, action: (cluster: Cluster) => void): void {
    const cluster = this.#cluster as Cluster;
    cluster.at(ms * MS, () => action(cluster));
  }

  start(ms: number, member: string, life: number, boot: number, restore: boolean): void {
    this.#starts++;
    this.at(ms, (cluster) => cluster.start(member, life, boot, restore));
  }

  startAll(): void {
    for (const name of this.#names) this.start(0, name, 1, 1, false);
  }

  pollAll(ms: number, round: number, full = false): void {
    for (const name of this.#names) this.at(ms, (cluster) => cluster.poll(name, round, full));
  }

  /** Runs the actions in order, each as soon as its condition holds. The scenario fails if a condition times out. */
  sequence(
    steps: readonly (readonly [condition: () => boolean, action: (cluster: Cluster) => void])[],
    fromMs = 0,
  ): void {
    const [first, ...rest] = steps;
    if (first === undefined) return;
    const [condition, action] = first;
    const check = (atMs: number): void => {
      this.at(atMs, (cluster) => {
        if (condition()) {
          action(cluster);
          this.sequence(rest, atMs);
        } else if (atMs < fromMs + TIMEOUT_MS) check(atMs + CHECK_INTERVAL_MS);
        else {
          this.#failure = new Error(`waited in vain for ${condition}`);
          cluster.finish();
        }
      });
    };
    check(fromMs);
  }

  /** Stops every member, so that it flushes its last counts, and finishes when all are down. */
  endAt(ms: number): void {
    for (const name of this.#names) this.at(ms, (cluster) => cluster.stop(name));
    const fromMs = Math.max(ms, (this.#cluster as Cluster).now() / MS);
    const check = (atMs: number): void => {
      this.at(atMs, (cluster) => {
        if (this.downs.length >= this.#starts || atMs > fromMs + TIMEOUT_MS) cluster.finish();
        else check(atMs + CHECK_INTERVAL_MS);
      });
    };
    check(fromMs);
  }

  reply(operation: number): { readonly outcome: Outcome; readonly time: number } | undefined {
    return this.#replies.get(operation);
  }

  observed(member: string, kind: Observation['kind']): FixtureObservation[] {
    return this.#observations.filter((seen) => seen.member === member && seen.observation.kind === kind);
  }

  digests(round: number, channel: string): string[] {
    return this.views.filter((view) => view.round === round && view.channel === channel).map((view) => view.digest);
  }

  trafficOf(member: string): TrafficLine[] {
    return this.#traffic.filter((line) => line.member === member);
  }

  trafficTotal(member: string, direction: 'sent' | 'received', kind: string): [number, number] {
    let [messages, bytes] = [0, 0];
    for (const line of this.trafficOf(member)) {
      messages += line[direction][kind]?.[0] ?? 0;
      bytes += line[direction][kind]?.[1] ?? 0;
    }
    return [messages, bytes];
  }

  /** Returns the first round, from `round` on, in which all members had equal digests, or undefined. */
  agreedFrom(round: number, channel: string): number | undefined {
    const later = [...new Set(this.views.map((view) => view.round))].filter((candidate) => candidate >= round);
    return later.find((candidate) => {
      const digests = this.digests(candidate, channel);
      return digests.length === this.#names.length && new Set(digests).size === 1;
    });
  }

  /** Polls all members repeatedly, numbering rounds from `round`, until the scenario's timeout. */
  keepPolling(round: number): void {
    const fromMs = (this.#cluster as Cluster).now() / MS;
    for (let i = 0; i * POLL_EVERY_MS < TIMEOUT_MS; i++) this.pollAll(fromMs + i * POLL_EVERY_MS, round + i);
  }

  /** Returns the number of datagrams that members dropped on arrival, for any reason. */
  dropped(): number {
    return sum(this.#traffic.flatMap((line) => Object.values(line.dropped)));
  }

  #listener(): ClusterEvents {
    const note = (kind: string, time: number): void => {
      this.events.push(kind);
      this.latest = Math.max(this.latest, time);
    };
    return {
      up: (member, life, boot, time) => {
        note('up', time);
        this.ups.push({ member, life, boot, time });
      },
      down: (member, life, time, expected, reason) => {
        note('down', time);
        this.downs.push({ member, life, time, expected, reason });
      },
      reply: (_member, operation, outcome, time) => {
        note('reply', time);
        if (this.#replies.has(operation)) this.#failure = new Error(`operation ${operation} was answered twice`);
        this.#replies.set(operation, { outcome, time });
      },
      observe: (member, _life, channel, observation, time) => {
        note('observe', time);
        this.#observations.push({ member, channel, observation, time });
      },
      view: (member, _life, round, channel, digest, view, time) => {
        note('view', time);
        this.views.push({ member, round, channel, digest, view });
      },
      traffic: (line) => {
        note('traffic', line.time);
        this.#traffic.push(line);
      },
      paused: (member, time) => {
        note('paused', time);
        this.pauses.push({ member, time });
      },
      failed: (error) => {
        this.#failure = error;
      },
    };
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
