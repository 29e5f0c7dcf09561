/**
 * Observes one recovery: compares the members and sends requests, until the `RecoveryLog` says that every part is right.
 * Times are in ns.
 */
import { promisesDelivery } from '../../../domain/facts/recovery/guarantees.ts';
import { isPending, isTimed, SETTLE_NS, type Window } from '../../../domain/facts/recovery/parts.ts';
import type { RecoveryLog } from '../../../domain/facts/recovery/recovery-log.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { ComparedKeys } from '../../../domain/model/history.ts';
import type { PlannedOperation } from '../../../domain/model/plan.ts';
import type { RecoveryPart } from '../../../domain/model/results/recoveries.ts';
import { plural } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Load } from '../load.ts';
import type { Coroutine } from '../phases/coroutine.ts';
import type { Reactions } from '../reactions.ts';
import type { RunState } from '../run-state.ts';
import type { ViewPoller } from '../view-poller.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import { type Compared, compareMembers } from './compare-members.ts';
import { elapsedMs, sleep, waitFor } from './deadline.ts';
import type { ServiceRequests } from './service-requests.ts';

/** The time between two comparisons is the resolution of the data's time: this fraction of the time so far, or more. */
const PACE = { fraction: 0.07, minMs: 40, maxMs: 1000 } as const;
/** While all is right and must only stay so, the statuses show a relapse, and comparisons are this far apart. */
const WATCH = { everyMs: 2000, tickMs: 100 } as const;
const UNSETTLED: Pending = { reason: 'views had not stayed right for long enough' };
/** At the end of a check, a request that was served longer ago than this is sent again. */
const FRESH_NS = 250 * NS_PER_MS;

export interface WatchParts {
  readonly run: RunState;
  readonly load: Load;
  readonly poller: ViewPoller;
  readonly watch: ClusterWatch;
  readonly log: RecoveryLog;
  readonly reactions: Reactions;
  readonly requests: ServiceRequests;
  /** The protocols whose members must agree. */
  readonly channels: readonly CheckedChannel[];
}

/**
 * - `agreement`: views and data.
 * - `recovery`: all parts, as of the start, while the load goes on.
 * - `check`: all parts while the load is paused, and they must stay right.
 * - `checkpoint`: the same without broadcasts, which a checkpoint tests with values of its own.
 */
export type Goal = 'agreement' | 'recovery' | 'check' | 'checkpoint';

export interface Pending {
  /** Undefined if it only takes time to confirm what was seen. */
  readonly part?: RecoveryPart;
  readonly channel?: string;
  readonly reason: string;
}

export class RecoveryWatch {
  isOver = false;
  readonly #parts: WatchParts;
  readonly #goal: Goal;
  readonly #start: number;
  #compared: readonly Compared[] = [];
  /** All keys were equal once the views were right, and no operation of the load could change them any more. */
  #isConfirmed = false;
  #unsent: readonly PlannedOperation[];
  /** For each kind that was sent. A member that was down then may return later. */
  readonly #askOthers: (() => void)[] = [];
  /** When the other parts were first decided. The members must also serve then. */
  #decidedAt: number | undefined;

  /** With `sendsRequests`, the service is timed even if the goal does not wait for it. */
  constructor(parts: WatchParts, goal: Goal, sendsRequests = goal !== 'agreement') {
    this.#parts = parts;
    this.#goal = goal;
    this.#start = parts.run.now();
    this.#unsent = sendsRequests && parts.log.service.hasBaseline ? parts.requests.kinds : [];
  }

  /** `isOverdue` gets the time for which something has been pending since the load's last operation ended. */
  *run(isOverdue: (pending: Pending, waitedMs: number) => boolean): Coroutine<Pending | undefined> {
    const { run, poller } = this.#parts;
    const resume = poller.pauseLoadPolls();
    let [quietSince, agreedSince] = [this.#start, this.#start];
    let keys: ComparedKeys['keys'] = 'sample';
    try {
      while (!this.isOver) {
        const [polledAt, isQuiet] = [run.now(), this.#isQuiet];
        this.#sendRequests();
        yield* this.#compare(keys, isQuiet);
        keys = keys === 'sample' && this.#needsAllKeys ? 'all' : 'sample';
        if (keys === 'all') continue;
        const pending = yield* this.#pause(polledAt);
        if (pending === undefined) return undefined;
        if (!isQuiet) quietSince = run.now();
        if (pending.part !== 'service') agreedSince = run.now();
        if (isOverdue(pending, elapsedMs(run, Math.max(quietSince, pending.part === 'service' ? agreedSince : 0))))
          return pending;
      }
      return undefined;
    } finally {
      this.isOver = true;
      resume();
    }
  }

  get #window(): Window {
    const { log, run } = this.#parts;
    return log.schedule.windowSoFar(this.#start, run.now());
  }

  /** Whether no operation of the load is open that could still change any key. */
  get #isQuiet(): boolean {
    const { load, requests } = this.#parts;
    return this.#goal === 'recovery' || load.continuous === undefined || load.pendingOperations <= requests.open;
  }

  get #areReadsServed(): boolean {
    const { log, requests } = this.#parts;
    const window = log.serviceWindow(this.#window);
    return (
      this.#goal === 'agreement' || !requests.kinds.some((one) => one.f === 'read' && log.service.lacks(one, window))
    );
  }

  get #isEqual(): boolean {
    return this.#compared.every(({ problem }) => problem === undefined);
  }

  /** Only all keys show that the data has converged. That times it, and is repeated once everything else is right. */
  get #needsAllKeys(): boolean {
    if (!this.#compared.every(({ hasEqualData }) => hasEqualData) || !this.#areReadsServed) return false;
    if (!this.#isConfirmed && this.#isEqual && this.#isQuiet) return true;
    return this.#isDataPending;
  }

  get #isDataPending(): boolean {
    const { log, channels } = this.#parts;
    return channels.some(({ name }) => isPending(log.dataOf(name, this.#window)));
  }

  /** Whether the next comparison may time something, or release a request. Statuses time a real system's views. */
  get #isTiming(): boolean {
    return !this.#isConfirmed && (!this.#parts.run.hasAdapter || this.#isDataPending || this.#unsent.length > 0);
  }

  *#compare(keys: ComparedKeys['keys'], isQuiet: boolean): Coroutine {
    const areReadsServed = this.#areReadsServed;
    this.#compared = yield* compareMembers(this.#parts, this.#parts.channels, { keys, asOf: this.#start });
    this.#isConfirmed = this.#isEqual && (this.#isConfirmed || (keys === 'all' && isQuiet && areReadsServed));
  }

  /** Waits until the next comparison is due, or nothing is pending. */
  *#pause(polledAt: number): Coroutine<Pending | undefined> {
    const { run } = this.#parts;
    const wasReadable = this.#areReadsServed;
    let pending = this.#findPending();
    if (pending === UNSETTLED) {
      const whyWaiting = () => (this.#findPending() === UNSETTLED ? UNSETTLED.reason : undefined);
      yield* waitFor(run, WATCH.everyMs, whyWaiting, WATCH.tickMs);
      return pending;
    }
    const paceMs = Math.min(PACE.maxMs, (PACE.fraction * (polledAt - this.#start)) / NS_PER_MS);
    const everyMs = Math.max(paceMs, wasReadable && this.#isTiming ? PACE.minMs : run.plan.closing.pollEveryMs);
    const leftMs = Math.max(1, everyMs - (run.now() - polledAt) / NS_PER_MS);
    if (wasReadable && !this.#isEqual) yield* sleep(run, leftMs);
    else
      yield* waitFor(run, leftMs, () => {
        pending = this.isOver ? undefined : this.#findPending();
        // The data is compared as soon as it can be read.
        return wasReadable || !this.#areReadsServed ? pending?.reason : undefined;
      });
    return pending;
  }

  /** A request that could repair a part, or overwrite it, waits until that part is right. */
  #sendRequests(): void {
    const { requests } = this.#parts;
    const mustWait = (kind: PlannedOperation): boolean =>
      kind.f === 'broadcast' ? this.#findUndelivered() !== undefined : requests.changesData(kind) && !this.#isConfirmed;
    const due = this.#unsent.filter((kind) => !mustWait(kind));
    this.#unsent = this.#unsent.filter((kind) => !due.includes(kind));
    const isOver = (): boolean => this.isOver || this.#decidedAt !== undefined;
    for (const ask of this.#askOthers) ask();
    for (const kind of due) this.#askOthers.push(requests.send(kind, this.#start, isOver, () => this.#isConfirmed));
  }

  #findPending(): Pending | undefined {
    this.#sendRequests();
    const pending = this.#findDifference();
    if (this.#goal === 'agreement') return pending ?? this.#findUnconfirmed();
    return (
      pending ??
      this.#findUndelivered() ??
      this.#findUnserved(this.#start) ??
      this.#findUnconfirmed() ??
      (this.#goal === 'recovery' ? undefined : (this.#findUnsettled() ?? this.#findLapse()))
    );
  }

  #findDifference(): Pending | undefined {
    const { log, channels } = this.#parts;
    const { channel, problem, hasEqualData } = this.#compared.find((one) => one.problem !== undefined) ?? {};
    if (channel !== undefined && problem !== undefined)
      return { part: hasEqualData ? 'views' : 'data', channel, reason: problem };
    const wrong = channels.find((one) => isPending(log.viewsOf(one.name, this.#window)));
    return wrong && { part: 'views', channel: wrong.name, reason: 'a view lacked a running member, or its restart' };
  }

  #findUndelivered(): Pending | undefined {
    if (this.#goal === 'checkpoint') return undefined;
    const { log, run } = this.#parts;
    const { channels, conditions } = run.quiescence.context;
    for (const { name } of channels.filter((one) => promisesDelivery(one, conditions))) {
      const { missing = 0, lackedBy } = log.deliveriesOf(name, this.#window) ?? {};
      if (missing > 0)
        return {
          part: 'broadcasts',
          channel: name,
          reason: `${lackedBy} had not delivered all broadcasts; ${plural(missing, 'broadcast')} missing`,
        };
    }
    return undefined;
  }

  #findUnserved(since: number): Pending | undefined {
    const { log, run } = this.#parts;
    if (!log.service.hasBaseline) return undefined;
    const window = log.serviceWindow(log.schedule.windowSoFar(since, run.now()));
    const reason = log.service.whyUnserved(window, this.#unsent);
    return reason === undefined ? undefined : { part: 'service', reason };
  }

  #findUnconfirmed(): Pending | undefined {
    return !this.#isConfirmed || this.#isDataPending ? { reason: 'not all keys had been compared' } : undefined;
  }

  #findUnsettled(): Pending | undefined {
    const { log, run, channels, reactions } = this.#parts;
    if (reactions.isAnyPending) return UNSETTLED;
    const { changedAt } = log.schedule;
    if (changedAt === undefined) return undefined;
    const window = log.schedule.windowSoFar(changedAt, run.now());
    const isSettling = ({ name, bounds: { convergenceMs = run.plan.closing.deadlineMs } }: CheckedChannel): boolean => {
      const views = log.viewsOf(name, window);
      return isTimed(views) && run.now() < Math.min(views[1] + SETTLE_NS, changedAt + convergenceMs * NS_PER_MS);
    };
    return channels.some(isSettling) ? UNSETTLED : undefined;
  }

  #findLapse(): Pending | undefined {
    const { run, requests, log } = this.#parts;
    const isFirst = this.#decidedAt === undefined;
    this.#decidedAt ??= run.now();
    const since = Math.max(this.#start, this.#decidedAt - FRESH_NS);
    if (isFirst && log.service.hasBaseline)
      for (const kind of requests.kinds) this.#askOthers.push(requests.send(kind, since, () => this.isOver));
    return this.#findUnserved(since);
  }
}
