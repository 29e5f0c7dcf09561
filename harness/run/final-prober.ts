/**
 * Sends each kind of request through each running member of a real system, and retries until it succeeds or the checker
 * has decided. This comes last in a run, so that it can neither repair nor damage what other checkers read.
 */

import type { NeedsProbes } from '../../domain/facts/checker.ts';
import { FinalProbes } from '../../domain/facts/final-probes.ts';
import { upAtEnd } from '../../domain/facts/timeline/uptimes.ts';
import type { Declarations } from '../../domain/model/claims/channel-claims.ts';
import { declarationOf } from '../../domain/model/claims/declarations.ts';
import type { FinalProbeLine } from '../../domain/model/history.ts';
import type { Plan, PlannedOperation } from '../../domain/model/plan.ts';
import { copiedMembers } from '../../domain/model/plans/copied-members.ts';
import { servingAmong } from '../../domain/model/plans/groups.ts';
import { probeArgument } from '../../impl/member/dry-run.ts';
import type { Data, Outcome } from '../../impl/protocol.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { AdminOperations } from './admin-operations.ts';
import type { RunState } from './run-state.ts';

/** A correct member may fail the others, such as `cas` and `delete`. `responsiveness` covers `members`. */
const PROBED = ['write', 'read', 'add', 'broadcast', 'txn', 'send', 'echo', 'generate'];
/** The key that the driver tries before the run. */
const PROBE_KEY = 'probe0';
const RETRY_MS = 250;
/** A request counts as timed out after this long, although a later success still counts. */
const TIMEOUT_MS = 2000;
/** An indefinite error that takes this long is the adapter's own timeout, and no refusal. */
const SLOW_ERROR_MS = 500;

/** One kind of request. */
interface Kind {
  readonly planned: readonly PlannedOperation[];
  /** Whether any member may use any key, including that of probes. */
  readonly sharesKeys: boolean;
  lastServed?: Data;
}

export class FinalProber {
  readonly #run: RunState;
  readonly #operations: AdminOperations;
  readonly #needsProbes: NeedsProbes;
  /** The checkers' facts lag behind on a real cluster. */
  readonly #probes = new FinalProbes();
  /** Above the numbers that the load has added. */
  #serial: number;
  #done: (() => void) | undefined;

  constructor(run: RunState, operations: AdminOperations, needsProbes: NeedsProbes, serial = 0) {
    this.#run = run;
    this.#operations = operations;
    this.#needsProbes = needsProbes;
    this.#serial = run.plan.operations.reduce((max, { value }) => Math.max(max, Number(value) || 0), serial);
  }

  run(protocols: Declarations, done: () => void): void {
    const run = this.#run;
    const { plan } = run;
    const up = upAtEnd(run.quiescence.context.timeline);
    const members = servingAmong(plan, run.healedMembers()).filter(
      (name) => up.has(name) && run.members.processes?.silentSince(name) === undefined,
    );
    const { probing, hasKeyPerMember } =
      (plan.channels[0] && declarationOf(plan.channels[0], protocols.values())) ?? {};
    this.#done = done;
    for (const planned of probedKinds(plan)) {
      const kind = { planned, sharesKeys: probing !== false && hasKeyPerMember !== true };
      for (const member of members) this.#probe(kind, member);
    }
    this.#keepDeciding();
  }

  get hasBegun(): boolean {
    return this.#probes.haveBegun;
  }

  get #isActive(): boolean {
    return this.#done !== undefined && this.#run.phase !== 'done';
  }

  #probe(kind: Kind, member: string): void {
    const run = this.#run;
    const { channel, workload, f } = kind.planned[0] as PlannedOperation;
    const own = kind.planned.filter((operation) => operation.member === member);
    if (own.length === 0 && f === 'write' && !kind.sharesKeys) return;
    const record = (event: FinalProbeLine['event']) => {
      const line: FinalProbeLine = { type: 'final-probe', time: run.now(), member, channel, workload, f, event };
      run.record(line);
      return this.#probes.add(line);
    };
    const probed = record('start');
    const send = (attempt: number): void => {
      if (!this.#isActive || probed.state === 'ok') return;
      if (attempt > 0) run.waitingFor = 'service';
      if (!run.members.isUp(member)) return void record('down');
      const [value, sentAt] = [this.#argument(kind, member, own.length > 0 ? own : kind.planned, attempt), run.now()];
      let hasEnded = false;
      const end = (event: FinalProbeLine['event']): void => {
        if (!this.#isActive || probed.state === 'ok' || (hasEnded && event !== 'ok')) return;
        hasEnded = true;
        record(event);
        if (event === 'ok') kind.lastServed = value;
        else run.after(RETRY_MS, () => send(attempt + 1));
        if (event === 'ok' || attempt === 0) this.#decide();
      };
      this.#operations.send(member, channel, f, value, (outcome) => end(eventOf(outcome, run.now() - sentAt)));
      run.after(TIMEOUT_MS, () => end('timeout'));
    };
    send(0);
  }

  /** A member may serve only the keys that it owns, or those of the shards that remain, so retries vary the key. */
  #argument({ sharesKeys, lastServed }: Kind, member: string, own: readonly PlannedOperation[], attempt: number): Data {
    const { workload, f, value } = own[(attempt >> 1) % own.length] as PlannedOperation;
    if (f === 'broadcast') return `${member}:probe:${++this.#serial}`;
    if (workload === 'g-set') return ++this.#serial;
    if (workload !== 'register' || !sharesKeys || attempt % 2 === 1) return value;
    return lastServed ?? probeArgument(f === 'write' ? f : 'read', PROBE_KEY);
  }

  #keepDeciding(): void {
    this.#decide();
    if (this.#isActive) this.#run.after(RETRY_MS, () => this.#keepDeciding());
  }

  #decide(): void {
    const { quiescence, stalls } = this.#run;
    const { all } = this.#probes;
    if (!this.#isActive || all.some(({ state }) => state === 'start')) return;
    if (this.#needsProbes(quiescence.context, all, stalls)) return;
    const done = this.#done;
    this.#done = undefined;
    done?.();
  }
}

/** Returns the planned operations of each kind of request that a member must serve. */
export function probedKinds({ operations }: Plan): PlannedOperation[][] {
  const probed = operations.filter(({ f }) => PROBED.includes(f));
  return [...Map.groupBy(probed, ({ workload, f }) => `${workload} ${f}`).values()];
}

function eventOf(outcome: Outcome, tookNs: number): FinalProbeLine['event'] {
  if (outcome.type === 'info') return tookNs < SLOW_ERROR_MS * NS_PER_MS ? 'refused' : 'timeout';
  return outcome.type === 'ok' || outcome.nothingToDo === true ? 'ok' : 'refused';
}

/**
 * Only real clusters get them. A plan with `viewEveryMs` measures costs, to which they would add. With Byzantine
 * members, the probes of outages decide (domain/facts/resumed-service.ts).
 */
export function hasFinalProbes({ plan, cluster, hasAdapter }: RunState): boolean {
  const isRealSystem = hasAdapter && cluster?.kind !== 'sim';
  return isRealSystem && plan.viewEveryMs === undefined && copiedMembers(plan).size === 0;
}
