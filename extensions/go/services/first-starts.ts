/**
 * Tells a service that cannot start at all, as with a wrong flag, from one that crashes: the first is a usage error,
 * and no finding.
 */

import { describeExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { ProgramRunContext } from '../../../harness/clusters/sim/program-environment.ts';
import { SetupError } from '../../../util/errors.ts';

/** A later exit is a crash. */
export const STARTUP_MS = 5000;

export class FirstStarts {
  readonly #name: string;
  readonly #env: Pick<ProgramRunContext, 'plan' | 'now'>;
  /** The initial members that have not exited. */
  readonly #remaining: Set<string>;
  #hasWorked = false;

  constructor(name: string, env: Pick<ProgramRunContext, 'plan' | 'now'>) {
    this.#name = name;
    this.#env = env;
    this.#remaining = new Set(env.plan.members.filter(({ startAtMs }) => startAtMs === 0).map((member) => member.name));
  }

  /** Call when a member has reported on another, or responded to a client. */
  worked(): void {
    this.#hasWorked = true;
  }

  /**
   * Call when a process has exited by itself. Throws a SetupError once all have, during their startup and before any
   * fault.
   */
  exited(member: string, reason: string): void {
    const nowMs = this.#env.now() / 1e6;
    if (this.#hasWorked || nowMs > STARTUP_MS || this.#env.plan.faults.some(({ atMs }) => atMs <= nowMs)) return;
    if (!this.#remaining.delete(member) || this.#remaining.size > 0) return;
    const what = `${this.#name} failed to start: every member exited, ${member} with ${describeExitReason(reason)}`;
    throw new SetupError(what, undefined, 'check its command() and glue');
  }
}
