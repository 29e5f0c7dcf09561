/** Writes and reads the keys and the set of one process, for clients, polls and read-back. Times are in ns. */

import type { PollScope } from '../../../domain/model/cluster.ts';
import type { ComparedKeys } from '../../../domain/model/history.ts';
import type { PlannedSystemData } from '../../../domain/model/plan.ts';
import { isPreloadKey } from '../../../domain/model/plans/stored-keys.ts';
import type { ComparedData } from '../../../domain/model/recorded/comparison-digest.ts';
import type { AnyClient } from '../../../domain/model/system.ts';
import type { Data, Observation, Outcome } from '../../../impl/protocol.ts';
import { awaitCatchUp } from './catch-up.ts';
import { ComparisonRounds } from './comparison-rounds.ts';
import { DataRounds } from './data-rounds.ts';
import { ReadBack } from './read-back.ts';
import { readKeys, type WatchSaturation } from './read-keys.ts';
import { ReadPacing } from './read-pacing.ts';
import { ReadRepairTest, type Replica, UNREAD_KEYS } from './read-repair.ts';
import type { StoredKeyReads } from './stored-key-reads.ts';
import type { ViewPace } from './view-pace.ts';
import { SET, type Write } from './write-tracker.ts';

/** The poll at the heal may come a little before its planned time. */
const HEAL_MARGIN_MS = 50;

export const NOTHING_COMPARED: ComparedData = { differences: [], isUnread: false };

type Fields = { readonly [field: string]: Data | undefined };

interface PolledData {
  readonly compared: Fields;
  readonly full: Fields;
}

export interface WrittenData {
  /** The last written comes last. */
  readonly keys: Set<string>;
  /** Whether any `add` was attempted, so that the set may be non-empty. */
  hasNumbers: boolean;
  /** Offset added to this run's g-set elements. Smaller ones belong to earlier runs. */
  readonly firstNumber: number;
  /** Set once keys were stored before the run, if the plan reads them. */
  stored?: StoredKeyReads | undefined;
}

export interface DataPlan extends PlannedSystemData {
  readonly healAtMs: number;
  readonly hasSteps?: true | undefined;
  readonly isRepeated?: boolean | undefined;
}

/** What all members share in a plan with `systemData`. */
export interface DataChecks {
  readonly rounds: DataRounds | undefined;
  readonly comparisons: ComparisonRounds | undefined;
  readonly readBack: ReadBack | undefined;
  readonly readRepair: ReadRepairTest | undefined;
  /** Earlier polls read no data: the load keeps it apart anyway, and the reads might add to the bandwidth. */
  comparesFrom: number;
  readonly timesCatchUp?: true | undefined;
  /** With a key for each member: the running members, by name. */
  readonly owners: Map<string, MemberData> | undefined;
}

export const createDataChecks = (
  { isCompared, readsPerSecond, readsFromMs, healAtMs, timesCatchUp, testsReadRepair, hasSteps, isRepeated }: DataPlan,
  now: () => number,
  hasKeyPerMember = false,
): DataChecks => ({
  owners: hasKeyPerMember ? new Map() : undefined,
  rounds: isCompared ? new DataRounds() : undefined,
  comparisons: isCompared ? new ComparisonRounds() : undefined,
  readRepair: testsReadRepair && new ReadRepairTest(now),
  readBack:
    readsPerSecond === undefined
      ? undefined
      : new ReadBack(readsPerSecond, now, readsFromMs, hasSteps && new ReadPacing(isRepeated)),
  timesCatchUp,
  comparesFrom: (healAtMs - HEAL_MARGIN_MS) * 1e6,
});

interface MemberDataOptions {
  readonly member: string;
  readonly life?: number;
  readonly client: Pick<AnyClient, 'numbers' | 'holdsAllData'>;
  /** Their digests can equal only those that cover differences, and no values. */
  readonly hasMembersWithoutData?: boolean | undefined;
  readonly written: WrittenData;
  readonly keyPrefix: string;
  readonly checks?: DataChecks | undefined;
  /** Set if the plan spaces out its polls, so that they add little to the costs that it measures. */
  readonly viewEveryMs?: number | undefined;
  /** Set in a real run with steps, whose checks compare the data. */
  readonly pace?: ViewPace | undefined;
  /** Undefined in the simulator, where reads take none of the driver's time. */
  readonly watchSaturation?: WatchSaturation | undefined;
  /** Never rejects. */
  operate(f: string, value: Data): Promise<Outcome>;
  observe(observation: Observation): void;
  now(): number;
}

export class MemberData implements Replica {
  readonly #options: MemberDataOptions;
  #isStopped = false;
  #scope: Exclude<PollScope, ComparedKeys> | undefined;
  /** The latest poll's reads of all data, while they are pending. */
  #sweep: { readonly isHealed: boolean; readonly isSaturated: (() => boolean) | undefined } | undefined;

  constructor(options: MemberDataOptions) {
    this.#options = options;
  }

  start(): void {
    const { checks, member, life = 1, written, now, observe } = this.#options;
    checks?.rounds?.change();
    checks?.comparisons?.memberStarted();
    checks?.readRepair?.replicas.add(this);
    checks?.owners?.set(member, this);
    checks?.readBack?.start(member, this);
    const keys = written.stored?.preloadedKeys ?? 0;
    if (checks?.timesCatchUp !== true || life === 1 || keys === 0) return;
    const reader = { read: (key: string) => this.#value(key), now, isStopped: () => this.#isStopped };
    void awaitCatchUp(keys, reader).then((result) => result && observe(result));
  }

  stop(): void {
    this.#isStopped = true;
    const { checks, member } = this.#options;
    if (checks?.owners?.get(member) === this) checks.owners.delete(member);
    checks?.readBack?.stop(member, this);
    checks?.readRepair?.replicas.delete(this);
  }

  /** Runs a client's operation, with the keys and numbers of this run. */
  async operate(operation: number, f: string, argument: Data): Promise<Outcome> {
    const { member, written, keyPrefix, checks, operate, now } = this.#options;
    const { key, value = null } = (f === 'add' ? { key: SET, value: argument } : (argument ?? {})) as {
      key?: string;
      value?: Data;
    };
    if (key === undefined) return operate(f, argument);
    const mapped =
      key === SET ? (value as number) + written.firstNumber : { ...(argument as object), key: keyPrefix + key };
    if (f === 'read') return operate(f, mapped);
    written.keys.delete(key);
    if (key === SET) written.hasNumbers = true;
    else written.keys.add(key);
    const write: Write = { operation, member, key, value, invokedAt: now(), endedAt: Infinity };
    const end = checks?.readBack?.begin(write);
    checks?.comparisons?.begin(write);
    const outcome = await operate(f, mapped);
    write.endedAt = { ok: now(), fail: -Infinity, info: Infinity }[outcome.type];
    checks?.rounds?.change(key);
    end?.();
    if (f === 'write' && outcome.type === 'ok') checks?.readRepair?.acknowledged(this);
    return outcome;
  }

  /** Returns a key's value, or undefined if it cannot be read. */
  async read(key: string): Promise<Data | undefined> {
    const { member, checks, keyPrefix, observe, now } = this.#options;
    const startedAt = now();
    const value = await (key === SET ? this.#numbers().catch(() => undefined) : this.#value(keyPrefix + key));
    if (value !== undefined && !this.#isStopped)
      for (const change of checks?.readBack?.tracker.read(member, key, value, startedAt) ?? []) observe(change);
    return value;
  }

  /** Unlike `read`, this takes the keys that no client writes. */
  readKey(key: string): Promise<Data | undefined> {
    return this.#value(isPreloadKey(key) ? key : this.#options.keyPrefix + key);
  }

  writeKey(key: string, value: Data): Promise<unknown> {
    return this.#options.operate('write', { key: this.#options.keyPrefix + key, value });
  }

  async hasNumber(number: Data): Promise<boolean> {
    const numbers = await this.#numbers().catch(() => undefined);
    return Array.isArray(numbers) && numbers.includes(number);
  }

  async #value(key: string): Promise<Data | undefined> {
    const outcome = await this.#options.operate('read', { key });
    return outcome.type === 'ok' ? (outcome.value as Fields).value : undefined;
  }

  async #numbers(): Promise<Data | undefined> {
    const { client, written } = this.#options;
    const numbers = await client.numbers?.();
    // Without earlier runs every number counts, even one that no client can have added.
    const ofThisRun = written.firstNumber === 0 ? numbers : numbers?.filter((number) => number >= written.firstNumber);
    return ofThisRun?.map((number) => number - written.firstNumber).sort((a, b) => a - b);
  }

  /** Overrides the planned time of the heal, in a run whose load pauses or has no planned end. */
  setScope(scope: Exclude<PollScope, ComparedKeys>): void {
    this.#scope = scope;
  }

  get #isHealed(): boolean {
    if (this.#scope !== undefined) return this.#scope !== 'none';
    return this.#options.now() >= (this.#options.checks?.comparesFrom ?? 0);
  }

  /**
   * Whether a further poll would only add to a backlog in the driver. A poll of the load does not hold up one after the
   * heal, which times convergence.
   */
  get isBehind(): boolean {
    return this.#sweep?.isSaturated?.() === true && this.#sweep.isHealed === this.#isHealed;
  }

  /** Reads the data for a comparison. */
  async compare(number: number, scope: ComparedKeys): Promise<ComparedData> {
    const { written, checks, watchSaturation } = this.#options;
    if (checks?.comparisons === undefined) return NOTHING_COMPARED;
    const keys = {
      written: [...written.keys, ...(written.hasNumbers ? [SET] : [])],
      stored: () => written.stored?.names ?? [],
    };
    const round = checks.comparisons.roundOf(number, scope, keys);
    const read = await readKeys(
      round.keys,
      (key) => (key === SET || written.keys.has(key) ? this.read(key) : this.readKey(key)),
      watchSaturation,
    );
    const kept = [...read].filter(([key, value]) => value !== null || !this.#mayBeGone(key));
    const differences = checks.comparisons.differences(round, new Map(kept));
    if (scope.keys === 'all') await this.#testReadRepair();
    return { differences, isUnread: read.size === 0 && round.keys.length > 0 };
  }

  /** A member's key may go with it, but those who keep it must agree. */
  #mayBeGone(key: string): boolean {
    return key !== SET && this.#options.checks?.owners?.has(key) === false;
  }

  #testReadRepair(): Promise<void> | undefined {
    const { checks, observe } = this.#options;
    return checks?.readRepair?.test(() => observe({ kind: 'read-repair', keys: UNREAD_KEYS.length }));
  }

  /**
   * Reads the data for a poll. Returns the fields to add to its digest and to its full view, or undefined if it has
   * none.
   */
  poll(number: number, isFull: boolean): Promise<PolledData> | undefined {
    const { written, checks } = this.#options;
    const reading = this.#pollWritten(number, isFull);
    const test = isFull ? this.#testReadRepair() : undefined;
    const ofClients = test === undefined ? reading : reading?.then((data) => test.then(() => data));
    const stored = written.stored?.poll(number, isFull, (key) => this.#value(key));
    if (stored === undefined) return ofClients;
    return Promise.all([ofClients, stored]).then(([data, { differences, report }]) => ({
      compared: { ...data?.compared, ...(checks?.rounds && differences.length > 0 && { stored: differences }) },
      full: { ...data?.full, stored: { ...report } },
    }));
  }

  #pollWritten(number: number, isFull: boolean): Promise<PolledData> | undefined {
    const { client, written, checks, now, viewEveryMs, pace, watchSaturation } = this.#options;
    const hasKeys = written.keys.size > 0 && (checks !== undefined || !written.hasNumbers);
    const keys = [...(hasKeys ? written.keys : []), ...(written.hasNumbers ? [SET] : [])];
    if (keys.length === 0) return undefined;
    // An interactive run heals before its planned time.
    if (isFull && checks !== undefined) checks.comparesFrom = 0;
    const isHealed = this.#isHealed;
    // No checker uses the polls of the load, and their reads can cost a real member more than the load itself.
    if (!isHealed && (viewEveryMs ?? pace) !== undefined && watchSaturation !== undefined) return undefined;
    const isWhole =
      client.holdsAllData === true &&
      !this.#options.hasMembersWithoutData &&
      (checks === undefined || checks.rounds !== undefined);
    const isCompared = !isWhole && checks !== undefined && isHealed;
    const round = isCompared ? checks.rounds?.roundOf(number, keys, isFull, now()) : undefined;
    if (!isFull && !isWhole && round === undefined) return undefined;
    const sweep = isWhole ? { isHealed, isSaturated: watchSaturation?.() } : undefined;
    this.#sweep = sweep;
    return readKeys(round?.keys ?? keys, (key) => this.read(key), watchSaturation).then((read) => {
      if (this.#sweep === sweep) this.#sweep = undefined;
      const fieldsOf = (entries: Iterable<readonly [string, Data]>): Fields => {
        const { [SET]: numbers, ...values } = Object.fromEntries(entries);
        return hasKeys ? { values, ...(numbers !== undefined && { numbers }) } : { values: numbers };
      };
      const mayBeGone = (key: string): boolean => isHealed && this.#mayBeGone(key);
      const byRound = new Map([...read].filter(([key, value]) => (mayBeGone(key) ? value !== null : !isWhole)));
      const shared = isWhole && byRound.size > 0 ? checks?.rounds?.roundOf(number, keys, isFull, now()) : round;
      const differences = shared?.differences(byRound) ?? [];
      const compared = {
        ...(isWhole && fieldsOf([...read].filter(([key]) => !mayBeGone(key)))),
        ...(differences.length > 0 && { differences }),
      };
      return { full: fieldsOf(read), compared };
    });
  }
}
