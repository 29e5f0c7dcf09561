/**
 * Stops a user's containers as a deployment does, through their platform, so that their hooks and stop signals apply.
 */

import type { Termination } from '../../../domain/model/cluster.ts';
import type { RolloutDefaults } from '../../../nemesis/contract/nemesis.ts';
import { MAX_GRACE_MS } from '../../../nemesis/restart.ts';
import type { Container, Lifecycle, Platform } from './platform.ts';

export class GracefulStops {
  readonly #platform: Platform;
  /** The batches that have not been sent yet, by grace period. */
  readonly #batches = new Map<number, { readonly ids: string[]; readonly done: Promise<void> }>();
  /** The latest request for each container, by id. These never reject. */
  readonly #requests = new Map<string, Promise<unknown>>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /**
   * Stops the container, together with the others that are stopped at the same time. Rejects if the platform refuses,
   * or a hook fails.
   */
  stop(id: string, graceMs: number, suspendGrace?: Termination['suspendGrace']): Promise<void> {
    const { hooks } = this.#platform;
    const restartGrace = hooks && suspendGrace?.();
    const request = (): Promise<void> => {
      restartGrace?.();
      const batch = this.#batches.get(graceMs) ?? this.#openBatch(graceMs);
      batch.ids.push(id);
      return batch.done;
    };
    const done = hooks === undefined ? request() : hooks.beforeStop(id).then(request);
    this.#requests.set(id, Promise.allSettled([done]));
    return done;
  }

  /**
   * Resolves once the platform has responded to the requests for this container, or for all. Until then it may still
   * look running.
   */
  async settled(id?: string): Promise<void> {
    await (id === undefined ? Promise.all(this.#requests.values()) : this.#requests.get(id));
  }

  #openBatch(graceMs: number) {
    const ids: string[] = [];
    const done = new Promise((resolve) => setImmediate(resolve)).then(() => {
      this.#batches.delete(graceMs);
      return this.#platform.stop(ids, Math.ceil(graceMs / 1000));
    });
    this.#batches.set(graceMs, { ids, done });
    return { ids, done };
  }
}

/**
 * Returns how the platform would roll out these members. Where they differ, the longest time counts, so that none is
 * cut short.
 */
export function rolloutDefaultsOf(members: readonly Pick<Container, 'name' | 'lifecycle'>[]): RolloutDefaults {
  const all = members.flatMap(({ lifecycle }) => lifecycle ?? []);
  const longest = (timeOf: (lifecycle: Lifecycle) => number | undefined): number =>
    Math.min(MAX_GRACE_MS, Math.max(0, ...all.map((lifecycle) => timeOf(lifecycle) ?? 0)));
  const graceMs = longest((lifecycle) => lifecycle.graceMs);
  const shorter = members.flatMap(({ name, lifecycle }) =>
    lifecycle !== undefined && lifecycle.graceMs < graceMs ? [[name, lifecycle.graceMs] as const] : [],
  );
  return {
    graceMs,
    ...(shorter.length > 0 && { shorterGraceMs: new Map(shorter) }),
    minReadyMs: longest(({ minReadyMs }) => minReadyMs),
    overheadMs: longest(({ overheadMs }) => overheadMs),
    keepsAddresses: all.some(({ keepsAddress }) => keepsAddress),
  };
}
