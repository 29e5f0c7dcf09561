/** Sends a request of each workload through each member of a real system, to find out whether it serves. */
import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import type { RecoveryLog } from '../../../domain/facts/recovery/recovery-log.ts';
import type { PlannedOperation } from '../../../domain/model/plan.ts';
import { isMutation } from '../../../domain/model/workload.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { probedKinds } from '../final-prober.ts';
import type { Load } from '../load.ts';
import type { Coroutine } from '../phases/coroutine.ts';
import type { RunState } from '../run-state.ts';
import { waitFor } from './deadline.ts';

/** The interval of retries is the resolution of the time: this fraction of the time so far, within these limits. */
const RETRY = { fraction: 0.05, minMs: 40, maxMs: 1000 } as const;
/** How often each member is asked before the first fault, and at what interval. */
const BASELINE = { attempts: 4, retryMs: 250 } as const;

export class ServiceRequests {
  /** One planned operation of each kind. Empty for a protocol. */
  readonly kinds: readonly PlannedOperation[];
  readonly #run: RunState;
  readonly #load: Load;
  readonly #log: RecoveryLog;
  /** Probes write keys of their own all the time, so a few more such writes change nothing. */
  readonly #hasOwnKeys: boolean;
  #open = 0;
  #checks = 0;

  constructor(run: RunState, load: Load, log: RecoveryLog) {
    const { plan, quiescence } = run;
    const listing = plan.operations.filter(({ f }) => f === 'members').slice(0, 1);
    const kinds = [...probedKinds(plan).flatMap(([first]) => first ?? []), ...listing];
    this.kinds = run.hasAdapter && plan.steps !== undefined ? kinds : [];
    this.#run = run;
    this.#load = load;
    this.#log = log;
    this.#hasOwnKeys =
      plan.probes !== undefined && quiescence.context.channels.every((one) => one.hasKeyPerMember !== true);
  }

  /** The requests that have been sent and have not ended. */
  get open(): number {
    return this.#open;
  }

  /** Whether such a request could overwrite or repair data on which the members do not agree yet. */
  changesData(kind: PlannedOperation): boolean {
    const isCompared = this.#run.plan.systemData?.isCompared === true;
    return isCompared && isMutation(kind.f) && kind.f !== 'broadcast' && !this.#writesOwnKey(kind);
  }

  #writesOwnKey({ workload, f }: PlannedOperation): boolean {
    return this.#hasOwnKeys && workload === 'register' && f === 'write';
  }

  /** Own keys alternate, so that each check can verify the writes of the one before. */
  nextCheck(): void {
    this.#checks++;
  }

  /**
   * Sends this kind through each member that has not served it since then (ns), until enough have or `isOver`. A member
   * may serve only the keys that it owns, so once `mayOverwrite`, every second attempt has a key of the workload.
   * Returns a function that does the same for the members that have started or restarted meanwhile.
   */
  send(kind: PlannedOperation, since: number, isOver: () => boolean, mayOverwrite = (): boolean => true): () => void {
    const [run, log, startedAt] = [this.#run, this.#log, this.#run.now()];
    const windowSoFar = () => log.serviceWindow(log.schedule.windowSoFar(since, run.now()));
    /** The members that are being asked, or have served. */
    const asked = new Set<string>();
    const attempt = (member: string, count: number): void => {
      const window = windowSoFar();
      if (run.phase !== 'load' || isOver() || log.service.hasServed(kind, member, window)) return;
      // A member that is down is not missed, but it will be once it returns.
      if (!log.service.lacks(kind, window)) return void asked.delete(member);
      const sentAt = run.now();
      const everyMs = Math.min(RETRY.maxMs, Math.max(RETRY.minMs, (RETRY.fraction * (sentAt - startedAt)) / NS_PER_MS));
      this.#sendOne(kind, member, count % 2 === 0 && mayOverwrite(), (isServed) => {
        const leftMs = Math.max(1, everyMs - (run.now() - sentAt) / NS_PER_MS);
        if (!isServed) run.after(leftMs, () => attempt(member, count + 1));
      });
    };
    const askOthers = (): void => {
      const window = windowSoFar();
      const unasked = window.members.filter((name) => !asked.has(name));
      if (unasked.length === 0 || !log.service.lacks(kind, window)) return;
      for (const member of unasked) {
        asked.add(member);
        attempt(member, 1);
      }
    };
    askOthers();
    return askOthers;
  }

  /** Finds out which members serve what, before the first fault. */
  *sendBaseline(members: readonly string[]): Coroutine {
    const run = this.#run;
    let undecided = this.kinds.length * members.length;
    const attempt = (kind: PlannedOperation, member: string, count: number): void =>
      this.#sendOne(kind, member, count % 2 === 0, (isServed) => {
        if (isServed || count === BASELINE.attempts) undecided--;
        else run.after(BASELINE.retryMs, () => attempt(kind, member, count + 1));
      });
    for (const kind of this.kinds) for (const member of members) attempt(kind, member, 1);
    yield* waitFor(run, Infinity, () => (undecided > 0 ? 'requests were open' : undefined));
  }

  #sendOne(kind: PlannedOperation, member: string, hasAnyKey: boolean, onEnd: (isServed: boolean) => void): void {
    const { continuous, clients } = this.#load;
    const drawn = this.#run.phase === 'load' ? continuous?.draw(kind, member) : undefined;
    if (drawn === undefined || clients === undefined) return void onEnd(false);
    const key = `check${this.#checks % 2}${member}`;
    const value = this.#writesOwnKey(kind) && !hasAnyKey ? { ...fieldsOf(drawn.value), key } : drawn.value;
    this.#open++;
    clients.send({ ...drawn, value, isCheck: true }, (end) => {
      this.#open--;
      onEnd(end.type === 'ok' || (end.type === 'fail' && end.nothingToDo === true));
    });
  }
}
