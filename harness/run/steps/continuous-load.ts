/** The load of a run with steps, whose length no plan knows: one period of operations after another. */

import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import type { Declarations } from '../../../domain/model/claims/channel-claims.ts';
import type { PlannedOperation, PlannedWorkload } from '../../../domain/model/plan.ts';
import { servingAmong } from '../../../domain/model/plans/groups.ts';
import { keysForMsOf, LOAD_PERIOD_MS } from '../../../domain/model/plans/steps.ts';
import { MAX_VALUES_PER_OPERATION } from '../../../domain/model/workload.ts';
import { split } from '../../../util/rng.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { moreOperations } from '../../plan/steps/more-operations.ts';
import type { ClientPool, UnplannedOperation } from '../clients.ts';
import type { RunState } from '../run-state.ts';

/** Workloads leave the start and the end of their time empty, so a period is cut from a longer one. */
const MARGIN_MS = 1000;
/** Enough operations that a workload is likely to have one of each kind. */
const SAMPLE = { ratePerSecond: 10, timeMs: 4000 };

export class ContinuousLoad {
  /** Above all unique values so far. */
  serial: number;
  readonly #run: RunState;
  readonly #clients: ClientPool;
  readonly #protocols: Declarations;
  readonly #keysForMs: number | undefined;
  /** The rest of the period, the next operation last. */
  #queue: UnplannedOperation[];
  /** When the period began, plus the time for which it was paused. */
  #startMs = 0;
  #members: readonly string[];
  #lastInstance = 0;
  #pauses = 0;
  #pausedAtMs = 0;
  /** Counts up to cancel the timer. */
  #timer = 0;

  constructor(run: RunState, clients: ClientPool, protocols: Declarations) {
    this.#run = run;
    this.#clients = clients;
    this.#protocols = protocols;
    this.#keysForMs = keysForMsOf(run.plan);
    this.#queue = run.plan.operations.toSorted((a, b) => b.atMs - a.atMs || b.id - a.id);
    this.#members = run.members.present;
    this.serial = MAX_VALUES_PER_OPERATION * this.#queue.reduce((next, { id = 0 }) => Math.max(next, id + 1), 1);
    this.#schedule();
  }

  /** Holds back all operations. Returns a function that lets them go on. */
  pause(): () => void {
    if (this.#pauses++ === 0) this.#pausedAtMs = this.#nowMs;
    this.#timer++;
    return () => {
      if (--this.#pauses > 0) return;
      this.#startMs += this.#nowMs - this.#pausedAtMs;
      this.#schedule();
    };
  }

  /** Returns an operation of this kind that is due now. */
  draw({ workload: name, channel, f }: Pick<PlannedOperation, 'workload' | 'channel' | 'f'>, member: string) {
    const found = this.#generate({ name, channel, ...SAMPLE }, [member], SAMPLE.timeMs).find((one) => one.f === f);
    return found && { ...found, atMs: this.#nowMs };
  }

  get #nowMs(): number {
    return this.#run.now() / NS_PER_MS;
  }

  #schedule(): void {
    const run = this.#run;
    const timer = ++this.#timer;
    const atMs = this.#startMs + (this.#queue.at(-1)?.atMs ?? LOAD_PERIOD_MS);
    run.cluster?.at(Math.round(atMs * NS_PER_MS), () => {
      if (timer !== this.#timer || run.phase !== 'load' || this.#clients.isFull) return;
      const [next, { present }] = [this.#queue.pop(), run.members];
      const isSame = present.length === this.#members.length && present.at(-1) === this.#members.at(-1);
      if (next?.f === 'propose')
        this.#lastInstance = Math.max(this.#lastInstance, Number(fieldsOf(next.value).instance));
      if (next !== undefined && isSame) this.#clients.send({ ...next, atMs });
      else this.#beginPeriod(atMs, present);
      this.#schedule();
    });
  }

  #beginPeriod(atMs: number, members: readonly string[]): void {
    this.#startMs = atMs;
    this.#members = members;
    const serving = servingAmong(this.#run.plan, members);
    this.#queue = this.#run.plan.workloads
      .filter(({ ratePerSecond }) => ratePerSecond > 0 && serving.length > 0)
      .flatMap((load) => this.#generate(load, serving, LOAD_PERIOD_MS + 2 * MARGIN_MS))
      .map((one) => ({ ...one, atMs: one.atMs - MARGIN_MS }))
      .filter((one) => one.atMs >= 0 && one.atMs < LOAD_PERIOD_MS)
      .sort((a, b) => a.atMs - b.atMs)
      .reverse();
  }

  #generate(load: PlannedWorkload, names: readonly string[], timeMs: number): UnplannedOperation[] {
    const { name: workload, channel, ratePerSecond } = load;
    const { plan } = this.#run;
    const members = names.map((name) => ({ name, startAtMs: 0 }));
    const random = split(plan.seed, 'load', String(this.serial));
    const context = {
      members,
      channel,
      ratePerSecond,
      timeMs,
      keysForMs: this.#keysForMs,
      random,
      firstSerial: this.serial,
      lastInstance: this.#lastInstance,
    };
    const operations = moreOperations(plan, this.#protocols, workload, context);
    this.serial += MAX_VALUES_PER_OPERATION * operations.length;
    return operations;
  }
}
