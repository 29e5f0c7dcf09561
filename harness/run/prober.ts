/**
 * Sends the plan's availability probes, apart from the load, and records their results as streaks. Probes never appear
 * as operations, so no checker and no other metric sees them.
 */

import type { ProbedPath } from '../../domain/facts/resumed-service.ts';
import { RESPONSE_TIMEOUT_NS, StreakEncoder } from '../../domain/facts/streaks.ts';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { HistorySink } from '../../domain/model/history.ts';
import { type Plan, type PlannedProbes, probesStartMs } from '../../domain/model/plan.ts';
import { servingMembers } from '../../domain/model/plans/groups.ts';
import { singleSteps } from '../../domain/model/plans/steps.ts';
import { isMutation } from '../../domain/model/workload.ts';
import type { Outcome, Probe } from '../../impl/protocol.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { ProbeDensity, type SampledPath } from './probe-density.ts';
import { duePaths, isWaiting } from './probe-pacing.ts';

/** With this many unanswered probes, a path that is not paced is probed half as often. */
const BACKLOG = 20;
/** Concurrent probes of a member's sparse paths. */
const SPARSE_SLOTS = 2;

/** Reads or writes of one key through one member. */
interface Path extends Omit<Probe, 'id'>, SampledPath {
  readonly target: Target;
  readonly streaks: StreakEncoder;
  /** When each unanswered probe was sent, by id, oldest first. */
  readonly pending: Map<number, number>;
  firstSuccess?: number;
  hasFailed?: boolean;
}

interface Target {
  readonly member: string;
  readonly channel: string;
  readonly isPaced: boolean;
  /** Undefined if all paths are probed in every round. */
  readonly density: ProbeDensity | undefined;
  readonly paths: Path[];
}

/** Returns the IDs of the faults that a step injects after its first time. */
function repeatedFaultsOf({ steps }: Plan): Set<string> {
  const injections = singleSteps(steps).filter((step) => step.type === 'inject');
  const repetitions = [...Map.groupBy(injections, ({ step }) => step).values()].flatMap((same) => same.slice(1));
  return new Set(repetitions.flatMap(({ faults, repetition }) => (repetition === undefined ? [] : faults)));
}

export class Prober {
  readonly #cluster: Cluster;
  readonly #isRunning: (member: string) => boolean;
  readonly #everyNs: number;
  readonly #firstRound: number;
  readonly #timeoutNs: number;
  readonly #targets: readonly Target[];
  readonly #density: ProbeDensity;
  readonly #repeatedFaults: ReadonlySet<string>;
  readonly #pathsById = new Map<number, Path>();
  #lastId = 0;
  #round = 0;
  #isStopped = false;

  constructor(
    plan: Plan,
    probes: PlannedProbes,
    cluster: Cluster,
    record: HistorySink,
    isRunning: (member: string) => boolean,
  ) {
    this.#cluster = cluster;
    this.#isRunning = isRunning;
    this.#everyNs = probes.everyMs * NS_PER_MS;
    this.#firstRound = Math.max(1, Math.ceil(probesStartMs(plan, probes) / probes.everyMs));
    this.#timeoutNs = plan.operationTimeoutMs * NS_PER_MS;
    // A plan whose clients write nothing is no permission to write, whatever else it says.
    const written = probes.channels.filter(({ channel }) =>
      plan.operations.some((operation) => operation.channel === channel && isMutation(operation.f)),
    );
    const serving = servingMembers(plan);
    const count = Math.min(probes.members, serving.length);
    const members = Array.from({ length: count }, (_, i) => serving[Math.floor((i * serving.length) / count)]);
    // Steps decide the times of their faults only during the run.
    const faultsAtMs = plan.steps === undefined ? plan.faults.map(({ atMs }) => atMs) : [];
    const repeated = singleSteps(plan.steps).filter((step) => step.type === 'inject' && step.repetition !== undefined);
    this.#density = new ProbeDensity(faultsAtMs, repeated.length);
    this.#repeatedFaults = repeatedFaultsOf(plan);
    this.#targets = written.flatMap(({ channel, keys, coversShards, isPaced = false, isSparse }) =>
      members.map((planned, place) => {
        const member = planned?.name ?? '';
        // Where the shards are unknown, members probe different keys, to meet more of them.
        const first = coversShards === true ? 0 : place * keys;
        const numbers = Array.from({ length: keys }, (_, index) => first + index);
        const target: Target = { member, channel, isPaced, density: isSparse && this.#density, paths: [] };
        const addPath = (f: Probe['f'], key: number): void => {
          const streaks = new StreakEncoder(
            (streak) => record({ type: 'probes', time: cluster.now(), member, channel, f, key, ...streak }),
            Number.POSITIVE_INFINITY,
          );
          const optional = plan.steps && isSparse && key !== first && { isOptional: true as const };
          target.paths.push({ ...optional, target, f, key, isFirstKey: key === first, streaks, pending: new Map() });
        };
        if (plan.variant?.idle?.includes(member) !== true) for (const key of numbers) addPath('write', key);
        for (const key of numbers) addPath('read', key);
        return target;
      }),
    );
  }

  begin(): void {
    const round = this.#firstRound;
    if (this.#targets.length > 0 && Number.isFinite(round))
      this.#cluster.at(round * this.#everyNs, () => this.#sendRound(round));
  }

  #sendRound(round: number): void {
    if (this.#isStopped) return;
    const now = this.#cluster.now();
    this.#round = round;
    this.#density.advance(now);
    for (const target of this.#targets) {
      if (!this.#isRunning(target.member)) {
        for (const path of target.paths) this.#abandon(path, now);
        continue;
      }
      for (const path of target.paths) if (path.pending.size > 0) this.#expire(path, now);
      this.#sendDue(target, now);
    }
    // Rounds that the controller missed are skipped: its own stall is not an outage, and only widens the upper bound.
    const next = Math.max(round, Math.floor(now / this.#everyNs)) + 1;
    this.#cluster.at(next * this.#everyNs, () => this.#sendRound(next));
  }

  get paths(): ProbedPath[] {
    const overdue = this.#cluster.now() - this.#timeoutNs / 2;
    return this.#targets.flatMap(({ member, paths }) =>
      paths.map(({ f, firstSuccess = Infinity, hasFailed = false, streaks: { lastSuccess }, pending }) => {
        const isSilent = [...pending.values()].some((sentAt) => lastSuccess <= sentAt && sentAt < overdue);
        return { member, f, firstSuccess, lastSuccess, isFailing: hasFailed || isSilent };
      }),
    );
  }

  /** `ids` are those that began. */
  faultsChanged(ids: readonly string[]): void {
    this.#density.faultsChanged(this.#cluster.now());
    if (ids.length === 0) return;
    const isRepetition = ids.every((id) => this.#repeatedFaults.has(id));
    this.#density.faultBegan(this.#cluster.now(), isRepetition);
  }

  #duePaths({ isPaced, density, paths }: Target, now: number): Path[] {
    const round = this.#round;
    if (!isPaced) return paths.filter(({ pending }) => pending.size < BACKLOG || round % 2 === 0);
    if (density === undefined) return duePaths(paths, round, now, this.#timeoutNs);
    // Each group has its own slots, so that no other path holds up a dense one. A silent path holds a slot until it
    // counts as failing.
    const [dense, due] = density.select(paths, now);
    const inFlight = paths.filter((path) => isWaiting(path) && now - (path.last?.sentAt ?? 0) < RESPONSE_TIMEOUT_NS);
    const sparse = [...new Set([...due, ...inFlight])].filter((path) => !dense.includes(path));
    return [
      ...duePaths(dense, round, now, this.#timeoutNs),
      ...duePaths(sparse, round, now, this.#timeoutNs, SPARSE_SLOTS).filter((path) => due.includes(path)),
    ];
  }

  #sendDue(target: Target, now: number): void {
    const { member, channel } = target;
    const round = this.#round;
    const due = this.#duePaths(target, now);
    const probes = due.map((path): Probe => {
      const id = --this.#lastId;
      path.last = { id, sentAt: now, round, isRetry: isWaiting(path) };
      path.pending.set(id, now);
      this.#pathsById.set(id, path);
      return { id, f: path.f, key: path.key, ...(path.isOptional && { isOptional: true }) };
    });
    if (probes.length > 0) this.#cluster.probe?.(member, channel, probes);
  }

  reply(id: number, outcome: Outcome, time: number): void {
    const path = this.#pathsById.get(id);
    const sentAt = path?.pending.get(id);
    if (path === undefined || sentAt === undefined) return;
    this.#forget(path, id);
    path.hasFailed = outcome.type !== 'ok';
    if (outcome.type === 'ok') this.#succeed(path, sentAt, time);
    else if (outcome.type === 'fail' && outcome.nothingToDo === true) path.streaks.flush();
    else path.streaks.failed(sentAt, time);
    const { target } = path;
    const endsOutage = outcome.type === 'ok' && target.density?.recovered(path, time) === true;
    const isSkipped = path.isOptional && outcome.type === 'fail' && outcome.nothingToDo === true;
    if (outcome.type !== 'ok' && !isSkipped) target.density?.failed(path, sentAt);
    for (const each of endsOutage ? this.#targets : [target]) {
      if (each.isPaced && this.#isRunning(each.member)) this.#sendDue(each, this.#cluster.now());
    }
  }

  #succeed(path: Path, sentAt: number, time: number): void {
    // A system may drop the requests that it gets in an outage, and answer a later one first.
    let waitingSince = sentAt;
    for (const other of path.pending.values())
      if (other >= path.streaks.lastSuccess) waitingSince = Math.min(waitingSince, other);
    path.firstSuccess ??= time;
    path.latency = time - sentAt;
    // The outage may have ended in a long wait between two probes.
    const knownUntil = Math.max(...[...path.pending.values()].filter((other) => other < sentAt)) + RESPONSE_TIMEOUT_NS;
    if (path.target.isPaced && knownUntil < sentAt) {
      path.streaks.waited(waitingSince, knownUntil);
      path.streaks.succeeded(sentAt, time);
    } else path.streaks.succeeded(waitingSince, time);
    // The next success may be far off, so an earlier probe that was dropped would look like a new outage.
    if (path.target.density !== undefined) for (const [id, at] of path.pending) if (at < sentAt) this.#forget(path, id);
  }

  memberDown(member: string, time: number): void {
    this.#density.memberExited(time);
    for (const target of this.#targets) {
      if (target.member === member) for (const path of target.paths) this.#abandon(path, time);
    }
  }

  /** Ends probing and records the open streaks. */
  stop(time: number): void {
    this.#isStopped = true;
    for (const { paths } of this.#targets) for (const path of paths) this.#abandon(path, time);
  }

  #expire(path: Path, now: number): void {
    const { density } = path.target;
    const silentSince = density && [...path.pending.values()].find((sentAt) => sentAt >= path.streaks.lastSuccess);
    if (silentSince !== undefined && now - silentSince > RESPONSE_TIMEOUT_NS) density?.failed(path, silentSince);
    for (const [id, sentAt] of path.pending) {
      if (now - sentAt < this.#timeoutNs) return;
      this.#forget(path, id);
      path.hasFailed ||= sentAt >= path.streaks.lastSuccess;
      const lastSentAt = path.last?.sentAt ?? sentAt;
      const knownUntil = path.target.isPaced && lastSentAt > sentAt ? lastSentAt + RESPONSE_TIMEOUT_NS : now;
      path.streaks.waited(sentAt, Math.min(knownUntil, sentAt + this.#timeoutNs));
    }
  }

  #abandon(path: Path, time: number): void {
    for (const [id, sentAt] of path.pending) {
      this.#forget(path, id);
      path.streaks.waited(sentAt, time);
    }
    path.streaks.flush();
    path.target.density?.recovered(path, time);
  }

  #forget(path: Path, id: number): void {
    path.pending.delete(id);
    this.#pathsById.delete(id);
  }
}
