/**
 * The driver's part in a run: it connects to each boot through the adapter, decides when members are ready, and runs
 * `form`, `join`, operator steps and the preload. It does no I/O itself, so that it runs both in the driver process and
 * in the simulator.
 */

import type { PlannedGroup } from '../../../domain/model/plan.ts';
import type { StepScheduler } from '../../../domain/model/plans/operator-steps.ts';
import { type StoredKeyCounts, writeOnceKey } from '../../../domain/model/plans/stored-keys.ts';
import type { AnyClient, AnySystem, Member } from '../../../domain/model/system.ts';
import { PROBE_VALUE } from '../../../impl/member/dry-run.ts';
import type { ControllerCommand, MemberReport } from '../../clusters/common/control.ts';
import { type AdapterProblem, adapterProblemOf } from '../adapter-errors.ts';
import { memberByAlias } from '../names-by-address.ts';
import { ApiCaller } from './api-caller.ts';
import { type ClientCheckCommand, type ClientCheckResponse, checkClients } from './client-check.ts';
import { DeliveryReporter } from './delivery-reporter.ts';
import { accessHintOf } from './describe-error.ts';
import type { AdapterOutput } from './driver-lines.ts';
import { compareConfig } from './effective-config.ts';
import { EntryReporter } from './entry-reporter.ts';
import { GroupViews } from './group-views.ts';
import { createDataChecks, type DataChecks, type DataPlan, type WrittenData } from './member-data.ts';
import { MemberLists } from './member-lists.ts';
import { MemberProxy } from './member-proxy.ts';
import { nameProblem } from './member-views.ts';
import { createStepRunner } from './operators.ts';
import { type PreloadResponse, type PreloadResult, preloadKeys, writeOnce } from './preload.ts';
import { ProbeKeys, TRIAL_VALUES } from './probe-keys.ts';
import { PublishedValues } from './published-values.ts';
import type { WatchSaturation } from './read-keys.ts';
import { UNREAD_KEYS } from './read-repair.ts';
import { withSizedValues } from './sized-client.ts';
import { StoredKeyReads } from './stored-key-reads.ts';
import { formTimeoutMs, setStallAwareTimeout } from './timeouts.ts';
import { describeUnformed, lackedBy } from './unformed-cluster.ts';
import { findDisagreement } from './view-disagreement.ts';
import { ViewPace } from './view-pace.ts';
import { warmUp } from './warm-up.ts';

/**
 * `boot` identifies one boot of one member. The first command for a boot carries `member`, `life` and `viewEveryMs`.
 */
export interface DriverCommand {
  readonly boot: string;
  readonly member?: Member | undefined;
  /** With `member`: the members that were removed, or have not been added yet. */
  readonly absent?: Member['others'] | undefined;
  /** With `member`: those of the plan. */
  readonly groups?: readonly PlannedGroup[] | undefined;
  /** With `member`: the process is the twin or clone of this name, which only serves clients. */
  readonly copy?: string | undefined;
  /** With `member`: the process runs the new version of an upgrade. */
  readonly isNewVersion?: boolean | undefined;
  readonly life?: number | undefined;
  readonly viewEveryMs?: number | undefined;
  /** With `member`: views are read less often while nothing happens. This is the subject's shortest bound. */
  readonly pacedWithinMs?: number | undefined;
  readonly data?: DataPlan | undefined;
  /** With `member`: the run does not wait for the cluster to form. */
  readonly isColdStart?: boolean | undefined;
  /** With `member`: the plan has broadcasts, so deliveries are reported. */
  readonly hasBroadcasts?: boolean | undefined;
  /** With `hasBroadcasts`: the system claims `total-order`. */
  readonly isOrdered?: boolean | undefined;
  /** With `member`: the size of broadcast and written values. */
  readonly messageBytes?: number | undefined;
  /** With `messageBytes`: the values of the warm-up are small. */
  readonly capsWarmUp?: boolean | undefined;
  /** With `member`: no metric uses the traffic by pair, and the run is long. */
  readonly needsOnlyPairTotals?: boolean | undefined;
  readonly command?: ControllerCommand | undefined;
  /** Requests a check whether the member has stopped responding. */
  readonly probe?: true;
}

export type DriverReport =
  | { readonly boot: string; readonly report: MemberReport }
  | { readonly boot: string; readonly isSilent: boolean }
  /** The adapter itself is wrong, so the run proves nothing about its system. */
  | { readonly boot: string; readonly adapterProblem: AdapterProblem };

export interface RunDriverOptions {
  readonly system: AnySystem;
  /** The adapter of an upgrade's new version, if it has its own. */
  readonly newSystem?: AnySystem | undefined;
  readonly isCustomAdapter: boolean;
  send(report: DriverReport | PreloadResponse | AdapterOutput): void;
  /**
   * Set if the cluster existed before the run. With `isAnyway`, the members of an attached one need not agree at the
   * start.
   */
  readonly existing?: { readonly isAttached: boolean; readonly isAnyway: boolean } | undefined;
  /** The controller times the start, because only it sees members wait for a CPU. It is told of their progress. */
  readonly isPaced?: boolean;
  /** Set in real time. */
  readonly watchSaturation?: WatchSaturation;
  /** Keep this run's keys and numbers apart from other data in the cluster. */
  readonly keyPrefix?: string;
  readonly firstNumber?: number;
  /** Called at time zero. */
  onStart?(originNs: bigint): void;
  /** Called when a member starts at an address that another one had. */
  onAddressReused?(address: string): void;
}

/** Each of their clients connects to every shard. */
const MAX_CHECKED_MEMBERS = 16;
const DISTURBING: readonly ControllerCommand['type'][] = ['faults', 'start', 'leave', 'stop'];
const FORM_RETRY_MS = 1000;
/**
 * How long an existing cluster's views may take to agree. It formed long ago, so this only has to cover slow members.
 */
const AGREEMENT_TIMEOUT_MS = 20_000;
const EXPLAIN_AFTER_MS = 5000;
/** Grace period for unknown names: a joining member may briefly be listed under another name. */
const MISNAMED_GRACE_MS = 2000;

export class RunDriver {
  /** By boot. */
  readonly proxies = new Map<string, MemberProxy>();
  readonly lists = new MemberLists();
  /** Whether any member has restarted at a different address. */
  hasMoved = false;
  readonly #groups = new GroupViews();
  readonly #options: RunDriverOptions;
  readonly #system: AnySystem;
  /** The adapter of each member's latest process. */
  readonly #adapters = new Map<string, AnySystem | undefined>();
  readonly #keyPrefix: string;
  readonly #probeKeys: ProbeKeys;
  readonly #written: WrittenData;
  #dataChecks: DataChecks | undefined;
  #pace: ViewPace | undefined;
  #hasFaults = false;
  #readsStoredKeys = false;
  #originNs = 0n;
  readonly #published: PublishedValues;
  /** Of each member's latest boot. */
  readonly #deliveries = new Map<string, DeliveryReporter>();
  readonly #hasViews: boolean;
  readonly #operators: StepScheduler;
  readonly #agreementTimeoutMs: number;
  readonly #entrySubjects = new Map<string, string>();
  readonly #unready = new Set<string>();
  /** The names of members that were added, or restarted without their state, and that no `join` has completed. */
  readonly #pendingJoins = new Set<string>();
  /** The initial members, in plan order. */
  readonly #initialMembers: Member[] = [];
  /** When each member's view first contained an unknown name, in ms. */
  readonly #misnamedSince = new Map<string, number>();
  /** By boot, the most members that it has listed as alive before the run. */
  readonly #mostAlive = new Map<string, number>();
  /** Cancel the timeouts that matter only before the run. */
  readonly #startTimeouts: (() => void)[] = [];
  /** Progress of the adapter's `form` hook, which bootstraps the cluster. A system without it bootstraps by itself. */
  #formation: 'pending' | 'running' | 'done';
  /** Whether the run has started. From then on, a restarted member is ready without waiting for the others. */
  #isRunning = false;
  /** Whether the cold start is part of the run. A member is then ready as soon as it responds. */
  #startsCold = false;
  /** Reported when the run starts. */
  #preloaded: PreloadResult | undefined;

  constructor(options: RunDriverOptions) {
    const { system, existing, keyPrefix = '', firstNumber = 0 } = options;
    this.#options = options;
    this.#system = system;
    this.#keyPrefix = keyPrefix;
    this.#probeKeys = new ProbeKeys(keyPrefix, system.hasKeyPerMember);
    this.#written = { keys: new Set(), hasNumbers: false, firstNumber };
    this.#published = new PublishedValues(keyPrefix, existing?.isAttached === true);
    this.#hasViews = system.role !== 'dissemination';
    this.#formation = this.#hasViews && (system.form === undefined || existing !== undefined) ? 'done' : 'pending';
    this.#agreementTimeoutMs = existing === undefined ? formTimeoutMs(system) : AGREEMENT_TIMEOUT_MS;
    const { members } = this.lists;
    const running = (): string[] => [...this.proxies.values()].flatMap(({ member, isUp }) => (isUp ? member : []));
    this.#operators = createStepRunner(
      { operatorSteps: { ...options.newSystem?.operatorSteps, ...system.operatorSteps } },
      {
        memberOf: (name) => members.get(name),
        isUp: (name) => running().includes(name),
        adapterOf: (name) => this.#adapterOf(name),
        futureMember: (name) => this.lists.future(name),
      },
      // Any member may have gone down during the step.
      (result) => {
        [...this.proxies.values()].find(({ isUp, member }) => isUp && members.has(member))?.reportStep(result);
        this.#pace?.disturbed();
      },
    );
  }

  handle(driverCommand: DriverCommand): void {
    const { boot, member, isColdStart, command, probe } = driverCommand;
    this.#startsCold ||= isColdStart === true;
    const { data, pacedWithinMs } = driverCommand;
    if (pacedWithinMs !== undefined) this.#pace ??= new ViewPace(pacedWithinMs, () => this.#isSettled);
    this.#dataChecks ??=
      data &&
      createDataChecks(data, () => Number(process.hrtime.bigint() - this.#originNs), this.#system.hasKeyPerMember);
    this.#readsStoredKeys ||= data?.writeOnceKeys !== undefined;
    if (command?.type === 'start') this.#originNs = BigInt(command.originNs);
    if (probe === true) void this.#reportSilence(boot);
    if (member !== undefined) this.#register(member, driverCommand);
    if (command === undefined) return;
    if (command.type === 'start-timeout')
      this.#reportFormTimeout(this.#byProgress(this.#unready)[0] ?? boot, command.afterMs);
    const isFirstStart = command.type === 'start' && !this.#isRunning;
    if (isFirstStart) this.#isRunning = true;
    this.proxies.get(boot)?.handleCommand(command);
    if (command.type === 'start') void this.#reportConfig(this.proxies.get(boot));
    if (this.#isRunning && DISTURBING.includes(command.type)) this.#pace?.disturbed();
    if (command.type === 'faults') {
      this.#hasFaults = command.active.length > 0;
      this.#operators.add(command.active);
      this.#dataChecks?.readRepair?.setFaults(command.active);
      // A dependency may carry writes across a partition.
      if (this.#system.dependsOn === undefined) this.#dataChecks?.readBack?.setFaults(command.active);
    }
    if (isFirstStart) {
      for (const cancel of this.#startTimeouts.splice(0)) cancel();
      if (this.#preloaded !== undefined) this.proxies.get(boot)?.reportPreload(this.#preloaded);
      this.#options.onStart?.(BigInt(command.originNs));
    }
    if (command.type === 'stop') {
      this.proxies.delete(boot);
      this.#unready.delete(boot);
    }
  }

  async checkClients({ mayWrite }: ClientCheckCommand['checkClients']): Promise<ClientCheckResponse> {
    const { existing, isCustomAdapter } = this.#options;
    // A reused cluster has had faults, so its failures are the system's.
    if (existing?.isAttached === false) return { clientFailures: [] };
    for (const deliveries of this.#deliveries.values()) deliveries.ignore(PROBE_VALUE);
    const members = this.#servingMembers.slice(0, MAX_CHECKED_MEMBERS);
    const clients = new Map(members.map((member) => [member.name, this.#adapterOf(member.name).connect(member)]));
    const keys = { keyPrefix: this.#keyPrefix, probeKeys: this.#probeKeys };
    const failures = await checkClients(clients, {
      mayWrite,
      isCustomAdapter,
      isAttached: existing !== undefined,
      ...keys,
    });
    for (const client of clients.values()) client.close();
    return {
      clientFailures: failures.filter(({ error }) => existing?.isAnyway !== true || accessHintOf(error) !== undefined),
    };
  }

  async preload({ preload, writeOnce: planned }: StoredKeyCounts): Promise<void> {
    const members = this.#servingMembers.slice(0, planned > 0 ? MAX_CHECKED_MEMBERS : 1);
    const clients = members.map((member) => this.#adapterOf(member.name).connect(member));
    // A client of an adapter in another process has its methods only after its first response.
    await Promise.all(clients.map((client) => client.view().catch(() => undefined)));
    if (preload > 0) this.#preloaded = await preloadKeys(clients[0] as AnyClient, preload);
    for (const deliveries of this.#deliveries.values())
      for (const value of [PROBE_VALUE, ...TRIAL_VALUES]) deliveries.ignore(value);
    if (planned > 0) await this.#probeKeys.detectReplication(clients);
    const keys = this.#probeKeys.isReplicated ? 0 : planned;
    for (let index = 0; index < keys; index++) this.#probeKeys.written.add(writeOnceKey(index));
    const stored = {
      writeOnce: await writeOnce(clients, keys, this.#keyPrefix),
      preload: this.#preloaded?.refused === undefined ? preload : 0,
    };
    if (this.#readsStoredKeys) this.#written.stored = new StoredKeyReads(stored, this.#keyPrefix);
    for (const client of clients) client.close();
    this.#options.send({ isPreloaded: true });
  }

  /** Deletes the keys that this run wrote to a cluster that outlives it. */
  async removeKeys(): Promise<void> {
    const unread = this.#dataChecks?.readRepair?.hasWritten ? UNREAD_KEYS : [];
    const written = [...this.#written.keys, ...this.#probeKeys.written, ...unread];
    const removals = this.#servingMembers.map(async (member, index) => {
      const keys = written.filter((key) => (this.#system.hasKeyPerMember ? key === member.name : index === 0));
      if (keys.length === 0) return;
      const client = this.#adapterOf(member.name).connect(member);
      await Promise.all(
        keys.map((key) => client.operate?.('delete', { key: this.#keyPrefix + key }).catch(() => undefined)),
      );
      client.close();
    });
    await Promise.all(removals);
  }

  /** Reports an exception that escaped from the adapter's callbacks, or rethrows it if no member is connected. */
  reportUncaught(error: unknown): void {
    const [boot] = this.proxies.keys();
    if (boot === undefined) throw error;
    const { what } = adapterProblemOf('connection', error);
    const hint = "handle this error in the adapter, for example with client.on('error', () => {})";
    this.#options.send({ boot, adapterProblem: { what, hint } });
  }

  /** Whether no fault is active, and every view is right. */
  get #isSettled(): boolean {
    if (this.#hasFaults) return false;
    const all = [...this.proxies.values()];
    const isRight = (proxy: MemberProxy): boolean =>
      proxy.isSettledAmong(all) && lackedBy(proxy, all, this.#groups.lists).length === 0;
    return !this.#hasViews || all.every(isRight);
  }

  get #servingMembers(): Member[] {
    return this.#initialMembers.filter(({ name }) => this.#groups.servesClients(name));
  }

  #adapterOf(member: string): AnySystem {
    return this.#adapters.get(member) ?? this.#system;
  }

  /** Notes the start of a process that is no copy, and returns the member for `connect`. */
  #enlist(member: Member, absent: DriverCommand['absent']): Member {
    const { name, address } = member;
    this.hasMoved ||= (this.lists.members.get(name) ?? member).address !== address;
    if (!this.#isRunning && member.isAdded !== true) this.#initialMembers.push(member);
    else if (!member.isBack && member.isForeign !== true) this.#pendingJoins.add(name);
    return this.lists.launched(member, absent);
  }

  #register(member: Member, command: DriverCommand): void {
    const { boot, absent, copy, life = 0, viewEveryMs, hasBroadcasts, isOrdered, messageBytes } = command;
    const { send, existing, isCustomAdapter } = this.#options;
    const { address, ifRefused } = member;
    const name = copy ?? member.name;
    const { foreign } = this.lists;
    this.#unready.add(boot);
    if (member.isForeign !== true) this.#groups.register(command.groups, [member, ...member.others, ...(absent ?? [])]);
    this.#adapters.set(name, command.isNewVersion ? this.#options.newSystem : undefined);
    const lastHolder = memberByAlias(address) ?? member.name;
    if (lastHolder !== member.name) this.#options.onAddressReused?.(address);
    const connected = this.#tryConnect(
      boot,
      copy === undefined ? this.#enlist(member, absent) : this.lists.copied(member, absent),
    );
    if (connected === undefined) return;
    const client = withSizedValues(connected, messageBytes, command.capsWarmUp);
    const isAttached = existing?.isAttached === true;
    const onAdapterProblem = (adapterProblem: AdapterProblem): void => send({ boot, adapterProblem });
    if (hasBroadcasts === true && member.isForeign !== true && this.#groups.servesClients(member.name)) {
      const shared = { published: this.#published, pollEveryMs: viewEveryMs, isOrdered, onAdapterProblem };
      this.#deliveries.set(name, new DeliveryReporter({ member: name, origin: member.name, life, client, ...shared }));
    }
    const proxy = new MemberProxy({
      member: name,
      address,
      ifRefused,
      group: member.group,
      groups: this.#groups,
      original: member.name,
      life,
      channel: this.#system.name,
      client,
      viewEveryMs,
      pace: this.#pace,
      watchSaturation: this.#options.watchSaturation,
      report: (report) => send({ boot, report }),
      onAdapterProblem,
      api: new ApiCaller(this.#adapterOf(member.name).api, member, this.lists.members),
      deliveries: this.#deliveries.get(name),
      onView: () => {
        this.#reportProgress(boot);
        this.#reportReady();
      },
      written: this.#written,
      checks: this.#dataChecks,
      keyPrefix: this.#keyPrefix,
      probeKeys: this.#probeKeys,
      entries: new EntryReporter({
        member,
        isAttached,
        subjects: this.#entrySubjects,
        foreign,
        lists: this.#groups.lists,
      }),
      foreign,
      isNonMember: copy !== undefined || member.isForeign,
      ...(member.isForeign === true && { alias: lastHolder }),
    });
    this.proxies.set(boot, proxy);
    if (this.#isRunning) return;
    if (this.#options.isPaced !== true || this.#startsCold)
      this.#startTimeouts.push(setStallAwareTimeout(this.#agreementTimeoutMs, () => this.#reportFormTimeout(boot)));
    if (isCustomAdapter && this.proxies.size === 1)
      this.#startTimeouts.push(setStallAwareTimeout(EXPLAIN_AFTER_MS, () => this.#explainWait(boot)));
  }

  /** Creates the member's client. If the adapter fails to, reports that and returns undefined. */
  #tryConnect(boot: string, member: Member): AnyClient | undefined {
    const { send } = this.#options;
    try {
      const client = this.#adapterOf(member.name).connect(member);
      if (typeof client?.view === 'function') return client;
      const what = "the adapter's connect() must return an object with a view() method";
      send({
        boot,
        adapterProblem: {
          what,
          hint: "return { view, close }, or report deliveries and declare workloads: ['broadcast']",
        },
      });
    } catch (error) {
      send({ boot, adapterProblem: adapterProblemOf('connect()', error) });
    }
    return undefined;
  }

  #reportFailure(boot: string, reason: string): void {
    this.#options.send({ boot, report: { type: 'failed', reason } });
  }

  async #reportConfig(proxy: MemberProxy | undefined): Promise<void> {
    const member = this.lists.members.get(proxy?.member ?? '');
    if (member !== undefined) proxy?.reportConfig(await compareConfig(this.#adapterOf(member.name), member));
  }

  async #reportSilence(boot: string): Promise<void> {
    this.#options.send({ boot, isSilent: (await this.proxies.get(boot)?.isSilent()) === true });
  }

  /** Logs why a view cannot be read yet, so that an adapter's author need not wait for the start to time out. */
  #explainWait(boot: string): void {
    const { member, view, problem } = this.proxies.get(boot) ?? {};
    if (member !== undefined && view === undefined)
      this.#options.send({ printed: `cannot read the view of ${member} yet: ${problem}`, isHint: true });
  }

  #reportProgress(boot: string): void {
    if (this.#isRunning || this.#options.isPaced !== true) return;
    const view = this.proxies.get(boot)?.view;
    const alive = this.#initialMembers.filter(({ name }) => view?.[name] === 'alive').length;
    if (alive <= (this.#mostAlive.get(boot) ?? -1)) return;
    this.#mostAlive.set(boot, alive);
    this.#options.send({ boot, report: { type: 'progress', alive } });
  }

  /** The least advanced boot comes first. If it hangs, no member that starts with it or after it becomes ready. */
  #byProgress(boots: Iterable<string>): string[] {
    return [...boots].sort((a, b) => (this.#mostAlive.get(a) ?? -1) - (this.#mostAlive.get(b) ?? -1));
  }

  /** Reports why the cluster did not form: which members each view lists, or why it cannot be read. */
  #reportFormTimeout(boot: string, afterMs = this.#agreementTimeoutMs): void {
    if (!this.#unready.has(boot)) return;
    const { existing, isCustomAdapter } = this.#options;
    const all = [...this.proxies.values()];
    const views = all.flatMap(({ member, view }) => (view === undefined ? [] : { member, view }));
    const disagreement = existing?.isAttached && views.length === all.length ? findDisagreement(views) : undefined;
    if (disagreement !== undefined) {
      this.#reportFailure(boot, `${disagreement.text}, for at least ${AGREEMENT_TIMEOUT_MS / 1000} s`);
      return;
    }
    const report = describeUnformed({
      views: [...new Set([boot, ...this.#byProgress(this.proxies.keys())])].flatMap(
        (one) => this.proxies.get(one) ?? [],
      ),
      lists: this.#groups.lists,
      afterMs,
      isCustomAdapter,
      unlistedBecause: this.#system.unlistedBecause,
    });
    this.#options.send({ boot, report });
  }

  /** Fails the start if a view keeps using unknown member names, since waiting would not help. */
  #failOnUnknownNames(): void {
    const misnamedSince = this.#misnamedSince;
    for (const boot of this.#unready) {
      const { member = '', view = {} } = this.proxies.get(boot) ?? {};
      const others = this.#initialMembers.find(({ name }) => name === member)?.others ?? [];
      const all = [member, ...others.map(({ name }) => name)];
      const problem = nameProblem(
        view,
        all.filter((name) => this.#groups.lists(member, name)),
        member,
      );
      if (problem === undefined || Object.keys(view).length === 0) misnamedSince.delete(member);
      else if (!misnamedSince.has(member)) misnamedSince.set(member, performance.now());
      else if (performance.now() - (misnamedSince.get(member) ?? 0) > MISNAMED_GRACE_MS) {
        this.#unready.delete(boot);
        this.#reportFailure(boot, problem);
      }
    }
  }

  /** Bootstraps the cluster with the adapter's `form` hook, once the last member of the plan responds. */
  async #form(lastBoot: string): Promise<void> {
    this.#formation = 'running';
    try {
      if (this.#options.existing === undefined) await this.#system.form?.(this.#initialMembers);
      if (!this.#hasViews) await warmUp(this.#deliveries, this.#keyPrefix, this.#agreementTimeoutMs / 2);
      this.#formation = 'done';
      this.#reportReady();
    } catch (error) {
      this.#reportFailure(lastBoot, error instanceof Error ? error.message : String(error));
    }
  }

  /** Repeats the adapter's `form` hook until it succeeds, which it cannot while members have not found each other. */
  async #formDuringRun(): Promise<void> {
    this.#formation = 'running';
    while (this.#formation === 'running') {
      try {
        await this.#system.form?.(this.#initialMembers.map((member) => this.lists.members.get(member.name) ?? member));
        this.#formation = 'done';
      } catch {
        await new Promise((resolve) => setTimeout(resolve, FORM_RETRY_MS));
      }
    }
  }

  /**
   * Reports members that have become ready. Before the run starts, that requires all started members to list each other
   * as alive. During the run, or while `form` still waits for more members, a member is ready as soon as it responds.
   */
  #reportReady(): void {
    if (this.#unready.size === 0 && this.#formation !== 'pending') return;
    if (!this.#isRunning) this.#failOnUnknownNames();
    const all = [...this.proxies.values()];
    const initial = this.#initialMembers;
    if (this.#startsCold && this.#formation === 'pending' && all.every(({ view }) => view !== undefined))
      void this.#formDuringRun();
    const isWaiting = this.#formation === 'pending' && initial.length <= (initial[0]?.others.length ?? 0);
    const isFormed =
      this.#formation === 'done' &&
      (!this.#hasViews ||
        all.every((proxy) => proxy.view !== undefined && lackedBy(proxy, all, this.#groups.lists).length === 0));
    const needsOnlyResponse = this.#isRunning || this.#startsCold || isWaiting || this.#options.existing?.isAnyway;
    for (const boot of this.#unready) {
      const hasResponded = this.proxies.get(boot)?.view !== undefined;
      // In the simulator, waiting for all would change the histories of stored plans.
      const mayForm = this.#options.isPaced ? all.every(({ view }) => view !== undefined) : hasResponded;
      if (this.#formation === 'pending' && !this.#startsCold && !isWaiting && mayForm) void this.#form(boot);
      if (!(needsOnlyResponse ? hasResponded : isFormed)) continue;
      this.#unready.delete(boot);
      this.#options.send({ boot, report: { type: 'ready', port: 0 } });
      void this.#joinIfNew(this.proxies.get(boot));
    }
  }

  async #joinIfNew(proxy: MemberProxy | undefined): Promise<void> {
    const member = this.lists.members.get(proxy?.member ?? '');
    if (proxy === undefined || member === undefined || !this.#pendingJoins.has(member.name)) return;
    proxy.isJoining = this.#adapterOf(member.name).join !== undefined;
    try {
      await this.#adapterOf(member.name).join?.(member);
      if ([...this.proxies.values()].includes(proxy)) this.#pendingJoins.delete(member.name);
    } catch (error) {
      await proxy.reportRefusal('join', error);
    }
    proxy.isJoining = false;
  }
}
