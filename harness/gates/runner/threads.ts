/** Worker threads for simulations. */
import { pathToFileURL } from 'node:url';
import { Tinypool } from 'tinypool';
import type { Upgradable } from '../../../domain/model/plans/upgrade.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { isProgramProtocol } from '../../clusters/sim/program-environment.ts';

/** Size of V8's young generation. V8 uses a third of it at a time. */
export const YOUNG_GENERATION_MB = 96;

/**
 * Builds the third-party gossip libraries among the named protocols. Call it before opening a pool, whose workers then
 * share the build.
 */
export function prepareLibraries(names: readonly string[], protocols: readonly Upgradable<AnyProtocol>[]): void {
  for (const protocol of protocols.filter(({ name }) => names.includes(name))) {
    for (const version of [protocol, protocol.newVersion])
      if (version && isProgramProtocol(version)) version.prepare?.();
  }
}

export function startThreads(program: string, threads: number, workerData: object): Tinypool {
  const filename = pathToFileURL(program).href;
  return new Tinypool({
    filename,
    runtime: 'worker_threads',
    minThreads: threads,
    maxThreads: threads,
    workerData,
    // A trial's objects die with it. With room for several trials, the garbage collector never visits most of them.
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
  });
}
