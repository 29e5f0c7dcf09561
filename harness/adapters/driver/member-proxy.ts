/**
 * Stands in for a member that knows nothing of hearsay: handles the controller's commands, polls its view, and reports
 * changes.
 */

import { digestOf } from '../../../domain/model/canonical-json.ts';
import type { TrafficLine } from '../../../domain/model/history.ts';
import { VIEW_EVERY_MS } from '../../../domain/model/plan.ts';
import type { StepResult } from '../../../domain/model/plans/operator-steps.ts';
import { HAS_BROADCAST, HAS_NUMBER } from '../../../domain/model/recorded/checkpoint.ts';
import { comparisonDigest } from '../../../domain/model/recorded/comparison-digest.ts';
import type { AnyClient, MemberObservation, MemberView } from '../../../domain/model/system.ts';
import { CALL_API, DESCRIBE_API } from '../../../domain/model/systems/api.ts';
import { probeArgument } from '../../../impl/member/dry-run.ts';
import type { Data, MemberStatus, Observation, Outcome, Probe } from '../../../impl/protocol.ts';
import type { ControllerCommand, MemberReport } from '../../clusters/common/control.ts';
import { type MemberTraffic, toHistoryCounts } from '../../clusters/common/member-traffic.ts';
import { type AdapterProblem, adapterProblemOf } from '../adapter-errors.ts';
import { observationOf } from '../observation.ts';
import type { ApiCaller } from './api-caller.ts';
import { observationProblem, outcomeProblem, STATUSES } from './check-results.ts';
import type { DeliveryReporter } from './delivery-reporter.ts';
import { describeCallError, describeMemberError, refusedPortOf } from './describe-error.ts';
import type { ConfigObservation } from './effective-config.ts';
import type { EntryReporter } from './entry-reporter.ts';
import type { GroupViews } from './group-views.ts';
import { type DataChecks, MemberData, NOTHING_COMPARED, type WrittenData } from './member-data.ts';
import { changesBetween, comparableView } from './member-views.ts';
import type { PreloadResult } from './preload.ts';
import type { ProbeKeys } from './probe-keys.ts';
import type { WatchSaturation } from './read-keys.ts';
import { setStallAwareTimeout } from './timeouts.ts';
import type { ViewPace } from './view-pace.ts';

/**
 * A member is not ready after this many failed reads in a row, which is the default `failureThreshold` of Kubernetes.
 */
const FAILURE_THRESHOLD = 3;
/** After this long without a response, the connection is closed and the poll is retried on a new one. */
const READ_TIMEOUT_MS = 2000;
/** Unchanged availability is reported again at this interval, so that gaps show up in the history. */
const AVAILABILITY_REPEAT_NS = 1e9;
/** A probed member counts as unresponsive if it returns no view within this time. */
const PROBE_TIMEOUT_MS = 300;
const MAX_ERROR_LENGTH = 200;
const NO_PROBE_KEY: Outcome = { type: 'fail', error: 'no key that a probe may write', nothingToDo: true };
const SAME_KEY: Outcome = { type: 'fail', error: 'one key stands for all', nothingToDo: true };

/**
 * Returns the prefix that separates a run's keys from other data in the cluster. In an attached cluster it names
 * hearsay, without a colon: Consul 1.21.5 allows only letters, digits and ,_./-?&= in keys. Otherwise it is
 * alphanumeric, like the keys.
 */
export function keyPrefixOf(run: string, cluster: 'attached' | 'reused' | 'single-run'): string {
  return { attached: `hearsay-${run}-`, reused: `r${run}`, 'single-run': '' }[cluster];
}

export interface MemberProxyOptions {
  readonly api?: ApiCaller | undefined;
  readonly member: string;
  readonly address: string;
  /** It is reported as one of the member's roles. */
  readonly group?: string | undefined;
  readonly life: number;
  readonly channel: string;
  readonly client: AnyClient;
  /**
   * Overrides the interval between reads of the view. A poll then waits for the next read, so that it does not wake all
   * members at once.
   */
  readonly viewEveryMs?: number | undefined;
  /** Decides when the view is read, in place of a fixed interval. */
  readonly pace?: ViewPace | undefined;
  /** The message to show if the member refuses connections; see `Member.ifRefused`. */
  readonly ifRefused?: string | undefined;
  readonly report: (report: MemberReport) => void;
  /** Called for a bug in the adapter, as opposed to a failure of the system. */
  readonly onAdapterProblem: (problem: AdapterProblem) => void;
  /** Called after each successful read of the view. */
  readonly onView: () => void;
  /** What clients have written through any member, for the final reads. */
  readonly written: WrittenData;
  readonly checks?: DataChecks | undefined;
  readonly watchSaturation?: WatchSaturation | undefined;
  /** Prepended to each key, so that a run never touches existing data in the cluster. */
  readonly keyPrefix: string;
  readonly probeKeys: ProbeKeys;
  readonly entries?: EntryReporter | undefined;
  readonly groups?: GroupViews | undefined;
  /** The name under which `groups` knows a twin or a clone. */
  readonly original?: string | undefined;
  /** Set if the plan has broadcasts. */
  readonly deliveries?: DeliveryReporter | undefined;
  /** The process is outside the roster, so writes are not read back from it. */
  readonly isNonMember?: boolean | undefined;
  /** Members of other clusters. Their statuses are reported, but they count neither for agreement nor for readiness. */
  readonly foreign?: ReadonlySet<string> | undefined;
  /**
   * For a foreign member: the previous holder of its address, which adapters that identify members by address take it
   * for.
   */
  readonly alias?: string | undefined;
}

type ViewRequest = Extract<ControllerCommand, { type: 'poll' | 'operation' }>;

export class MemberProxy {
  readonly member: string;
  readonly #options: MemberProxyOptions;
  readonly #data: MemberData;
  /** False if its group serves no clients, so that it has no data either. */
  readonly #serves: boolean;
  /** The last view that was read, without the groups that the member need not list. */
  view: MemberView | undefined;
  #observation: MemberObservation = { members: {} };
  /** Why the last attempt to read a view failed. */
  problem = 'not polled yet';
  refusedPort: number | undefined;
  /** The last reported view. Undefined until this member has been started. */
  #reportedView: MemberView | undefined;
  /** The last reported owner of each shard. */
  readonly #owners = new Map<string, string>();
  /** The last reported roles. */
  #roles = '';
  /** The last reported availability with its time, and the number of responses since. */
  #availability: { readonly serves: boolean; readonly time: number } | undefined;
  #responseCount = 0;
  /** The last reported result of the readiness probe. */
  #wasReady: boolean | undefined;
  /** The adapter's `join` is not done with this member, which is therefore not ready. */
  isJoining = false;
  #originNs = 0n;
  /** End of the last reported traffic interval, in ns. Undefined until this member has been started. */
  #countedUntil: number | undefined;
  /** Polls and membership reads that are waiting for the next view. */
  #requests: ViewRequest[] = [];
  /** Cuts short the sleep between two reads. */
  #wake: () => void = () => undefined;
  #isClosed = false;
  /** The number of view reads started, and the sequence number of the last one that succeeded. */
  #reads = 0;
  #lastSuccessfulRead = 0;
  /** When the first of the reads began that have failed since then, in ns, and whether that was reported. */
  #failing: { readonly since: bigint; isReported: boolean } | undefined;

  constructor(options: MemberProxyOptions) {
    this.member = options.member;
    this.#options = options;
    this.#serves = options.groups?.servesClients(options.original ?? options.member) !== false;
    this.#data = new MemberData({
      ...options,
      hasMembersWithoutData: options.groups?.doAllServe === false,
      operate: (f, value) => runOperation(options, f, value),
      observe: (observation) => this.#observe(this.#now(), observation),
      now: () => this.#now(),
    });
    void this.#pollLoop();
  }

  /** Whether the member has been started and has responded. */
  get isUp(): boolean {
    return this.#countedUntil !== undefined && this.view !== undefined;
  }

  /** Whether it passes its readiness probe, and lists no member as running that is not among these. */
  isSettledAmong(running: readonly MemberProxy[]): boolean {
    const isRight = ([name, status]: [string, MemberStatus]): boolean =>
      status === 'dead' || status === 'left' || running.some(({ member }) => member === name);
    return this.#wasReady === true && Object.entries(this.view ?? {}).every(isRight);
  }

  handleCommand(command: ControllerCommand): void {
    switch (command.type) {
      case 'start':
        this.#originNs = BigInt(command.originNs);
        this.#reportedView = {};
        this.#countedUntil = this.#now();
        this.#options.report({ type: 'up', time: this.#countedUntil });
        this.#reportReadiness();
        this.#reportChanges();
        if (this.#options.isNonMember !== true && this.#serves) this.#data.start();
        this.#options.deliveries?.start({
          now: () => this.#now(),
          observe: (time, observation) => this.#observe(time, observation),
        });
        break;
      case 'operation':
      case 'poll':
        if (command.type === 'operation' && command.f !== 'members') void this.#operate(command);
        else {
          this.#requests.push(command);
          const { viewEveryMs, pace } = this.#options;
          if (command.type === 'operation' || !(viewEveryMs || (pace && command.scope === 'none'))) this.#wake();
        }
        break;
      case 'probes':
        for (const probe of command.probes) void this.#probe(probe);
        break;
      case 'leave':
        this.#leave();
        break;
      case 'stop':
        this.#isClosed = true;
        this.#data.stop();
        this.#options.deliveries?.close();
        this.#options.client.close();
        break;
    }
  }

  /**
   * Reports traffic since the last call; `trafficOf` returns it by address. `delays` are what held up the driver
   * in that time. They are attributed to the member, because all observations of the member pass through the driver.
   *
   * `counted` has the interval and the pairs, if the driver counts them itself. A restarted member's traffic is then
   * reported even before the member is up, because it contacts its peers before it responds. Such lines have no CPU
   * wait.
   */
  reportTraffic(
    trafficOf: (address: string) => MemberTraffic,
    delays: Pick<TrafficLine, 'lateMs' | 'blocked'>,
    counted?: Pick<TrafficLine, 'since' | 'time' | 'sentTo'>,
  ): void {
    const { since, time } = counted ?? { since: this.#countedUntil, time: this.#now() };
    if (since === undefined) return;
    const isUp = this.#countedUntil !== undefined;
    if (isUp) this.#countedUntil = time;
    const { member, address, life, channel, report } = this.#options;
    const clocks = { wallAheadMs: 0, monotonicMs: (time - since) / 1e6, ...(isUp && delays) };
    const counts = { ...toHistoryCounts(trafficOf(address), channel), sentTo: counted?.sentTo, dropped: {} };
    report({ type: 'traffic', line: { type: 'traffic', time, member, life, since, ...counts, ...clocks } });
  }

  /**
   * Probes the member. Reads that started earlier do not count, because their responses may already have been in
   * flight.
   */
  async isSilent(): Promise<boolean> {
    const earlier = this.#reads;
    this.#wake();
    await new Promise<void>((resolve) => setStallAwareTimeout(PROBE_TIMEOUT_MS, resolve));
    return this.#lastSuccessfulRead <= earlier;
  }

  /**
   * Reports the result of an operator action, such as force-leave, on any member. The counts are [attempted,
   * succeeded].
   */
  reportStep(result: StepResult): void {
    this.#observe(this.#now(), { kind: 'operator', ...result });
    this.#options.report({ type: 'effects', counts: { [result.fault]: [1, result.refused === undefined ? 1 : 0] } });
  }

  /**
   * Reports a failed leave or join, unless the member no longer responds: a request also fails when its member exits or
   * is killed.
   */
  async reportRefusal(action: 'leave' | 'join', error: unknown): Promise<void> {
    const time = this.#now();
    if ((await this.isSilent()) || this.#isClosed) return;
    const text = error instanceof Error ? error.message : String(error);
    this.#observe(time, { kind: 'refusal', action, error: text.slice(0, MAX_ERROR_LENGTH) });
  }

  reportConfig(result: ConfigObservation | undefined): void {
    if (result !== undefined && !this.#isClosed) this.#observe(this.#now(), result);
  }

  reportPreload(result: PreloadResult): void {
    this.#observe(this.#now(), result);
  }

  /** Asks the member to leave, and stops reporting its view: only the other members' views show whether it left. */
  #leave(): void {
    this.#reportedView = undefined;
    this.#data.stop();
    const { client } = this.#options;
    if (client.leave !== undefined) client.leave().catch((error) => this.reportRefusal('leave', error));
    else void this.reportRefusal('leave', 'its adapter has neither leaveSignal nor leave()');
  }

  #now(): number {
    return Number(process.hrtime.bigint() - this.#originNs);
  }

  async #pollLoop(): Promise<void> {
    while (!this.#isClosed) {
      const requests = this.#requests;
      this.#requests = [];
      const read = ++this.#reads;
      this.#failing ??= { since: process.hrtime.bigint(), isReported: false };
      const view = await this.#read();
      if (view === undefined) {
        this.#requests = [...requests, ...this.#requests];
        if (read === this.#lastSuccessfulRead + 1) this.#options.pace?.changed();
        if (read - this.#lastSuccessfulRead >= FAILURE_THRESHOLD && !this.#isClosed) {
          this.#reportReadiness(false);
          this.#reportResponsiveness(false);
        }
      } else {
        this.#reportResponsiveness(true);
        this.view = view;
        this.#lastSuccessfulRead = read;
        this.#reportChanges();
        this.#reportAvailability();
        this.#reportReadiness();
        for (const request of requests) void this.#respond(request, view);
        this.#options.onView();
      }
      // Poll again immediately if requests are waiting, but back off after a failed read.
      const hasWaiters = view !== undefined && this.#requests.length > 0;
      if (!hasWaiters) await this.#sleep(view === undefined ? undefined : this.#options.pace);
    }
  }

  #sleep(pace: ViewPace | undefined): Promise<void> {
    return new Promise((resolve) => {
      const cancel = pace?.wait(resolve);
      const timer = cancel ? undefined : setTimeout(resolve, this.#options.viewEveryMs ?? VIEW_EVERY_MS);
      this.#wake = () => {
        cancel?.();
        clearTimeout(timer);
        resolve();
      };
    });
  }

  /** Reads the view. Returns undefined if the member does not respond because it is starting, paused or down. */
  async #read(): Promise<MemberView | undefined> {
    const { client, deliveries } = this.#options;
    const cancelTimeout = setStallAwareTimeout(READ_TIMEOUT_MS, () => {
      if (this.#isClosed) return;
      // The call may never settle.
      this.problem = `no response within ${READ_TIMEOUT_MS / 1000} s`;
      this.refusedPort = undefined;
      reportError(this.#options, 'view', this.problem);
      this.#reportResponsiveness(false);
      if (deliveries?.isSubscribed !== true) client.close();
    });
    try {
      const result = await client.view();
      if (deliveries !== undefined) await deliveries.open();
      const observation = observationOf(client, result);
      const invalid = Object.entries(observation.members).find(([, status]) => !STATUSES.includes(status));
      if (invalid !== undefined)
        throw new Error(`${invalid[0]} is listed as ${invalid[1]}, which is none of ${STATUSES.join(', ')}`);
      const problem = observationProblem(observation);
      if (problem !== undefined) return void this.#options.onAdapterProblem(problem);
      this.#observation = this.#serves ? observation : { ...observation, serves: undefined };
      return this.#options.groups?.reduce(this.member, observation.members) ?? observation.members;
    } catch (error) {
      // No response from a member can cause a ReferenceError, so it is a bug in the adapter.
      if (error instanceof ReferenceError) this.#options.onAdapterProblem(adapterProblemOf('view()', error));
      this.problem = describeMemberError(error, this.#options);
      this.refusedPort = refusedPortOf(error);
      reportError(this.#options, 'view', error);
      return undefined;
    } finally {
      cancelTimeout();
    }
  }

  #ours(view: MemberView): MemberView {
    const { foreign } = this.#options;
    return foreign?.size ? Object.fromEntries(Object.entries(view).filter(([name]) => !foreign.has(name))) : view;
  }

  #observe(time: number, observation: Observation): void {
    this.#options.report({ type: 'observe', time, channel: this.#options.channel, observation });
  }

  #observeChange(time: number, observation: Observation): void {
    this.#observe(time, observation);
    this.#options.pace?.changed();
  }

  #reportChanges(): void {
    if (this.#reportedView === undefined || this.view === undefined) return;
    const time = this.#now();
    const [{ incarnations, entries, owners, roles: own = [] }, { group }] = [this.#observation, this.#options];
    for (const { subject, status } of changesBetween(this.#reportedView, this.view)) {
      if (subject === this.member || subject === this.#options.alias) continue;
      const incarnation = incarnations?.[subject] ?? 0;
      this.#observeChange(time, { kind: 'status', subject, subjectLife: 0, status, incarnation });
    }
    this.#reportedView = this.view;
    for (const change of this.#options.entries?.changes(this.view, entries) ?? []) this.#observeChange(time, change);
    for (const [shard, owner] of Object.entries(owners ?? {})) {
      if (this.#owners.get(shard) === owner) continue;
      this.#owners.set(shard, owner);
      this.#observeChange(time, { kind: 'owner', part: shard, owner });
    }
    const roles = [...own, ...(group === undefined || own.includes(group) ? [] : [group])].sort();
    if (roles.join() === this.#roles) return;
    this.#roles = roles.join();
    this.#observeChange(time, { kind: 'roles', roles });
  }

  #reportReadiness(isResponding = true): void {
    if (this.#reportedView === undefined) return;
    const observed = this.#observation;
    const hasPeer =
      this.#options.groups?.hasPeers(this.member) === false ||
      Object.entries(this.#ours(this.view ?? {})).some(([name, status]) => name !== this.member && status === 'alive');
    const isReady = isResponding && !this.isJoining && (observed.isReady ?? (hasPeer && observed.serves !== false));
    if (isReady === this.#wasReady) return;
    this.#options.report({ type: 'readiness', time: this.#now(), isReady });
    this.#options.pace?.changed();
    this.#wasReady = isReady;
  }

  #reportResponsiveness(isResponding: boolean): void {
    const failing = this.#failing;
    if (failing?.isReported === isResponding && this.isUp) {
      failing.isReported = true;
      const forMs = Number(process.hrtime.bigint() - failing.since) / 1e6;
      this.#options.report({ type: 'responsiveness', isResponding, forMs });
    }
    if (isResponding) this.#failing = undefined;
  }

  #reportAvailability(): void {
    const { serves } = this.#observation;
    if (this.#reportedView === undefined || typeof serves !== 'boolean') return;
    this.#responseCount++;
    const time = this.#now();
    const last = this.#availability;
    if (last?.serves === serves && time - last.time < AVAILABILITY_REPEAT_NS) return;
    this.#observe(time, { kind: 'serves', serves, answers: this.#responseCount });
    if (last?.serves !== serves) this.#options.pace?.changed();
    this.#availability = { serves, time };
    this.#responseCount = 0;
  }

  async #operate({ id, f, value }: Extract<ControllerCommand, { type: 'operation' }>): Promise<void> {
    const { report, deliveries, api, keyPrefix } = this.#options;
    if (f === CALL_API || f === DESCRIBE_API)
      return api?.handle(f, value, (observation) => this.#observe(this.#now(), observation));
    if (f === HAS_BROADCAST || f === HAS_NUMBER) {
      const has =
        f === HAS_NUMBER ? await this.#data.hasNumber(value) : deliveries?.hasDelivered(`${keyPrefix}${value}`);
      return report({ type: 'reply', time: this.#now(), id, outcome: { type: 'ok', value: has === true } });
    }
    const outcome = await (f === 'broadcast' && deliveries !== undefined
      ? deliveries.publish(id, value, (payload) => runOperation(this.#options, f, payload))
      : this.#data.operate(id, f, value));
    report({ type: 'reply', time: this.#now(), id, outcome });
  }

  async #probe({ id, f, key: number, isOptional }: Probe): Promise<void> {
    const { client, probeKeys, keyPrefix, report } = this.#options;
    if (isOptional && probeKeys.isReplicated)
      return report({ type: 'reply', time: this.#now(), id, outcome: SAME_KEY });
    const name = probeKeys.nameOf(number, this.member, client, this.#observation.owners);
    const key = keyPrefix + name;
    const dryWrite = f === 'write' ? client.probeWrite?.(key) : undefined;
    if (f === 'write' && dryWrite === undefined) {
      if (probeKeys.hasKeyPerMember) return report({ type: 'reply', time: this.#now(), id, outcome: NO_PROBE_KEY });
      probeKeys.written.add(name);
    }
    const outcome = await (dryWrite?.catch((error): Outcome => ({ type: 'info', error: String(error) })) ??
      runOperation(this.#options, f, probeArgument(f, key)));
    report({ type: 'reply', time: this.#now(), id, outcome });
  }

  async #respond(request: ViewRequest, read: MemberView): Promise<void> {
    const { channel, report, groups } = this.#options;
    const compared = request.type === 'operation' ? undefined : groups?.complete(this.member, read);
    const [view, time] = [comparableView(this.#ours(compared ?? read)), this.#now()];
    if (request.type === 'operation') {
      report({ type: 'reply', time, id: request.id, outcome: { type: 'ok', value: view } });
      return;
    }
    const { round, full, scope } = request;
    if (typeof scope === 'object') {
      const digest = comparisonDigest(view, this.#serves ? await this.#data.compare(round, scope) : NOTHING_COMPARED);
      return report({ type: 'view', time, round, channel, digest });
    }
    if (scope !== undefined) this.#data.setScope(scope);
    // A round that lacks a response is no evidence of agreement.
    if (!full && this.#data.isBehind) return;
    const reading = this.#serves ? this.#data.poll(round, full) : undefined;
    const data = reading && (await reading);
    const digest = digestOf({ ...view, ...data?.compared });
    report({ type: 'view', time, round, channel, digest, ...(full ? { view: { ...view, ...data?.full } } : {}) });
  }
}

async function runOperation(options: MemberProxyOptions, f: string, value: Data): Promise<Outcome> {
  const { client, onAdapterProblem } = options;
  if (client.operate === undefined) return { type: 'fail', error: `the adapter has no operation ${f}` };
  if (f === 'write' || f === 'add') options.deliveries?.ignore((value as { readonly value?: Data }).value ?? value);
  try {
    const outcome = await client.operate(f, value);
    const isRead = f === 'read' && (value as { readonly key?: string }).key !== undefined;
    const problem = outcomeProblem(f, isRead, outcome);
    if (problem !== undefined) {
      onAdapterProblem(problem);
      return { type: 'info', error: problem.what };
    }
    if (outcome.type === 'info' || (outcome.type === 'fail' && outcome.nothingToDo !== true))
      reportError(options, 'operate', outcome.error);
    if (!isRead || outcome.type !== 'ok') return outcome;
    const found = outcome.value as { readonly value?: Data };
    return { type: 'ok', value: { ...found, value: found.value ?? null } };
  } catch (error) {
    reportError(options, 'operate', error);
    return { type: 'info', error: error instanceof Error ? error.message : String(error) };
  }
}

function reportError({ report }: MemberProxyOptions, call: 'view' | 'operate', error: unknown): void {
  report({ type: 'error', call, error: describeCallError(error).slice(0, MAX_ERROR_LENGTH) });
}
