/** What changes how far a reader can rely on capacity's answer, and what to run for a value that it lacks. */

import { addTo } from '../../impl/primitives/entries.ts';
import { maxMembersOn } from '../app/cluster-registry.ts';
import { describeExpectation } from '../model/results/expectation.ts';
import { causesFirst, titleOf } from '../model/results/harm.ts';
import { readMetric } from '../model/results/measurements.ts';
import { formatChange, formatNumber, listed, plural } from '../util/format.ts';
import type { Headline } from './answer.ts';
import { type Caveat, cellOf, exact } from './cells.ts';
import { CPU, MAX_PEAK_REACH, MEAN, MEMORY } from './estimates.ts';
import { isSameLoad, pointText, rateText } from './load.ts';
import type { Decline } from './load-model.ts';
import { isCoarse } from './rate-search.ts';
import { capacityCommand } from './request.ts';
import { heaviest, type Study } from './study.ts';
import { aspectOf, limitsOf, validationRows, verdictOn } from './validation.ts';

/** A member with this multiple of the mean is a hot spot. */
const UNEVEN = 2;
const MEMORY_GROWTH = 'memory_growth_bytes_per_second';
/** Growth is mentioned if it would double the memory within this time. */
const DOUBLING_SECONDS = 600;
/** Up to this multiple of the largest size that ran, the size in question is worth running itself. */
const EXACT_REACH = 5;

/** Returns the names of the headlines that have no value, by reason. */
export function declinedOf(study: Study, headlines: readonly Headline[], members: number): Map<string, string[]> {
  const byReason = new Map<string, string[]>();
  for (const { figure, name } of headlines) {
    const estimate = heaviest(study).at(members, figure);
    if (estimate !== undefined && 'declined' in estimate) addTo(byReason, estimate.declined, name);
  }
  return byReason;
}

/** Names the first property that failed, and the first run that gave no result. */
export function failuresOf({ runs, failed = [] }: Study): string[] {
  const findings = (['invalid', 'unknown'] as const).flatMap((verdict) => {
    const run = runs.find((each) => each.verdict === verdict);
    const property = causesFirst(run?.properties ?? []).find((each) => each.verdict === verdict);
    if (run === undefined || property === undefined) return [];
    const what = verdict === 'invalid' ? titleOf(property) : 'evidence is missing';
    const where = run.directory ?? `${plural(run.plan.members.length, 'member')}, seed ${run.seed}`;
    return `${what}: ${property.name}${property.channel ? ` (${property.channel})` : ''}: ${property.reason} (run: ${where})`;
  });
  const lost = failed.map(
    ({ spec, reason, directory }) => `no result with ${pointText(spec)}: ${reason} (logs: ${directory})`,
  );
  return [...findings.slice(0, 1), ...lost.slice(0, 1)];
}

/** Returns the command that gives the declined values, if more runs can. */
export function nextStepOf(
  study: Study,
  declines: readonly Decline[],
  members: number,
): { text: string; command?: string } | undefined {
  const { request, out, protocols, runMsAt, failed = [], byLoad } = study;
  const { largestRun, runBasis, model, load } = heaviest(study);
  if (declines.every(({ cause }) => cause === 'incomplete')) return undefined;
  const propose = (
    what: string,
    change: Partial<typeof request>,
    more: readonly string[],
    sizes: readonly number[],
  ) => {
    const own = ['--fit', '--find', '--slo'];
    const kept = (request.flags ?? []).filter(
      (flag, at, all) => flag !== '--exact' && !own.includes(flag) && !own.includes(all[at - 1] ?? ''),
    );
    // A search answers another question, so its report must not replace this one.
    const flags = [...kept, ...more, ...(out === undefined || more.includes('--find') ? [] : ['--out', out])];
    const minutes = Math.ceil(sizes.reduce((sum, size) => sum + request.seeds.length * runMsAt(size), 0) / 60_000);
    const command = capacityCommand({ ...request, asked: [members], ...change, flags }, protocols);
    return { text: `the command below ${what}, in about ${formatNumber(minutes)} min`, command };
  };
  const { backlog } = model?.saturatedAt({ ...load, members }) ?? {};
  // A larger cluster may carry what the measured ones did not, as a sharded store does.
  if (backlog?.limit === 'service' && members <= largestRun) {
    const change = { ratePerSecond: undefined, loads: undefined };
    return study.rate
      ? undefined
      : propose('finds the highest rate', change, ['--find', 'rate'], Array(6).fill(members));
  }
  const isHostFull =
    failed.length > 0 ||
    declines.some(({ cause }) => cause === 'host') ||
    (backlog ? backlog.limit !== 'service' : !isSameLoad(load, model?.sampled.reference ?? load));
  const where = isHostFull ? ' on a larger machine or with --cluster kubernetes' : '';
  const max = maxMembersOn(request.system?.cluster ?? 'sim');
  if (members <= Math.min(max, EXACT_REACH * largestRun))
    return propose(
      `measures that${where}`,
      {},
      ['--exact'],
      byLoad.map(() => members),
    );
  const added = Math.min(max, Math.ceil(members / MAX_PEAK_REACH[runBasis]), EXACT_REACH * largestRun);
  if (added <= largestRun) return { text: `no larger size can run here; use --cluster kubernetes` };
  const sizes = out === undefined ? [...request.members, added] : Array(model?.sampled.check ? 3 : 1).fill(added);
  return propose(
    `fits up to ${added} members${where}`,
    {},
    ['--fit', [...new Set([...request.members, added])].join()],
    sizes,
  );
}

/** In the order of their importance. */
export function caveatsOf(study: Study, headlines: readonly Headline[], members: number): Caveat[] {
  const { request } = study;
  const estimates = heaviest(study);
  const { model, load, largestRun, capacity } = estimates;
  const { reference = load, runs = [] } = model?.sampled ?? {};
  const largest = runs.findLast(({ spec }) => spec.members === largestRun && isSameLoad(spec, reference));
  const valueFor = (figure: string): number => estimates.valueAt(members, figure)?.value ?? Number.NaN;
  const measured = (name: string): number => (largest && readMetric(largest, name)?.value) ?? 0;
  const busiest = [
    ['busiest_wire_bytes_per_second', MEAN.sent],
    [`busiest_${CPU}`, CPU],
  ].flatMap(([figure = '', mean = '']) =>
    measured(figure) > UNEVEN * measured(mean) ? (cellOf(estimates.at(members, figure))?.text ?? []) : [],
  );
  const growth = measured(MEMORY_GROWTH);
  const unvalidated = new Map<string, string[]>();
  for (const { figure, name } of headlines) {
    const warning = verdictOn(request, estimates, { members, figure })?.warning;
    if (warning !== undefined) addTo(unvalidated, warning, name.replace(/ p\d+$/, ''));
  }
  const isExtrapolated = study.byLoad.some((each) =>
    headlines.some(({ figure }) => each.valueAt(members, figure)?.basis === 'extrapolated'),
  );
  const hasLatency = headlines.some(({ figure }) => figure.endsWith('.p99'));
  const modelErrors = headlines.flatMap(({ figure, name }) => {
    const rows = validationRows(request).filter(
      (row) => row.of === 'model' && !row.isPublished && row.aspect === aspectOf(figure),
    );
    const [worst] = rows.map(({ error }) => error).sort((a, b) => Math.abs(b) - Math.abs(a));
    return worst === undefined ? [] : `${name} ${formatChange(worst)}`;
  });
  const polled = headlines.find(
    ({ figure }) => largest && figure.endsWith('.p50') && isCoarse(readMetric(largest, figure)),
  );
  const warnings = [
    ...(capacity.expectations ?? []).map((each) => each.checked > 0 && `known failure: ${describeExpectation(each)}`),
    ...(request.system?.caveats ?? []),
    headlines[0]?.figure !== MEAN.sent && 'no packets were counted; install nftables, and check with hearsay doctor',
    !isSameLoad(load, reference) &&
      valueFor(MEAN.sent) > 0 &&
      `this machine ran only ${rateText(reference.ratePerSecond ?? 0)}; the estimates assume that the service carries the rest`,
    polled &&
      `dissemination times are upper bounds, because members are polled${polled.figure.startsWith('broadcast') ? '; for exact ones, add onDelivery() to the adapter' : ''}`,
    busiest.length > 0 && `the load is uneven: the busiest member needs ${listed(busiest)}`,
    growth * DOUBLING_SECONDS > valueFor(MEMORY) &&
      `memory was still growing by ${exact(MEMORY_GROWTH, growth)}; raise --time to see where it ends`,
    largest?.isSteady === false && 'the traffic was still changing; raise --time',
    ...[...unvalidated].map(([warning, names]) => `${warning}: ${listed([...new Set(names)])}`),
    modelErrors.length > 0 &&
      `the intervals leave out the model's error against real systems: ${modelErrors.join(', ')}`,
    ...new Set(headlines.flatMap(({ figure }) => limitsOf(request, figure))),
  ];
  const notes = [
    isExtrapolated &&
      `~ is estimated from runs of ${capacity.sizes[0]?.members} to ${largestRun} members, with a 95 % prediction interval`,
    request.asked.length * study.byLoad.length > 1 &&
      'costs are per member, in the steady state; intervals are in brackets',
    model &&
      request.ratePerSecond !== undefined &&
      `a rate counts the operations of the whole cluster${request.workloads?.includes('register') ? ', of which about two thirds write or delete' : ''}`,
    hasLatency &&
      estimates.runBasis === 'measured' &&
      request.system?.cluster !== 'kubernetes' &&
      'times are of members that share one machine, without the delay of a network',
    !hasLatency && `no messages were sent; for their cost and latency, add ${model ? '--rate' : 'rumor to --protocol'}`,
    estimates.runBasis === 'simulated' && 'a simulation measures no CPU or memory; a real cluster does (--system)',
  ];
  const caveats = (texts: readonly unknown[], isWarning: boolean): Caveat[] =>
    texts.flatMap((text) => (typeof text === 'string' ? { text, isWarning } : []));
  return [...caveats(warnings, true), ...caveats(notes, false)];
}
