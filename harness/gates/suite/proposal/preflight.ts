/**
 * Makes the standard scenarios harder where one run shows that the subject and this host can take it. A correct service
 * may have a fixed size or fixed addresses, so a failure here is no finding.
 */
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
import { Host } from '../../runner/host.ts';
import { describeRuns, type Proposal } from './propose.ts';
import { type Options, planOptions, SIZED_SCENARIOS, type StandardScenarios } from './standard-scenarios.ts';

const LARGER_CLUSTER = 5;
/** A gate runs two clusters side by side, and needs as much again for their recoveries and for hearsay. */
const MAX_HOST_FRACTION = 0.25;

interface Addition {
  readonly title: string;
  /** The options, and the scenarios that get them. Without these, the tried scenario itself is the addition. */
  readonly options?: Options;
  readonly scenarios?: readonly string[];
  /** The scenario and the run of it in which they are tried. */
  readonly triedIn: readonly [scenario: string, run: number];
  /** The options make a run more expensive. */
  readonly needsRoom?: true;
  applies(shared: Options, given: Options): boolean;
}

const ADDITIONS: readonly Addition[] = [
  {
    title: `${LARGER_CLUSTER} members`,
    options: { members: LARGER_CLUSTER },
    // Three members have few shapes, and no majority without two of them. Five in all scenarios would double a gate.
    scenarios: ['lossless-partition', 'second-fault'],
    triedIn: ['steady', 1],
    needsRoom: true,
    applies: ({ members }, given) => given.members === undefined && Number(members) < LARGER_CLUSTER,
  },
  {
    title: 'new addresses',
    options: { vary: ['address'] },
    scenarios: ['rolling-restart'],
    triedIn: ['rolling-restart', 2],
    applies: ({ system }) => system !== undefined,
  },
  ...SIZED_SCENARIOS.map(
    (name): Addition => ({ title: name, triedIn: [name, 1], needsRoom: true, applies: () => true }),
  ),
];

interface Preflight {
  /** The options at the top of the file, and those of them that the user chose. */
  readonly shared: Options;
  readonly given: Options;
  readonly signal: AbortSignal | undefined;
  readonly parallel: number | undefined;
  log(line: string): void;
}

/** The result also has the reason for each addition that is left out. */
export async function withAdditions(standard: StandardScenarios, preflight: Preflight): Promise<StandardScenarios> {
  const { shared, given, log } = preflight;
  const host = new Host();
  const tried = await Promise.all(
    ADDITIONS.filter(({ applies }) => applies(shared, given)).map(async (addition) => {
      const [name] = addition.triedIn;
      const own = standard[name];
      if (typeof own !== 'object') return [];
      log(`trying ${addition.title} in one run`);
      return {
        ...addition,
        reason: await whyUnfit(
          { ...shared, ...own, strict: shared.strict, ...addition.options },
          addition,
          host,
          preflight,
        ),
      };
    }),
  );
  const result = { ...standard };
  for (const { title, options, scenarios = [], triedIn, reason } of tried.flat()) {
    if (reason !== undefined) result[options === undefined ? triedIn[0] : `a test with ${title}`] = reason;
    for (const name of reason === undefined ? scenarios : [])
      if (typeof result[name] === 'object') result[name] = { ...result[name], ...options };
  }
  return result;
}

async function whyUnfit(
  options: Options,
  { triedIn: [, number], needsRoom }: Addition,
  host: Host,
  { signal, parallel }: Preflight,
) {
  const runs: RunVerdict[] = [];
  let members = 0;
  try {
    const { target, planOf } = (await planOptions(options)).after;
    members = planOf(1).members.length;
    await restoredAfter(target.subject, () =>
      runExperiment({
        arms: [{ target, planOf: () => planOf(number) }],
        runs: 1,
        host,
        signal,
        parallel,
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
  if (run === undefined || signal?.aborted) throw new InterruptedError();
  const machine = { cores: availableParallelism(), bytes: hostMemory() };
  const failure = describeRuns('invalid', [run]) ?? describeRuns('unknown', [run]);
  return (needsRoom && whyNotCarried(run, members, machine)) ?? failure;
}

export function whyNotCarried(
  run: Pick<RunVerdict, 'contention' | 'metrics'>,
  members: number,
  host: { readonly cores: number; readonly bytes: number },
): string | undefined {
  const totalOf = (name: string): number => members * (readMetric(run, name)?.value ?? 0);
  const [cores, bytes] = [run.contention?.usedCores ?? totalOf(CPU.name), totalOf(MEMORY.level.name)];
  if (run.contention !== undefined || cores > MAX_HOST_FRACTION * host.cores)
    return `the members used ${formatNumber(cores)} of this machine's ${plural(host.cores, 'core')}`;
  if (bytes > MAX_HOST_FRACTION * host.bytes)
    return `the members used up to ${formatMetric(MEMORY.level.name, bytes)} of this machine's ${formatMetric(MEMORY.level.name, host.bytes)} of memory`;
  return undefined;
}

/** Leaves out the scenarios that may not apply to the subject. */
export function withoutUnmeasured(standard: StandardScenarios): StandardScenarios {
  const names = ['connections', ...SIZED_SCENARIOS].filter((name) => typeof standard[name] === 'object');
  return {
    ...standard,
    ...Object.fromEntries(names.map((name) => [name, 'only a measurement shows whether it applies'])),
  };
}

/** Returns why a standard scenario is left out after it was measured, if it is. */
export function whyInapplicable(
  name: string,
  { inapplicable, problem, expect: [failure] }: Proposal,
): string | undefined {
  if (!SIZED_SCENARIOS.includes(name)) return inapplicable;
  return problem ?? (failure && `some of its runs violated ${failure.property}`);
}
