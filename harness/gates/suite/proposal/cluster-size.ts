/** Measures whether this host carries a gate with five members. Three have no minority of two, and few shapes. */
import { availableParallelism } from 'node:os';
import { CPU, MEMORY } from '../../../facts/metrics/declarations/resources.ts';
import { formatMetric } from '../../../facts/metrics/format-metric.ts';
import { restoredAfter } from '../../../library/restored.ts';
import { InterruptedError, StartError, UserError } from '../../../model/errors.ts';
import { readMetric } from '../../../model/results/measurements.ts';
import type { RunVerdict } from '../../../model/verdict.ts';
import { formatNumber, plural } from '../../../util/format.ts';
import { mask } from '../../../util/mask.ts';
import { hostMemory } from '../../runner/admission.ts';
import { runExperiment } from '../../runner/experiment.ts';
import { type Options, planOptions } from './standard-scenarios.ts';

export const LARGER_CLUSTER = 5;
/** A gate runs two clusters side by side, and needs as much again for their recoveries and for hearsay. */
const MAX_HOST_FRACTION = 0.25;

/** Makes one run without faults. Resolves to undefined if the larger cluster is carried. */
export async function whyNoLargerCluster(shared: Options, signal?: AbortSignal): Promise<string | undefined> {
  const runs: RunVerdict[] = [];
  try {
    const { after } = await planOptions({ ...shared, members: LARGER_CLUSTER });
    await restoredAfter(after.target.subject, () =>
      runExperiment({
        arms: [after],
        runs: 1,
        signal,
        measure: ({ verdict }) => runs.push(verdict),
        isConclusive: () => runs.at(-1)?.verdict !== 'unknown',
        log: () => undefined,
      }),
    );
  } catch (error) {
    if (error instanceof InterruptedError || !(error instanceof UserError || error instanceof StartError)) throw error;
    return mask(error.message);
  }
  const run = runs.at(-1);
  if (run === undefined) throw new InterruptedError();
  return whyNotCarried(run, { cores: availableParallelism(), bytes: hostMemory() });
}

export function whyNotCarried(
  run: Pick<RunVerdict, 'verdict' | 'contention' | 'metrics'>,
  host: { readonly cores: number; readonly bytes: number },
): string | undefined {
  const totalOf = (name: string): number => LARGER_CLUSTER * (readMetric(run, name)?.value ?? 0);
  const [cores, bytes] = [run.contention?.usedCores ?? totalOf(CPU.name), totalOf(MEMORY.level.name)];
  if (run.contention !== undefined || cores > MAX_HOST_FRACTION * host.cores)
    return `they used ${formatNumber(cores)} of this machine's ${plural(host.cores, 'core')}`;
  if (bytes > MAX_HOST_FRACTION * host.bytes)
    return `they used up to ${formatMetric(MEMORY.level.name, bytes)} of this machine's ${formatMetric(MEMORY.level.name, host.bytes)} of memory`;
  return run.verdict === 'valid' ? undefined : `their run without faults was ${run.verdict}`;
}
