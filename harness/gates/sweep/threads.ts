/** Executes the simulations of a sweep in worker threads. */

import { Distribution, type MetricSamples } from '../../../domain/facts/metrics/distribution.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { rethrowFromWorker } from '../../../util/errors.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import { programPath } from '../../host/program-path.ts';
import type { ProtocolSources } from '../../subjects/protocol-sources.ts';
import type { SeriesRun } from '../multi-run/repeat-series.ts';
import type { Executor } from '../runner/capabilities.ts';
import { prepareLibraries, startThreads } from '../runner/threads.ts';

export interface ThreadSetup extends Pick<RunTarget, 'slo'> {
  readonly sources: ProtocolSources;
}

export interface SimulationTask {
  readonly plan: Plan;
  readonly run: number;
  readonly label: string | undefined;
  readonly directory: string | undefined;
}

export interface SimulatedRun extends SeriesRun {
  readonly samples: MetricSamples;
}

interface ThreadExecutor extends Executor<unknown, SeriesRun> {
  end(): Promise<void>;
}

/** Returns undefined unless the target is simulated, and another thread can load it from its protocols' files. */
export function openThreads(
  { cluster, subject, slo }: RunTarget,
  first: Plan,
  threads: number,
): ThreadExecutor | undefined {
  const { protocols, upgrade } = subject;
  if (cluster !== 'sim' || protocols === undefined || upgrade !== undefined) return undefined;
  const names = first.channels.map(({ protocol }) => protocol);
  prepareLibraries(names, protocols.catalog.protocols);
  const setup: ThreadSetup = { sources: protocols.sources, slo };
  const pool = startThreads(programPath('sweep-worker.js'), threads, setup);
  return {
    threads,
    async execute({ plan, run: label }, { run, directory }) {
      const task: SimulationTask = { plan, run, label, directory };
      const { samples, ...result }: SimulatedRun = await pool.run(task, { name: 'simulate' }).catch(rethrowFromWorker);
      Distribution.importSamples(samples);
      return { result };
    },
    end: () => pool.destroy(),
  };
}
