/**
 * Takes the measurements of `return-to-idle`. After the final read it keeps the run going, without polls, only while a
 * level is too high.
 */
import type { CheckContext } from '../../domain/facts/checker.ts';
import { baselineOf, idlingChannels, overdueAt, settledAt } from '../../domain/facts/idle/assessment.ts';
import { assessLocks, assessUsage } from '../../domain/facts/idle/resource-levels.ts';
import { assessTraffic } from '../../domain/facts/idle/traffic-level.ts';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { HistorySink } from '../../domain/model/history.ts';
import type { InspectionDepth } from '../../domain/model/plans/idle.ts';

const [MS, SECOND] = [1e6, 1e9];
/** Real members' counts of a second have reached the facts after this long. */
const REAL_LAG_NS = 1.5 * SECOND;

export interface IdleWatchPorts {
  readonly cluster: Cluster;
  readonly record: HistorySink;
  context(): CheckContext;
  /** The members that run and have been healed. */
  members(): readonly string[];
}

export class IdleWatch {
  readonly #ports: IdleWatchPorts;
  /** Doubles each time, since a report with the heap is slow. It is no multiple of a common period. */
  #intervalNs = 1370 * MS;
  #isInspectable = false;

  constructor(ports: IdleWatchPorts) {
    this.#ports = ports;
    const baseline = ports.context().plan.idle?.baseline;
    if (baseline?.isQuiet) ports.cluster.at((baseline.untilMs - 1) * MS, () => this.#inspect('all'));
  }

  /**
   * Calls `done` once the run may end. A cluster that has not converged has reason to be busy, so only its locks are
   * watched.
   */
  wait(hasConverged: boolean, done: () => void): void {
    const { cluster } = this.#ports;
    const context = this.#ports.context();
    const baseline = baselineOf(context);
    const watchesLevels = hasConverged && typeof baseline !== 'string';
    const isQuiet = watchesLevels && baseline.isQuiet === true;
    const measure = (depth: InspectionDepth): void => {
      const measuredAt = cluster.now();
      this.#inspect(depth);
      if (this.#isInspectable) cluster.at(measuredAt + MS, () => decide(measuredAt));
      else decide(measuredAt);
    };
    const decide = (measuredAt: number): void => {
      const isUsageHigh = assessUsage(context).excesses.length > 0;
      const isBusy =
        isUsageHigh || assessLocks(context).excesses.length > 0 || (watchesLevels && this.#isTrafficHigh());
      const endAt = overdueAt(context);
      if (!isBusy || measuredAt >= endAt) done();
      else {
        cluster.at(Math.min(endAt, cluster.now() + this.#intervalNs), () => measure(isUsageHigh ? 'lasting' : 'locks'));
        if (this.#isInspectable) this.#intervalNs *= 2;
      }
    };
    if (idlingChannels(context).length === 0) done();
    else if (isQuiet) cluster.at(settledAt(context), () => measure('all'));
    else measure('locks');
  }

  #isTrafficHigh(): boolean {
    const { cluster } = this.#ports;
    const context = this.#ports.context();
    const end = Math.floor(
      (cluster.now() - (cluster.kind === 'sim' ? 0 : REAL_LAG_NS)) / context.facts.idle.traffic.bucketNs,
    );
    return assessTraffic(context, [end - 1, end]).excesses.length > 0;
  }

  #inspect(depth: InspectionDepth): void {
    const { cluster, record } = this.#ports;
    for (const member of this.#ports.members()) {
      const isAsked = cluster.inspect?.(member, {
        depth,
        onReport: (resources) => record({ type: 'resources', time: cluster.now(), member, ...resources }),
      });
      this.#isInspectable ||= isAsked === true;
    }
  }
}
