/**
 * Facts derived once from a history: when members were up and connected, how operations ended, how writes and
 * broadcasts propagated, the members' views of each other, when views agreed, and traffic. Checkers, metrics and the
 * report all read them here, so they cannot contradict each other.
 */

import type { Conditions } from '../../impl/protocol.ts';
import type { EffectCounts } from '../../nemesis/contract/effects.ts';
import { byzantineOn } from '../../nemesis/registry.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { CheckedChannel } from '../model/claims/channel-claims.ts';
import type {
  CompletionLine,
  HistoryLine,
  HostsReport,
  InvokeLine,
  MemberLine,
  ObserveLine,
  ProbesLine,
  ProcessLine,
} from '../model/history.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { copiedMembers } from '../model/plans/copied-members.ts';
import { groupByMember, listingOf } from '../model/plans/groups.ts';
import { plannedStoredKeys } from '../model/plans/stored-keys.ts';
import { MAY_DIFFER } from '../model/systems/omitted-keys.ts';
import type { ConfigReadBack } from '../model/verdict.ts';
import { ApiLog } from './api-log.ts';
import { BandwidthLog } from './bandwidth.ts';
import { BroadcastLog } from './broadcasts.ts';
import { NumberColumn } from './columns.ts';
import { CopyLog } from './copy-log.ts';
import { FinalBroadcasts } from './final-broadcasts.ts';
import { FinalProbes } from './final-probes.ts';
import { IdleTraffic } from './idle/idle-traffic.ts';
import { ResourceLog } from './idle/resource-log.ts';
import { DetectorQuality } from './membership/detector-quality.ts';
import { EntryHistory } from './membership/entry-history.ts';
import { Separations } from './membership/separations.ts';
import type { MetricSink } from './metrics/sink.ts';
import { FaultSets, Operations } from './operations.ts';
import { Ownership } from './ownership.ts';
import { PeerHistory } from './peers.ts';
import { Polls, type ViewConvergence } from './polls.ts';
import { type Propagated, Propagation } from './propagation.ts';
import { ReadBacks } from './read-backs.ts';
import { Receivers } from './receivers.ts';
import { RecoveryLog } from './recovery/recovery-log.ts';
import { RoleChanges } from './role-changes.ts';
import { ServingLog } from './serving.ts';
import { StepLog } from './steps.ts';
import { StoredKeys } from './stored-keys.ts';
import { isLiveAt, upAtEnd } from './timeline/uptimes.ts';
import { createTimeline, type MutableTimeline } from './timeline.ts';
import { Traffic } from './traffic.ts';
import { UsageLog } from './usage.ts';
import { victimsByFault } from './victims.ts';
import { ViewHistory } from './views.ts';
import { RegisterHistory } from './writes.ts';

export interface FactsOptions {
  readonly plan: PlanWithoutOps;
  /** The kinds of operation in the plan, by protocol. */
  readonly planned?: ReadonlyMap<string, ReadonlySet<string>>;
  readonly channels: readonly CheckedChannel[];
  readonly conditions: Conditions;
  /** Receives each duration as soon as it is known. If undefined, nothing is measured. */
  readonly sink?: MetricSink | undefined;
  /** The backend. Defaults to `sim`, which has no stalls. */
  readonly cluster?: string;
}

export class Facts {
  readonly timeline: MutableTimeline;
  readonly operations: Operations;
  readonly traffic = new Traffic();
  readonly idle: IdleTraffic;
  /** Empty unless the plan checks `return-to-idle`. */
  readonly resources = new ResourceLog();
  /** Empty in the simulator. */
  readonly usage = new UsageLog();
  /** Undefined if nothing is measured. */
  readonly bandwidth: BandwidthLog | undefined;
  readonly probes: ProbesLine[] = [];
  readonly steps: StepLog;
  readonly recovery: RecoveryLog;
  readonly finalProbes = new FinalProbes();
  /** The adapter's errors, and the states of processes that failed. */
  readonly diagnostics: Extract<ProcessLine, { event: 'error' | 'state' }>[] = [];
  /** What each fault affected. Undefined until the end of the history. */
  effects: EffectCounts | undefined;
  /** Undefined until the end of the history, and on some backends. */
  hosts: HostsReport | undefined;
  readonly serving = new ServingLog();
  /** The leaves and joins that a real system rejected. */
  readonly refusals: Extract<ObserveLine, { kind: 'refusal' }>[] = [];
  readonly config = new EffectiveConfig();
  readonly api = new ApiLog();
  readonly ownership = new Ownership();
  readonly storedKeys: StoredKeys;
  /** Undefined unless a real system has Byzantine members. */
  readonly copies: CopyLog | undefined;
  /** By protocol: membership views, writes of client data, broadcasts (where the protocol has any) and view polls. */
  readonly views = new Map<string, ViewHistory>();
  readonly writes = new Map<string, RegisterHistory>();
  readonly broadcasts = new Map<string, BroadcastLog>();
  readonly polls = new Map<string, Polls>();
  readonly finalBroadcasts: FinalBroadcasts;
  /** Without them, the history does not show whether a real system's processes responded. */
  hasProcessLines = false;
  /** By real system, if its writes are read back. */
  readonly readBacks = new Map<string, ReadBacks>();
  /** By membership protocol: the raw entries of its views. */
  readonly entries = new Map<string, EntryHistory>();
  /** By protocol. */
  readonly roleChanges = new Map<string, RoleChanges>();
  /** On a real cluster: the operation, the protocol and the bounds of the time of each delivery, one after the other. */
  readonly #deliveries = new NumberColumn();
  #deliveriesEnd = 0;
  readonly #faults = new FaultSets();
  readonly #plan: PlanWithoutOps;
  readonly #sink: MetricSink | undefined;
  /** Both are cleared by each line. */
  #peers: PeerHistory | undefined;
  #detectors: ReadonlyMap<string, DetectorQuality> | undefined;
  /** The one-element metric scope list of each protocol, cached so that the same object is reused. */
  readonly #channelScopes = new Map<string, readonly string[]>();

  constructor({ plan, planned = new Map(), channels, conditions, sink, cluster = 'sim' }: FactsOptions) {
    const roster = plan.members.map(({ name }) => name);
    this.#plan = plan;
    this.steps = new StepLog(plan);
    this.#sink = sink;
    this.storedKeys = new StoredKeys(plannedStoredKeys(plan), copiedMembers(plan));
    this.copies = copiedMembers(plan).size === 0 ? undefined : new CopyLog(plan);
    const hasDriver = channels.some(({ isSystem }) => isSystem);
    this.timeline = createTimeline(plan, { marginMs: conditions.schedulingMs, hasDriver });
    const channelNames = channels.map(({ name }) => name);
    this.operations = new Operations(roster, channelNames, this.#faults, this.steps.named);
    this.finalBroadcasts = new FinalBroadcasts(roster);
    this.bandwidth =
      sink &&
      new BandwidthLog(this.timeline, channelNames, () => this.bootstrapEnd(), {
        plan,
        steps: this.steps.named,
        groupOf: groupByMember(plan),
      });
    channels.forEach((channel, index) => {
      const { name, role } = channel;
      const byzantine = byzantineOn(plan.faults, name);
      this.polls.set(name, new Polls());
      this.roleChanges.set(name, new RoleChanges());
      if (plan.systemData?.readsPerSecond !== undefined)
        this.readBacks.set(name, new ReadBacks(roster, new Receivers(plan, this.timeline, byzantine), this.operations));
      if (role === 'membership') {
        const views = new ViewHistory(this.timeline, plan.hasFormed, listingOf(plan));
        this.views.set(name, views);
        this.entries.set(name, new EntryHistory(channel, views, this.timeline));
      }
      if (role !== 'map' && role !== 'dissemination' && role !== 'reliable-broadcast' && !channel.hasAdapterDeliveries)
        return;
      // In reliable broadcast a member that lost its state counts as crashed: the others need not deliver what it
      // delivered.
      const faulty =
        role === 'reliable-broadcast' ? new Set([...conditions.byzantine, ...conditions.livesLost]) : byzantine;
      const isTracked = sink !== undefined || plan.closing.watchMs !== undefined || channel.hasAdapterDeliveries;
      const receivers = isTracked ? new Receivers(plan, this.timeline, faulty) : undefined;
      const onArrival = (op: number, waited: number, atLeast: number): void => {
        if (sink !== undefined && cluster !== 'sim')
          for (const value of [op, index, atLeast, waited]) this.#deliveries.set(this.#deliveriesEnd++, value);
        if (atLeast === waited) sink?.record('delivery_ms', this.operations.scopes(op, index), waited / NS_PER_MS);
        else
          sink?.recordBetween(
            'delivery_ms',
            this.operations.scopes(op, index),
            atLeast / NS_PER_MS,
            waited / NS_PER_MS,
          );
      };
      const propagation =
        receivers && new Propagation(receivers, this.operations, { includesOrigin: false, onArrival });
      const faultyLater = [...faulty].filter((one) => !conditions.byzantine.includes(one));
      const log = new BroadcastLog(roster, faulty, this.operations, propagation, faultyLater);
      log.slowAfterNs = (channel.bounds.deliveryMs ?? Infinity) * NS_PER_MS;
      this.broadcasts.set(name, log);
      if (role === 'map') this.writes.set(name, new RegisterHistory(plan, channel, this.operations, receivers));
    });
    this.idle = new IdleTraffic(plan, this.traffic);
    this.recovery = new RecoveryLog({ plan, planned, channels, conditions }, this.timeline, this.views);
  }

  /** Adds a line. Call this with every line of the history, in order. */
  line(line: HistoryLine): void {
    this.#peers = undefined;
    this.#detectors = undefined;
    this.timeline.line(line);
    if (this.timeline.finalBroadcastsAt !== undefined && this.finalBroadcasts.take(line)) return;
    // The final probes are no part of the load whose bandwidth is measured.
    if (line.type === 'traffic' && this.timeline.finalProbesAt !== undefined) return;
    this.copies?.line(line);
    this.recovery.line(line);
    if (this.#plan.idle !== undefined) this.resources.line(line);
    switch (line.type) {
      case 'invoke':
        this.#invoke(line);
        break;
      case 'ok':
      case 'fail':
      case 'info':
        this.#complete(line);
        break;
      case 'observe':
        this.#observe(line);
        break;
      case 'member':
        this.steps.member(line);
        if (line.event === 'up') this.#boot(line);
        break;
      case 'fault':
        this.#faults.change(line.fault, line.kind, line.event);
        break;
      case 'view':
        // Before the heal, clients and faults keep views apart, so only later polls show convergence.
        if (this.timeline.healedAt !== undefined) this.polls.get(line.channel)?.add(line);
        if (line.view === undefined) break;
        this.writes.get(line.channel)?.finalView(line);
        if (this.#plan.systemData !== undefined) this.storedKeys.add(line);
        break;
      case 'effects':
        this.effects = line.counts;
        break;
      case 'hosts':
        this.hosts = line;
        break;
      case 'environment':
        if (line.omitsRemovals) for (const entries of this.entries.values()) entries.areRemovalsRecorded = false;
        break;
      case 'process':
        this.hasProcessLines = true;
        if (line.event === 'error' || line.event === 'state') this.diagnostics.push(line);
        break;
      case 'step':
        this.steps.add(line);
        break;
      case 'final-probe':
        this.finalProbes.add(line);
        break;
      case 'probes':
        this.probes.push(line);
        break;
      case 'traffic': {
        const isLive = isLiveAt(this.timeline, line.member, (line.since + line.time) / 2);
        this.traffic.add(line, isLive);
        this.idle.add(line, isLive, this.timeline.healedAt !== undefined);
        this.bandwidth?.add(line);
        break;
      }
      case 'usage':
        this.usage.add(line);
        break;
      default:
    }
  }

  #invoke(line: InvokeLine): void {
    this.operations.invoke(line, this.#faults.now);
    this.bandwidth?.invoke(line);
    if (line.f === 'broadcast') this.broadcasts.get(line.channel)?.invoke(line);
    else this.writes.get(line.channel)?.invoke(line);
  }

  #complete(line: CompletionLine): void {
    this.operations.complete(line);
    for (const log of this.writes.values()) if (log.complete(line)) return;
    for (const log of this.broadcasts.values()) if (log.complete(line)) return;
  }

  #observe(line: ObserveLine): void {
    switch (line.kind) {
      case 'status':
      case 'recall':
        this.views.get(line.channel)?.add(line);
        if (line.subject === line.member) this.entries.get(line.channel)?.add(line);
        break;
      case 'entry':
      case 'forget':
      case 'lifecycle':
      case 'operator':
        this.entries.get(line.channel)?.add(line);
        break;
      case 'apply':
        this.writes.get(line.channel)?.apply(line);
        break;
      case 'broadcast':
        this.broadcasts.get(line.channel)?.accept(line);
        break;
      case 'deliver':
        this.broadcasts.get(line.channel)?.deliver(line);
        break;
      case 'read-back':
        this.readBacks.get(line.channel)?.add(line);
        break;
      case 'roles':
        this.roleChanges.get(line.channel)?.add(line);
        break;
      case 'owner':
        this.ownership.add(line);
        break;
      case 'serves':
        this.serving.add(line);
        break;
      case 'config':
        this.config.add(line);
        break;
      case 'refusal':
        this.refusals.push(line);
        break;
      case 'adapt':
        this.#recordAdaptation(line);
        break;
      default:
        this.api.add(line);
    }
  }

  #recordAdaptation(line: Extract<ObserveLine, { kind: 'adapt' }>): void {
    if (this.#sink === undefined) return;
    const scopes = this.#channelScopes.getOrInsertComputed(line.channel, () => [line.channel]);
    this.#sink.record('push_probability', scopes, line.pushProbability);
    this.#sink.record('pull_probability', scopes, line.pullProbability);
    this.#sink.record('adapted_fanout', scopes, line.fanout);
    this.#sink.record('usefulness', scopes, line.usefulness);
  }

  #boot({ member, life }: MemberLine): void {
    for (const log of this.writes.values()) log.up(member, life);
    for (const log of this.broadcasts.values()) log.up(member, life);
  }

  /**
   * Returns when every member knew every other or, if none reports whom it knows, all were up, in ns. Undefined until
   * then.
   */
  bootstrapEnd(): number | undefined {
    if (this.#plan.hasFormed === undefined && this.views.size > 0) {
      // Before the end of the history, a first status may still come.
      if (this.timeline.end === undefined) return new PeerHistory(this.timeline, this.views.values()).formedAt;
      if (this.peers?.isKnown === true) return this.peers.formedAt;
    }
    const first = [...this.timeline.actualUptimes.values()].map((uptimes) => uptimes[0]?.from ?? Infinity);
    const last = Math.max(0, ...first);
    return last === Infinity ? undefined : last;
  }

  // --- valid after the last line

  /**
   * Returns when each acknowledged write and accepted broadcast of a protocol had reached all its receivers
   * (receivers.ts). It is empty if that cannot be observed: for a real system, for a protocol that does not report what
   * it applies, and if nothing is measured.
   */
  propagationOf(channel: string): Propagated[] {
    const writes = this.writes.get(channel)?.outcomes() ?? [];
    return [...writes, ...(this.broadcasts.get(channel)?.propagation?.outcomes() ?? [])];
  }

  forEachDelivery(visit: (op: number, channel: number, lowNs: number, highNs: number) => void): void {
    const all = this.#deliveries;
    for (let at = 0; at < this.#deliveriesEnd; at += 4)
      visit(all.get(at), all.get(at + 1), all.get(at + 2), all.get(at + 3));
  }

  /** When members had each other as peers. Undefined without a membership protocol. */
  get peers(): PeerHistory | undefined {
    if (this.views.size === 0) return undefined;
    this.#peers ??= new PeerHistory(this.timeline, this.views.values());
    return this.#peers;
  }

  /** By membership protocol: how fast and how accurate its failure detector was. */
  get detectors(): ReadonlyMap<string, DetectorQuality> {
    if (this.#detectors !== undefined) return this.#detectors;
    const { timeline } = this;
    const separations = new Separations(this.#plan, timeline);
    const copied = copiedMembers(this.#plan);
    const victims = victimsByFault(this.#plan);
    const detectors = new Map<string, DetectorQuality>();
    for (const [channel, views] of this.views) {
      const byzantine = byzantineOn(this.#plan.faults, channel);
      const entries = this.entries.get(channel)?.reported;
      detectors.set(
        channel,
        new DetectorQuality({ views, entries, timeline, separations, byzantine, copied, victims }),
      );
    }
    this.#detectors = detectors;
    return detectors;
  }

  /** Returns the current life of each member that is up at the end and not Byzantine in this protocol. */
  correctAtEnd(channel: string): Map<string, number> {
    const byzantine = byzantineOn(this.#plan.faults, channel);
    return new Map([...upAtEnd(this.timeline)].filter(([name]) => !byzantine.has(name)));
  }

  /** Returns when the views of a protocol's correct members converged and stayed equal. */
  convergenceOf(channel: string): ViewConvergence {
    return (this.polls.get(channel) ?? new Polls()).convergenceOf(this.correctAtEnd(channel));
  }
}

type ConfigLine = Extract<ObserveLine, { kind: 'config' }>;

/** What the members of a real system report about the configuration that they were given. */
class EffectiveConfig {
  readonly #reports: ConfigLine[] = [];
  #error: string | undefined;

  add(line: ConfigLine): void {
    if (line.error === undefined) this.#reports.push(line);
    else this.#error ??= line.error;
  }

  /** Undefined if no member reported its configuration. */
  get readBack(): ConfigReadBack | undefined {
    if (this.#reports.length === 0) return undefined;
    const distinct = (field: 'equal' | 'unreported' | 'differences' | 'member'): string[] => [
      ...new Set(this.#reports.flatMap((line) => line[field])),
    ];
    const equal = new Set(distinct('equal'));
    return {
      members: distinct('member').length,
      equal: equal.size,
      unreported: distinct('unreported').filter((key) => !equal.has(key)),
      differences: distinct('differences').sort(),
    };
  }

  /** A failed read is a caveat only if no member answered, because a fault may hit one at any time. */
  get caveats(): string[] {
    const differences = this.readBack?.differences;
    if (differences === undefined)
      return this.#error === undefined ? [] : [`the configuration could not be read back: ${this.#error}`];
    return differences.length === 0
      ? []
      : [`members report another configuration, ${MAY_DIFFER}: ${differences.join('; ')}`];
  }
}
