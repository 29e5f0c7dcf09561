/**
 * The step `checkpoint`. Unlike `check`, it does not depend on claims: it records what fails, so that two runs can be
 * compared. The steps go on after a loss of data, and end only if the members no longer form one cluster.
 */

import type { StepLine } from '../../../domain/model/history.ts';
import { listingOf, nonServingOf } from '../../../domain/model/plans/groups.ts';
import { startsNewVersion } from '../../../domain/model/plans/upgrade.ts';
import type { Form } from '../../../domain/model/properties/catalogue.ts';
import type { CheckpointFailure } from '../../../domain/model/recorded/checkpoint.ts';
import type { Coroutine } from '../phases/coroutine.ts';
import { type Missing, waitFor } from '../steps/deadline.ts';
import type { CheckParts, RecoveryCheck } from '../steps/recovery-check.ts';
import { DataCheck, UNREPAIRED_MS } from './data-check.ts';
import type { Side } from './values.ts';
import { describeEach, describeSides } from './wording.ts';

/** A service that loses something at each restart would otherwise cost a whole bound each time. */
const REPEATED_FAILURE_MS = 2000;

interface Settled {
  readonly failures: readonly CheckpointFailure[];
  /** Why the steps cannot go on. */
  readonly reason?: Missing;
}

const failureOf = (form: Form, text: Missing): CheckpointFailure[] => (text ? [{ form, text, fraction: 1 }] : []);

export class Checkpoints {
  readonly data: DataCheck;
  readonly #parts: CheckParts;
  readonly #recovery: RecoveryCheck;
  readonly #hasVersions: boolean;
  /** The forms of failure that have outlasted a wait. */
  readonly #seen = new Set<Form>();

  constructor(parts: CheckParts, recovery: RecoveryCheck) {
    this.data = new DataCheck(parts);
    this.#parts = parts;
    this.#recovery = recovery;
    this.#hasVersions = startsNewVersion(parts.run.plan);
  }

  *check(startupMs: number): Coroutine<Pick<StepLine, 'reason' | 'checkpoint'>> {
    const resume = this.#parts.load.continuous?.pause();
    try {
      const { failures, reason } = yield* this.settle(startupMs);
      if (failures[0]?.form === 'not-started') return { reason, checkpoint: { expected: 0, found: 0, failures } };
      const pending = failures.length > 0 ? undefined : yield* this.#recovery.checkForCheckpoint();
      const refused = pending?.part === 'service' ? pending.reason : undefined;
      const unchecked = failureOf(refused === undefined ? 'divergence' : 'refused', this.#tag(pending?.reason));
      const isSound = failures.length === 0 && pending === undefined;
      const boundMs = Math.min(this.#recovery.boundMs, isSound ? Infinity : UNREPAIRED_MS);
      const isOver = (reason ?? refused) !== undefined;
      const waitMsOf = (form: Form): number => (isOver ? REPEATED_FAILURE_MS : this.#waitMsOf(form, boundMs));
      const idle = nonServingOf(this.#parts.run.plan);
      const members = this.#members.filter(({ name }) => !idle.has(name));
      const earlier = yield* this.data.readEarlier(members, waitMsOf);
      const fresh = yield* this.data.exchange(members, waitMsOf, isOver ? REPEATED_FAILURE_MS : boundMs);
      const all = [...fresh.failures, ...earlier.failures, ...failures, ...unchecked];
      for (const { form } of all) this.#seen.add(form);
      const lookups = [...earlier.lookups, ...fresh.lookups];
      return {
        reason: reason ?? this.#tag(refused) ?? (fresh.isSplit ? all[0]?.text : undefined),
        checkpoint: { expected: lookups.length, found: lookups.filter(({ isFound }) => isFound).length, failures: all },
      };
    } finally {
      resume?.();
    }
  }

  /** Waits until the members are up and ready, and agree. A rolling upgrade also does that between two members. */
  *settle(startupMs: number): Coroutine<Settled> {
    const { run, watch } = this.#parts;
    const down = this.#tag(yield* waitFor(run, startupMs, () => watch.whyNotUp()));
    if (down !== undefined) return { reason: down, failures: failureOf('not-started', down) };
    if (run.activeFaults.size > 0) return { failures: [] };
    const { boundMs } = this.#recovery;
    const unlisted = yield* waitFor(run, boundMs, () => this.#whyUnlisted());
    if (unlisted !== undefined) return { reason: unlisted, failures: failureOf('views', unlisted) };
    const unready = yield* waitFor(run, this.#waitMsOf('not-ready', boundMs), () => watch.whyNotReady(watch.expected));
    const differed = yield* this.#recovery.converge(this.#waitMsOf('divergence', boundMs));
    const failures = [...failureOf('not-ready', this.#tag(unready)), ...failureOf('divergence', this.#tag(differed))];
    for (const { form } of failures) this.#seen.add(form);
    return { failures };
  }

  #waitMsOf(form: Form, boundMs: number): number {
    return this.#seen.has(form) ? Math.min(boundMs, REPEATED_FAILURE_MS) : boundMs;
  }

  get #members(): Side[] {
    const { run, watch } = this.#parts;
    return watch.expected.map((name) => ({
      name,
      version: this.#hasVersions ? run.members.versionOf(name) : undefined,
    }));
  }

  /** Adds the version to each member that a text names. */
  #tag(text: Missing): Missing {
    const sides = new Map(this.#members.map((side) => [side.name, describeSides([side])]));
    return text?.replace(/[\w-]+/g, (word) => sides.get(word) ?? word);
  }

  #whyUnlisted(): Missing {
    const { run, watch } = this.#parts;
    if (!run.quiescence.context.channels.some(({ role }) => role === 'membership')) return undefined;
    const [members, lists] = [this.#members, listingOf(run.plan)];
    const wrong = members.flatMap((observer) => {
      const missing = members.filter(
        (one) =>
          one !== observer && lists(observer.name, one.name) && watch.statusAt(observer.name, one.name) !== 'alive',
      );
      return missing.length === 0 ? [] : [[observer, `did not list ${describeSides(missing)} as alive`] as const];
    });
    return wrong.length === 0 ? undefined : describeEach(wrong);
  }
}
