/** A standard scenario has alternatives, the hardest first. Its runs decide which one the subject and this host take. */
import { availableParallelism } from 'node:os';
import { CPU, MEMORY } from '../../../../domain/facts/metrics/declarations/resources.ts';
import { formatMetric } from '../../../../domain/facts/metrics/format-metric.ts';
import { singleSteps } from '../../../../domain/model/plans/steps.ts';
import { readMetric } from '../../../../domain/model/results/measurements.ts';
import { sawNoTcp } from '../../../../domain/model/results/no-tcp.ts';
import { sumByStep } from '../../../../domain/model/results/step-totals.ts';
import type { RunVerdict } from '../../../../domain/model/verdict.ts';
import { formatNumber, plural } from '../../../../util/format.ts';
import { hostMemory } from '../../runner/admission.ts';
import type { Scenario } from '../suite.ts';
import { MIN_PERIOD_MS } from './pace.ts';
import { describeRuns, type MeasuredScenario, REVIEW } from './propose.ts';
import { withSleeps } from './standard-steps.ts';

/** A gate runs two clusters side by side, and needs as much again for their recoveries and for hearsay. */
const MAX_HOST_FRACTION = 0.25;

export interface Alternative {
  readonly options: Scenario['options'];
  /** What it needs that a correct service may lack, such as new addresses. A failure is then not expected, but left for review. */
  readonly needs?: string;
  readonly needsTcp?: true;
  readonly isExpensive?: true;
  /** It may overload the host, and so must not run beside the scenarios that get SLOs. */
  readonly runsLast?: true;
  readonly getsSlos?: true;
}

/** By scenario: its alternatives, or why it is left out. */
export type Alternatives = Readonly<Record<string, readonly Alternative[] | string>>;

/** The options of a scenario, or why it is left out. */
export type StandardScenarios = Readonly<Record<string, Scenario['options'] | string>>;

export const supportedOf = (scenarios: StandardScenarios): StandardScenarios =>
  Object.fromEntries(Object.entries(scenarios).filter(([, each]) => typeof each !== 'string'));

export const firstOf = (all: Alternatives, isWanted = (_: Alternative) => true): StandardScenarios =>
  Object.fromEntries(
    Object.entries(all).map(([name, each]) => [
      name,
      typeof each === 'string' ? each : (each.find(isWanted)?.options ?? 'only a measurement shows whether it applies'),
    ]),
  );

export const suitsAnySubject = ({ needs, needsTcp }: Alternative): boolean => (needs ?? needsTcp) === undefined;

export interface Rejection {
  readonly reason: string;
  /** The alternatives that are still worth a run. */
  readonly rest: readonly Alternative[];
}

/** Judges the first alternative by its runs, or by the `error` that kept it from running. Undefined if it stays. */
export function rejectionOf(
  [first, ...rest]: readonly Alternative[],
  { runs, plan }: MeasuredScenario,
  error?: string,
): Rejection | undefined {
  if (first === undefined) return undefined;
  const { needs, needsTcp, isExpensive } = first;
  if (needsTcp && runs.some(({ properties }) => sawNoTcp(properties)))
    return { reason: 'members had no TCP connection to break', rest: [] };
  const invalid = describeRuns('invalid', runs);
  const withoutWaits = withoutFutileWaits(first, rest, { runs, plan });
  if (needs !== undefined) {
    const host = { cores: availableParallelism(), bytes: hostMemory() };
    const cost = isExpensive && runs.map((run) => whyNotCarried(run, plan.members.length, host)).find(Boolean);
    const why = error ?? cost ?? invalid ?? describeRuns('unknown', runs);
    // The mark comes first, because a long reason is cut.
    return why === undefined
      ? withoutWaits
      : { reason: `${why === invalid ? `${REVIEW}: ` : ''}with ${needs}, ${why}`, rest };
  }
  // Steps that end early leave a run unknown, even if the failure is expected.
  const stopped = runs.filter(({ steps, isOverloaded }) => steps?.stop !== undefined && !isOverloaded);
  if (stopped.length === 0) return withoutWaits;
  if (invalid === undefined) return withoutWaits ?? { reason: `with steps, ${describeRuns('unknown', stopped)}`, rest };
  const plain = rest.filter(({ options }) => options.steps === undefined);
  return { reason: `${REVIEW}: with steps, ${invalid}`, rest: plain };
}

/** A wait that mostly times out only costs time. A sleep takes its place, which outlasts the waits that work. */
function withoutFutileWaits(
  first: Alternative,
  rest: readonly Alternative[],
  { runs, plan }: MeasuredScenario,
): Rejection | undefined {
  const totals = sumByStep(runs.flatMap(({ steps, isOverloaded }) => (isOverloaded ? [] : (steps?.totals ?? []))));
  const waits = totals.flatMap((total) => {
    const step = singleSteps(plan.steps).find((one) => one.step === total.step);
    return step?.type === 'wait' && step.onTimeout === 'continue' ? { ...step, ...total } : [];
  });
  const futile = waits.filter(({ timeouts, completed }) => timeouts > completed);
  if (futile.length === 0) return undefined;
  const measured = waits.filter(({ until, completed }) => until === 'detected' && completed > 0);
  // The deadline of a wait for detection is twice its bound.
  const boundMs = Math.min(...futile.map(({ withinMs = 0 }) => withinMs / 2));
  const ms = Math.max(MIN_PERIOD_MS, ...(measured.length > 0 ? measured.map(({ maxMs }) => maxMs) : [boundMs]));
  const positions = futile.map(({ step }) => step);
  const options = { ...first.options, steps: withSleeps(first.options.steps ?? [], positions, ms) };
  const reasons = futile.map(
    ({ step, text, timeouts, begun }) =>
      `step ${step} (${text}) timed out in ${timeouts} of ${plural(begun, 'repetition')}, and is now a sleep`,
  );
  return { reason: reasons.join('; '), rest: [{ ...first, options }, ...rest] };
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
