import type { CheckContext } from '../../facts/checker.ts';
import { promisesConvergence } from '../../facts/convergence-times.ts';
import { Polls, pollStatusOf } from '../../facts/polls.ts';
import type { PollScope } from '../../model/cluster.ts';
import type { StepLine } from '../../model/history.ts';
import type { PlannedOperation } from '../../model/plan.ts';
import { hasFeature } from '../../model/plans/plan-features.ts';
import { operationLabel } from '../../model/workload.ts';
import { names } from '../../util/format.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { probedKinds } from '../final-prober.ts';
import type { Load } from '../load.ts';
import type { Coroutine } from '../phases/coroutine.ts';
import type { RunState } from '../run-state.ts';
import type { ViewPoller } from '../view-poller.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import { elapsedMs, type Missing, sleep, waitFor } from './deadline.ts';

/** Polls read a sample of the keys until one is equal, and the next one must confirm that. */
const STEADY_POLLS = 2;
const MIN_POLL_MS = 50;
const RETRY_MS = 250;
/** How often each member is asked before the first fault. */
const BASELINE_ATTEMPTS = 4;
/** The final checks allow for the uncertain end of a fault. */
const MARGIN_MS = 500;

export interface CheckParts {
  readonly run: RunState;
  readonly load: Load;
  readonly poller: ViewPoller;
  readonly watch: ClusterWatch;
  /** Returns the claims and bounds under the faults so far. This is slow in a long run. */
  contextSoFar(): CheckContext;
}

/** `at` is when the cluster was first seen in the state that it then kept, in ns. */
type Outcome = { readonly at: number; readonly missing?: undefined } | { readonly missing: string };

type PollListener = (polledAt: number, isEqual: boolean) => void;
type Agreement = { -readonly [Field in 'differedMs' | 'agreedMs']?: StepLine[Field] };

export class RecoveryCheck {
  /** If a check gave up on agreement: how long the cluster had then been without faults and load. */
  overdueAfterMs = 0;
  readonly #parts: CheckParts;
  /** The protocols that guarantee convergence. */
  readonly #channels: readonly string[];
  #context: CheckContext | undefined;
  /** By kind of request: how many members served it before the first fault, or Infinity if all did. */
  #servers: Map<PlannedOperation, number> | undefined;
  #initial: readonly string[] = [];

  constructor(parts: CheckParts) {
    this.#parts = parts;
    this.#channels = parts.run.quiescence.context.channels
      .filter(promisesConvergence)
      // An interactive run cannot pause its load, which keeps the data apart.
      .filter(({ role }) => parts.run.plan.steps !== undefined || role === 'membership')
      .map(({ name }) => name);
  }

  /** The step `check`. */
  *check(startupMs: number): Coroutine<Agreement & Pick<StepLine, 'recoveryMs' | 'reason'>> {
    const { run } = this.#parts;
    const since = run.now();
    let agreement: Agreement = {};
    const outcome = yield* this.#recover(startupMs, (polledAt, isEqual) => {
      if (isEqual) agreement.agreedMs ??= (run.now() - since) / NS_PER_MS;
      else agreement = { differedMs: (polledAt - since) / NS_PER_MS };
    });
    return outcome.missing === undefined
      ? { recoveryMs: (outcome.at - since) / NS_PER_MS, ...agreement }
      : { reason: outcome.missing, ...agreement };
  }

  /** The requests that test each member could overwrite a divergence, so agreement comes first. */
  *#recover(startupMs: number, onPoll: PollListener): Coroutine<Outcome> {
    const { run, load, watch } = this.#parts;
    const resume = load.continuous?.pause();
    try {
      const missing = yield* waitFor(run, startupMs, () => watch.whyNotUp());
      if (missing !== undefined) return { missing };
      const agreed = yield* this.#agree('all', (channel, ms) => this.#isOverdue(channel, ms), onPoll);
      if (agreed.missing !== undefined || !hasFeature(run.plan, 'service-recovery')) return agreed;
      const served = yield* this.#serve(agreed.at);
      if (served.missing !== undefined || run.plan.systemData?.isCompared !== true) return served;
      const replicated = yield* this.#agree('written', (channel, ms) => this.#isOverdue(channel, ms));
      return replicated.missing === undefined ? served : replicated;
    } finally {
      resume?.();
    }
  }

  /** The longest time that convergence may take after the faults so far. */
  get boundMs(): number {
    return this.#boundOf(this.#parts.contextSoFar(), 'convergenceMs');
  }

  *whyUnserved(): Coroutine<Missing> {
    return hasFeature(this.#parts.run.plan, 'service-recovery') ? (yield* this.#serve(0)).missing : undefined;
  }

  /** The wait `converged`, which may run under faults. */
  *converge(withinMs: number): Coroutine<Missing> {
    const { run, load } = this.#parts;
    const [resume, since] = [load.continuous?.pause(), run.now()];
    const { missing } = yield* this.#agree('all', () => elapsedMs(run, since) >= withinMs);
    resume?.();
    return missing;
  }

  /** The members must agree on the keys of `scope`. `isOverdue` gets the time since the last operation ended. */
  *#agree(
    scope: PollScope,
    isOverdue: (channel: string, elapsedMs: number) => boolean,
    onPoll?: PollListener,
  ): Coroutine<Outcome> {
    const { run, load, poller } = this.#parts;
    const resume = poller.pauseLoadPolls();
    let [since, steady, equal] = [run.now(), 0, 0];
    let at: number | undefined;
    try {
      for (;;) {
        const [isQuiet, polledAt, waitedMs] = [
          load.continuous === undefined || !load.hasPendingOperations,
          run.now(),
          elapsedMs(run, since),
        ];
        // A pending operation may still change any key, so its end needs another confirmation.
        const problems = yield* this.#poll(equal === 1 || steady === 1 ? scope : 'sample');
        equal = problems.length === 0 ? equal + 1 : 0;
        onPoll?.(polledAt, problems.length === 0);
        if (!isQuiet) since = run.now();
        at = problems.length === 0 ? (at ?? polledAt) : undefined;
        steady = at !== undefined && isQuiet ? steady + 1 : 0;
        if (at !== undefined && steady === STEADY_POLLS) return { at };
        const overdue = problems.find(([channel]) => isOverdue(channel, isQuiet ? waitedMs : 0));
        if (overdue !== undefined) return { missing: overdue[1] };
        if (equal === 1 && run.plan.systemData?.isCompared === true) continue;
        yield* sleep(run, Math.min(run.plan.closing.pollEveryMs, Math.max(MIN_POLL_MS, waitedMs / 10)));
      }
    } finally {
      resume();
    }
  }

  /** Returns what is wrong, by protocol. */
  *#poll(scope: PollScope): Coroutine<(readonly [channel: string, problem: string])[]> {
    const { run, poller, watch } = this.#parts;
    const polls = new Map(this.#channels.map((name) => [name, new Polls()]));
    const [members, down] = [watch.expected, watch.whyNotUp()];
    if (down !== undefined) return this.#channels.map((channel) => [channel, down]);
    const whySilent = ({ last }: Polls): Missing => {
      const silent = members.filter((name) => !last.has(name));
      return silent.length === 0 ? undefined : `${names(silent)} did not respond`;
    };
    const stop = poller.compare(members, scope, (line) => polls.get(line.channel)?.add(line));
    yield* waitFor(run, run.plan.operationTimeoutMs, () => [...polls.values()].map(whySilent).find(Boolean));
    stop();
    const membership = run.quiescence.context.channels.find(({ role }) => role === 'membership')?.name;
    const polled = members.map((name) => [name] as const);
    return [...polls].flatMap(([channel, own]) => {
      const { pair } = pollStatusOf(own.last, polled);
      const problem =
        whySilent(own) ??
        (channel === membership ? watch.whyViewsAreWrong() : undefined) ??
        (pair && `${pair.join(' and ')} differed in ${polls.size > 1 ? channel : 'their views or data'}`);
      return problem === undefined ? [] : [[channel, problem] as const];
    });
  }

  #isOverdue(channel: string, waitedMs: number): boolean {
    if (this.#hasPassed('convergenceMs', waitedMs, channel)) this.overdueAfterMs = waitedMs;
    return this.overdueAfterMs > 0;
  }

  #boundOf(context: CheckContext, bound: 'convergenceMs' | 'serviceMs', channel?: string): number {
    const { recoveryBounds } = this.#parts.run.quiescence;
    const channels = context.channels.filter(({ name }) => name === (channel ?? name));
    const bounds = channels.map((one) => recoveryBounds?.(context, one)[bound] ?? context.plan.closing.deadlineMs);
    return Math.max(...bounds) + MARGIN_MS;
  }

  /** More faults can lengthen a bound, so one that has passed is computed again. */
  #hasPassed(bound: 'convergenceMs' | 'serviceMs', waitedMs: number, channel?: string): boolean {
    const { contextSoFar } = this.#parts;
    const isPast = (context: CheckContext): boolean => waitedMs > this.#boundOf(context, bound, channel);
    this.#context ??= contextSoFar();
    if (!isPast(this.#context)) return false;
    this.#context = contextSoFar();
    return isPast(this.#context);
  }

  /** Sends each kind of request through each member, until as many serve it as before the first fault. */
  *#serve(agreedAt: number): Coroutine<Outcome> {
    const { run, load, watch } = this.#parts;
    const [members, baseline] = [watch.expected, this.#servers];
    const kinds = [...(baseline?.keys() ?? probedKinds(run.plan).flatMap(([first]) => first ?? []))];
    const unserved = new Map(kinds.map((kind) => [kind, new Set(members)]));
    // Each member that is gone may have been one of those that served.
    const gone = this.#initial.filter((name) => !members.includes(name)).length;
    const lacks = (kind: PlannedOperation): boolean => {
      const needed = Math.min(members.length, Math.max(1, (baseline?.get(kind) ?? Infinity) - gone));
      return members.length - (unserved.get(kind)?.size ?? 0) < needed;
    };
    let [open, isOver] = [0, false];
    const send = (kind: PlannedOperation, member: string, attempt: number): void => {
      if (isOver || run.phase !== 'load' || !lacks(kind) || (!baseline && attempt > BASELINE_ATTEMPTS)) return;
      open++;
      load.continuous?.send(kind, member, (isServed) => {
        if (isServed) unserved.get(kind)?.delete(member);
        run.after(isServed ? 0 : RETRY_MS, () => {
          if (!isServed) send(kind, member, attempt + 1);
          open--;
        });
      });
    };
    const startedAt = run.now();
    for (const kind of kinds) for (const member of members) send(kind, member, 1);
    if (baseline === undefined) {
      yield* waitFor(run, Infinity, () => (open > 0 ? 'requests were open' : undefined));
      const served = [...unserved].filter(([, { size }]) => size < members.length);
      this.#servers = new Map(served.map(([kind, { size }]) => [kind, size === 0 ? Infinity : members.length - size]));
      this.#initial = members;
      return { at: agreedAt };
    }
    const missing = yield* this.#awaitService(() => {
      const kind = kinds.find(lacks);
      if (kind === undefined) return watch.whyUnavailable();
      return `${operationLabel(kind.workload, kind.f)} through ${names([...(unserved.get(kind) ?? [])])} failed`;
    });
    isOver = true;
    if (missing !== undefined) return { missing };
    return { at: run.now() - startedAt < RETRY_MS * NS_PER_MS ? agreedAt : run.now() };
  }

  *#awaitService(whyPending: () => Missing): Coroutine<Missing> {
    const { run } = this.#parts;
    const since = run.now();
    for (;;) {
      const missing = yield* waitFor(run, RETRY_MS, whyPending);
      if (missing === undefined || this.#hasPassed('serviceMs', elapsedMs(run, since))) return missing;
    }
  }
}
