/** Teardown of a run on an attached cluster: restores it once, verifies the result, and describes the outcome. */

import { missingEvidence } from '../../../domain/model/results/evidence.ts';
import type { GuardianClient } from '../../../harness/host/guardian-client.ts';
import type { InjectorPool } from './injector-pool.ts';
import type { AttachedEndpoint } from './member-endpoints.ts';
import type { PlatformSession, RunRecord, ServerControl } from './platform.ts';
import { awaitReady } from './platform-readiness.ts';
import { describeLeftovers, type Leftover, restoreContainers } from './restore.ts';
import { awaitServer } from './server-control.ts';

/** How long a member may take to be healthy again, in addition to the time that its platform needs to notice. */
const RECOVERY_MS = 30_000;

export interface RestorationResult {
  /** Number of containers exposed to faults. 0 if the run was refused first. */
  readonly containers: number;
  /** Without an injector no rules or signals were applied, so there is nothing to read back. */
  readonly hadInjector: boolean;
  /** Each formatted like `redis-0, redis-1: nft table ip hearsay`. */
  readonly problems: readonly string[];
  /** Arguments of the `hearsay` command that removes the leftovers. Undefined if it would not help. */
  readonly cleanCommand?: readonly string[] | undefined;
}

export interface RestorationSetup {
  readonly run: string;
  readonly session: PlatformSession;
  readonly injectors: InjectorPool | undefined;
  readonly control: ServerControl;
  readonly guard: GuardianClient;
}

interface RestorationTargets {
  readonly record: RunRecord;
  readonly members: readonly AttachedEndpoint[];
  readonly clients: readonly { readonly id: string; readonly name: string }[];
}

export class Restoration {
  readonly #setup: RestorationSetup;
  readonly #problems: string[] = [];
  readonly #requests: Promise<unknown>[] = [];
  #targets: RestorationTargets | undefined;
  #result: Promise<RestorationResult> | undefined;

  constructor(setup: RestorationSetup) {
    this.#setup = setup;
  }

  /**
   * Call before the first fault, and only once no other run can be using these containers: restoring would heal its
   * faults.
   */
  setTargets(targets: RestorationTargets): void {
    if (this.#result !== undefined) throw new Error('the run has ended');
    this.#targets = targets;
  }

  /** Records a problem detected elsewhere, to be included in the result. */
  report(problem: string): void {
    this.#problems.push(problem);
  }

  /**
   * Delays the restoration until this request has ended, since a container that is being stopped still looks running.
   */
  waitFor(request: Promise<unknown>): void {
    this.#requests.push(request.catch(() => undefined));
  }

  /** Restores the cluster on the first call and caches the result. Never rejects. */
  finish(): Promise<RestorationResult> {
    this.#result ??= this.#finish();
    return this.#result;
  }

  async #finish(): Promise<RestorationResult> {
    const { run, session, injectors, guard } = this.#setup;
    const { record, members = [], clients = [] } = this.#targets ?? {};
    await Promise.all(this.#requests);
    const { leftovers = [] } = injectors && record ? await restoreContainers(session.platform, injectors, record) : {};
    const clean = members.filter((member) => leftovers.every(({ id }) => id !== member.id));
    const deviations = (await Promise.all(clean.map((member) => this.#verify(member)))).flat();
    await injectors?.end();
    const cleanupProblems = await session.close(leftovers.length === 0).then(
      () => [],
      (error: unknown) => [`hearsay's helper containers: not removed (${session.platform.reasonOf(error)})`],
    );
    const needsClean = leftovers.length + cleanupProblems.length > 0;
    if (needsClean) guard.forceCleanup();
    const nameOf = (id: string): string =>
      [...members, ...clients].find((container) => container.id === id)?.name ?? id;
    return {
      containers: new Set(members.map(({ id }) => id)).size,
      hadInjector: injectors !== undefined,
      problems: [...describeLeftovers([...leftovers, ...deviations], nameOf), ...this.#problems, ...cleanupProblems],
      cleanCommand: needsClean ? session.cleanCommand(run) : undefined,
    };
  }

  /**
   * Verifies that the member's server is running, is healthy if it was before, and has kept its dynamically assigned
   * (`chosen`) addresses.
   */
  async #verify(member: AttachedEndpoint): Promise<Leftover[]> {
    const { session, control } = this.#setup;
    const { platform } = session;
    const { id, chosen, isReady: wasReady, lifecycle } = member;
    try {
      const reason = await platform.whyUnverified?.(id);
      if (reason !== undefined) return [{ id, what: `not verified (${reason})` }];
      await awaitServer(platform, control, member);
      const hookFailure = await platform.hooks?.startFailure(id);
      if (hookFailure !== undefined) return [{ id, what: hookFailure }];
      const { addresses = {} } = (await platform.inspect(id))?.network ?? {};
      const moved = Object.entries(chosen).filter(([network, address]) => addresses[network] !== address);
      const deviations = moved.map(([network, address]) => `moved from ${address} to ${addresses[network]}`);
      if (wasReady === true && !(await awaitReady(platform, id, RECOVERY_MS + (lifecycle?.overheadMs ?? 0))))
        deviations.push('healthy before the run, but not now');
      return deviations.map((what) => ({ id, what }));
    } catch (error) {
      return [{ id, what: `not verified as running (${platform.reasonOf(error)})` }];
    }
  }
}

export const isRestored = ({ containers, problems }: RestorationResult): boolean =>
  missingEvidence('restored', { verified: containers, problems }) === undefined;
