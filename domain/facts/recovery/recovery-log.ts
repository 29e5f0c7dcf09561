/**
 * The fold over a history that times the parts of each recovery. A run feeds one as it goes, and ends each check by it.
 * The facts have another, from which the metrics are read. Times are in ns.
 */

import { byzantineOn } from '../../../nemesis/registry.ts';
import type { CheckedChannel } from '../../model/claims/channel-claims.ts';
import type { HistoryLine, LineType, ObserveLine, StepLine } from '../../model/history.ts';
import { copiedMembers } from '../../model/plans/copied-members.ts';
import { servingAmong } from '../../model/plans/groups.ts';
import { isRunning, uptimeAt } from '../timeline/uptimes.ts';
import type { Timeline } from '../timeline.ts';
import type { ViewHistory } from '../views.ts';
import { BroadcastTimes, type Deliveries } from './broadcast-times.ts';
import { Comparisons } from './comparisons.ts';
import { hasData, promisesDelivery, type RecoveryContext, reportsDeliveries } from './guarantees.ts';
import {
  type Between,
  confine,
  type IndirectTimes,
  isTimed,
  type Parts,
  type PartTime,
  slowestOf,
  type Window,
} from './parts.ts';
import { Schedule } from './schedule.ts';
import { ServiceTimes, type ServiceWindow } from './service-times.ts';
import { ViewTimes } from './view-times.ts';

/** After these lines, a clock may start or other members may count. */
const CLOCK_LINES = new Set<LineType>(['step', 'fault', 'applied', 'phase', 'member']);

/** What is known about one protocol. */
interface Tracked {
  readonly channel: CheckedChannel;
  readonly hasData: boolean;
  readonly comparisons: Comparisons;
  readonly views: ViewTimes | undefined;
  readonly broadcasts: BroadcastTimes | undefined;
}

export class RecoveryLog {
  readonly context: RecoveryContext;
  readonly schedule: Schedule;
  readonly service = new ServiceTimes();
  /** The driver has found keys that members agreed on only once they were read. */
  isRepairedByReads = false;
  /** Only a run that follows a system's processes also asks whether they serve clients. */
  #hasProcessLines = false;
  readonly #timeline: Timeline;
  readonly #tracked: ReadonlyMap<string, Tracked>;
  /** The `servedAt` of checks, by their ends. */
  readonly #servedAt = new Map<number, number>();

  /** The caller keeps `timeline` and `views`, which is by protocol, up to date. */
  constructor(context: RecoveryContext, timeline: Timeline, views: ReadonlyMap<string, ViewHistory>) {
    this.context = context;
    this.#timeline = timeline;
    this.schedule = new Schedule(context.plan);
    this.#tracked = new Map(context.channels.map((one) => [one.name, this.#track(one, views.get(one.name))]));
  }

  #track(channel: CheckedChannel, views: ViewHistory | undefined): Tracked {
    const { plan, conditions } = this.context;
    const [timeline, comparisons, { members }] = [this.#timeline, new Comparisons(), plan];
    const listing = channel.converges ? (channel.isSystem ? 'full' : 'protocol') : 'partial';
    // A real system's Byzantine members are correct again once their copies are gone.
    const byzantine = new Set(byzantineOn(plan.faults, channel.name));
    if (plan.steps !== undefined) for (const name of copiedMembers(plan)) byzantine.delete(name);
    const correct = servingAmong(
      plan,
      members.map(({ name }) => name),
    ).filter((name) => !conditions.byzantine.includes(name));
    return {
      channel,
      hasData: hasData(this.context, channel),
      comparisons,
      views: views && new ViewTimes({ views, timeline, members, byzantine, comparisons, listing }),
      broadcasts: reportsDeliveries(channel)
        ? new BroadcastTimes(timeline, correct, channel.hasAdapterDeliveries === true)
        : undefined,
    };
  }

  line(line: HistoryLine): void {
    if (line.type === 'observe') this.#observe(line);
    else if (line.type === 'invoke' && line.isCheck) this.service.invoke(line);
    else if (line.type === 'ok' || line.type === 'fail' || line.type === 'info') this.service.complete(line);
    else if (line.type === 'comparison') this.#tracked.get(line.channel)?.comparisons.add(line);
    else if (line.type === 'step') this.#step(line);
    else if (line.type === 'fault') this.schedule.fault(line);
    else if (line.type === 'process') this.#hasProcessLines = true;
    if (line.type === 'environment' || !CLOCK_LINES.has(line.type)) return;
    for (const { views, broadcasts } of this.#tracked.values()) {
      views?.invalidate();
      broadcasts?.startClock(line.time);
    }
  }

  #observe(line: ObserveLine): void {
    const tracked = this.#tracked.get(line.channel);
    if (line.kind === 'status' || line.kind === 'recall') tracked?.views?.invalidate();
    else if (line.kind === 'deliver') tracked?.broadcasts?.deliver(line);
    else if (line.kind === 'broadcast') tracked?.broadcasts?.accept(line);
    else if (line.kind === 'serves') this.service.report(line.member, line.time, line.serves);
    else if (line.kind === 'read-repair') this.isRepairedByReads = true;
  }

  #step(line: StepLine): void {
    this.schedule.step(line);
    if (line.kind !== 'check' || line.event === 'start') return;
    this.service.endCheck();
    if (line.servedAt !== undefined) this.#servedAt.set(line.time, line.servedAt);
  }

  /** Returns when each part of a protocol's recovery was right and stayed right. A finished history has `indirect`. */
  partsOf(channel: string, window: Window, indirect?: IndirectTimes): Parts {
    const tracked = this.#tracked.get(channel);
    if (tracked === undefined) return {};
    const views = tracked.channel.converges ? this.viewsOf(channel, window, indirect) : undefined;
    const data = this.dataOf(channel, window, views, indirect);
    return {
      views,
      data: this.isRepairedByReads && isTimed(data) ? [data[0], Infinity] : data,
      broadcasts: confine(this.#broadcastTime(tracked, window), window),
      service: confine(this.#serviceTime(tracked, window), window),
    };
  }

  viewsOf(channel: string, window: Window, indirect?: IndirectTimes): PartTime {
    const views = this.#tracked.get(channel)?.views;
    return views && (views.timeOf(window) ?? confine(indirect ? indirect.polled(window.start) : 'unobserved', window));
  }

  /** When the members' data was equal, whatever made it so. */
  dataOf(channel: string, window: Window, views?: PartTime, indirect?: IndirectTimes): PartTime {
    const tracked = this.#tracked.get(channel);
    return tracked && confine(this.#dataTime(tracked, window, views, indirect), window);
  }

  /** Returns how the broadcasts that were accepted after `after`, and before the window, had arrived by its end. */
  deliveriesOf(channel: string, window: Window, after?: number): Deliveries | undefined {
    const { start, end } = window;
    return this.#tracked.get(channel)?.broadcasts?.deliveries(after ?? this.schedule.verifiedBefore(start), start, end);
  }

  /** Adds the members that must serve. */
  serviceWindow({ start, end, nextFaultAt }: Window): ServiceWindow {
    const [timeline, time] = [this.#timeline, Math.min(end, nextFaultAt - 1)];
    const runs = (name: string): boolean => isRunning(timeline, name, uptimeAt(timeline, name, time)?.life ?? 0, time);
    return { start, end, nextFaultAt, members: servingAmong(this.context.plan, timeline.uptimes.keys()).filter(runs) };
  }

  #serviceTime({ channel }: Tracked, window: Window): PartTime {
    if (!channel.isSystem || !this.#hasProcessLines) return undefined;
    const servedAt = window.check && this.#servedAt.get(window.end);
    if (servedAt !== undefined) return [servedAt, servedAt];
    const hasRequests = (this.context.planned.get(channel.name)?.size ?? 0) > 0;
    return this.service.timeOf(this.serviceWindow(window)) ?? (hasRequests ? 'unobserved' : undefined);
  }

  #broadcastTime({ channel }: Tracked, window: Window): PartTime {
    if (!promisesDelivery(channel, this.context.conditions)) return undefined;
    const { accepted = 0, missing = 0, earliest = 0, latest = 0 } = this.deliveriesOf(channel.name, window) ?? {};
    if (accepted === 0) return undefined;
    return missing > 0 ? [Infinity, Infinity] : [earliest, latest];
  }

  #dataTime(tracked: Tracked, window: Window, views: PartTime, indirect: IndirectTimes | undefined): PartTime {
    const { channel, comparisons } = tracked;
    if (!tracked.hasData) return undefined;
    if (this.context.plan.systemData?.isCompared === false) return 'unobserved';
    const readableAt = channel.isSystem ? this.service.readableAt(this.serviceWindow(window)) : window.start;
    const compared = comparisons.dataTime(window, readableAt);
    if (indirect === undefined) return compared;
    if (indirect.applied !== undefined) return withApplied(compared, window, indirect.applied);
    const { start } = window;
    if (comparisons.areTimely(window)) return start < indirect.firstChangeAt ? undefined : compared;
    const readBack = indirect.readBack(start);
    if (channel.role !== 'membership' && start < indirect.firstChangeAt) return undefined;
    if (start >= (this.#timeline.healedAt ?? Infinity))
      return slowestOf([withoutViews(indirect.polled(start), views), readBack]);
    if (start < indirect.firstChangeAt) return undefined;
    if (isTimed(readBack)) return readBack;
    return isTimed(compared) || channel.role === 'membership' ? compared : indirect.polled(start);
  }
}

/** Apply lines are exact. Comparisons show what they miss: lost writes, and state that no client wrote. */
function withApplied(
  compared: PartTime,
  { start, check }: Window,
  applied: (moment: number) => number | undefined,
): PartTime {
  const at = applied(start);
  if (!isTimed(compared)) return at === undefined ? undefined : [at, at];
  const [differedAt, equalAt] = compared;
  if (differedAt > start && (applied(differedAt) ?? differedAt) === differedAt) return compared;
  if (at === undefined) return undefined;
  return at > equalAt || (check === 'failed' && equalAt === Infinity) ? compared : [at, at];
}

/** A poll after the load has one digest, so it shows a difference of data only once the views are right. */
function withoutViews(polled: PartTime, views: PartTime): PartTime {
  if (!isTimed(polled) || !isTimed(views) || polled[0] > views[1]) return polled;
  return [0, polled[1]] satisfies Between;
}
