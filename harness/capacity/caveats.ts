/** What changes how far a reader can rely on capacity's answer, and what to run for a value that it lacks. */

import { describePreload } from '../../domain/model/plans/preload.ts';
import { describeExpectation } from '../../domain/model/results/expectation.ts';
import { causesFirst, titleOf } from '../../domain/model/results/harm.ts';
import { readMetric } from '../../domain/model/results/measurements.ts';
import { MAX_KEYS } from '../../domain/model/workload.ts';
import { describeInjectorLimit } from '../../nemesis/contract/injector.ts';
import { isTooFewFor } from '../../reports/summary/values.ts';
import { formatChange, formatDuration, formatNumber, listed, plural } from '../../util/format.ts';
import { maxMembersOn } from '../app/cluster-registry.ts';
import type { Headline } from './answer.ts';
import { type Caveat, cellOf, exact } from './cells.ts';
import type { Stop } from './design.ts';
import { CPU, type Estimates, MAX_PEAK_REACH, MEAN, MEMORY } from './estimates.ts';
import { isSameLoad, pointText, rateText, roundTo, valuesOf } from './load.ts';
import { megabitsText } from './load-limit.ts';
import { isCoarse } from './rate-search.ts';
import { capacityCommand, loadsOf } from './request.ts';
import { heaviest, type Study } from './study.ts';
import { type Decline, withUsableMetrics } from './system-rows.ts';
import { aspectOf, limitsOf, validationRows, verdictOn } from './validation.ts';

/** A member with this multiple of the mean is a hot spot. */
const UNEVEN = 2;
const MEMORY_GROWTH = 'memory_growth_bytes_per_second';
/** Growth is mentioned if it would double the memory within this time. */
const DOUBLING_SECONDS = 600;
/** Up to this multiple of the largest size that ran, the size in question is worth running itself. */
const EXACT_REACH = 5;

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

/** Names the size of a store's state, and what a new member needs to get it. */
export function stateOf({ request, runs, catchUp = [] }: Study): string[] {
  if (catchUp.length === 0 && !runs[0]?.plan.workloads.some(({ name }) => name === 'register')) return [];
  const preloaded = valuesOf(loadsOf(request), (load) => load.preloadKeys).map(describePreload);
  const keys = Math.max(0, ...runs.map(({ writtenKeys = 0 }) => writtenKeys)) || MAX_KEYS;
  const state =
    preloaded.length > 0
      ? `the state is ${listed(preloaded, 'or')}, and up to ${keys} keys that clients write`
      : `the state is only the keys that clients write, at most ${keys}${catchUp.length > 0 ? '; set its size with --preload' : ''}`;
  const needs = catchUp.map(({ members, preloadKeys, isComplete, ms, wireBytes }) => {
    const [what, time, bytes] = [describePreload(preloadKeys), formatDuration(ms[1]), exact(MEMORY, wireBytes[1])];
    const outcome = isComplete ? `caught up with ${what} within` : `still lacked some of ${what} after`;
    return `with ${members} members, a new one ${outcome} ${time}, and received ${bytes}`;
  });
  return [state, ...(needs.length > 0 ? needs : ["a new member's catch-up was not measured"])];
}

/** Says which clusters of a real system ran, and along which axes the answer goes beyond them. */
export function coverageOf({ sampled, load, largestRun }: Estimates, members: number): string[] {
  if (sampled === undefined) return [];
  const specs = sampled.runs.map(({ spec }) => spec).sort((a, b) => (b.ratePerSecond ?? 0) - (a.ratePerSecond ?? 0));
  const ran = Array.from(
    Map.groupBy(specs, (spec) => spec.ratePerSecond),
    ([rate, some]) =>
      `${listed(valuesOf(some, (spec) => spec.members).map(String))} members${rate ? ` at ${rateText(rate)}` : ''}`,
  );
  const [from = 0, to = 0] = [sampled.reference.ratePerSecond, load.ratePerSecond];
  const axes = [
    ...(members > largestRun ? [`from ${largestRun} to ${formatNumber(members)} members`] : []),
    ...(from < to ? [`from ${rateText(from)} to ${rateText(to)}, assuming that the service carries it`] : []),
  ];
  return [`ran ${ran.join('; ')}${axes.length > 0 ? `. Extrapolated ${axes.join(', and ')}` : ''}`];
}

/** Says where the members would need more than their uplink, if they do. A system's own runs are declined for that. */
export function uplinkExcessOf(
  { request: { uplinks = [], asked, system }, byLoad }: Study,
  members: number,
): string | undefined {
  const slowest = Math.min(...uplinks.map(({ bitsPerSecond }) => bitsPerSecond));
  for (const size of asked.length > 0 ? asked : [members]) {
    for (const estimates of byLoad) {
      const at = (members: number): string => `with ${pointText({ ...estimates.load, members })}`;
      const full = estimates.capacity.runs.find(
        ({ limit, plan }) => limit?.by === 'uplink' && plan.members.length <= size,
      );
      if (full && system === undefined)
        return `${at(full.plan.members.length)}, ${full.limit?.reason}, so the load was not carried`;
      const mean = estimates.valueAt(size, MEAN.sent);
      if (mean?.basis !== 'extrapolated' || 8 * mean.between[1] <= slowest) continue;
      const need =
        8 * mean.value > slowest
          ? `needs ~${megabitsText(8 * mean.value)}`
          : `may need ${megabitsText(8 * mean.between[1])}`;
      return `${at(size)}, a member ${need}, more than the uplink of ${megabitsText(slowest)}; the estimates assume that it suffices`;
    }
  }
  return undefined;
}

function stopText({ limit, point, needs, host }: Stop): string {
  const reason = {
    cpu: `this machine has ${plural(host.cores, 'core')}`,
    memory: `this machine has ${exact(MEMORY, host.memoryBytes)} free`,
    time: 'the time limit was reached',
    backend: 'this backend cannot run so many members',
    start: 'a cluster did not start',
  }[limit];
  const cores =
    needs.cores > 0 ? [plural(Math.ceil(needs.cores), 'core'), exact(MEMORY, roundTo(2, needs.memoryBytes))] : [];
  const takes = listed([...cores, `${formatNumber(Math.ceil(needs.runMs / 60_000))} min`]);
  return `${pointText(point)} did not run, because ${reason}. It would take about ${takes}`;
}

/** Says how to get the declined values, if more runs can give them. */
export function nextStepOf(
  study: Study,
  declines: readonly Decline[],
  members: number,
): { text: string; command?: string } | undefined {
  const { request, out, protocols, runMsAt, byLoad } = study;
  const estimates = heaviest(study);
  const { largestRun, runBasis, sampled } = estimates;
  if (declines.every(({ cause }) => cause === 'incomplete')) return undefined;
  const propose = (what: string, more: readonly string[], sizes: readonly number[], change = {}) => {
    const own = ['--fit', '--find', '--slo', '--time-limit'];
    const kept = (request.flags ?? []).filter(
      (flag, at, all) => flag !== '--exact' && !own.includes(flag) && !own.includes(all[at - 1] ?? ''),
    );
    // A search answers another question, so its report must not replace this one.
    const flags = [...kept, ...more, ...(out === undefined || more.includes('--find') ? [] : ['--out', out])];
    const minutes = Math.ceil(sizes.reduce((sum, size) => sum + request.seeds.length * runMsAt(size), 0) / 60_000);
    const command = capacityCommand({ ...request, asked: [members], ...change, flags }, protocols);
    return { text: `the command below ${what}, in about ${formatNumber(minutes)} min`, command };
  };
  // A larger cluster may carry what the measured ones did not, as a sharded store does.
  if (estimates.saturatedAt(members) && members <= largestRun) {
    const change = { ratePerSecond: undefined, loads: undefined };
    return study.rate
      ? undefined
      : propose('finds the highest rate', ['--find', 'rate'], Array(6).fill(members), change);
  }
  // The same directory would resume with the overloaded runs.
  if (declines.some(({ cause }) => cause === 'host'))
    return { text: 'repeat this with a new --out on an idle or larger machine, or choose smaller sizes with --fit' };
  // The same command cannot do better on this machine, and another remark says what it would take.
  if (sampled?.stop && sampled.stop.limit !== 'time') return undefined;
  const max = Math.min(maxMembersOn(request.system?.cluster ?? 'sim'), EXACT_REACH * largestRun);
  if (members <= max) return propose('measures that', ['--exact'], Array(byLoad.length).fill(members));
  const added = Math.min(max, Math.ceil(members / MAX_PEAK_REACH[runBasis]));
  const fit = [...request.members, added];
  return added > largestRun
    ? propose(`fits up to ${added} members`, ['--fit', fit.join()], out ? [added] : fit)
    : undefined;
}

/** In the order of their importance. */
export function caveatsOf(study: Study, headlines: readonly Headline[], members: number): Caveat[] {
  const { request } = study;
  const estimates = heaviest(study);
  const { sampled, load, largestRun, capacity } = estimates;
  const { reference = load, runs = [] } = sampled ?? {};
  const largest = runs.findLast(({ spec }) => spec.members === largestRun && isSameLoad(spec, reference));
  const usable = largest && withUsableMetrics(largest);
  const valueFor = (figure: string): number => estimates.valueAt(members, figure)?.value ?? Number.NaN;
  const measured = (name: string): number => (usable && readMetric(usable, name)?.value) ?? 0;
  const busiest = [
    ['busiest_wire_bytes_per_second', MEAN.sent],
    [`busiest_${CPU}`, CPU],
  ].flatMap(([figure = '', mean = '']) =>
    measured(figure) > UNEVEN * measured(mean) ? (cellOf(estimates.valueAt(members, figure))?.text ?? []) : [],
  );
  const growth = measured(MEMORY_GROWTH);
  const unvalidated = new Map<string, string[]>();
  for (const { figure, name } of headlines) {
    const warning = verdictOn(request, estimates, { members, figure })?.warning;
    if (warning !== undefined) unvalidated.getOrInsertComputed(warning, () => []).push(name.replace(/ p\d+$/, ''));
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
    ({ figure }) => usable && figure.endsWith('.p50') && isCoarse(readMetric(usable, figure)),
  );
  const lastRun = largest ?? capacity.runs.at(-1);
  const rare = headlines.flatMap(({ figure }) => {
    const { count = Infinity } = (lastRun && figure.endsWith('.p99') && readMetric(lastRun, figure)) || {};
    return isTooFewFor('p99', count) && valueFor(figure) > 0 ? count : [];
  });
  const warnings = [
    ...(capacity.expectations ?? []).map((each) => each.checked > 0 && `known failure: ${describeExpectation(each)}`),
    ...(request.system?.caveats ?? []),
    headlines[0]?.figure !== MEAN.sent && 'no packets were counted; install nftables, and check with hearsay doctor',
    largest?.injectorLimit && describeInjectorLimit(largest.injectorLimit),
    sampled?.stop && stopText(sampled.stop),
    sampled &&
      runs.every(({ spec }) => spec.kind !== 'crash') &&
      'there was no time for a crash, so detection and peak were not measured; raise --time-limit',
    sampled &&
      members > largestRun &&
      estimates.isFullMesh &&
      `${largestRun} members were still a full mesh, so the ranges cover both a fanout that stops there and one that keeps growing`,
    largest?.isPolled
      ? 'deliveries() is polled, which inflates CPU, memory and dissemination times; add onDelivery() to the adapter'
      : polled && `${polled.name.replace(' p50', '')} times are upper bounds, because members are polled`,
    rare.length > 0 &&
      `a p99 of only ${plural(Math.min(...rare), 'sample')} is their maximum, and may be too low; raise --time`,
    busiest.length > 0 && `the load is uneven: the busiest member needs ${listed(busiest)}`,
    growth * DOUBLING_SECONDS > valueFor(MEMORY) &&
      `memory was still growing by ${exact(MEMORY_GROWTH, growth)}; raise --time to see where it ends`,
    largest?.isSteady === false && !largest.limit && 'the traffic was still changing; raise --time',
    ...[...unvalidated].map(([warning, names]) => `${warning}: ${listed([...new Set(names)])}`),
    modelErrors.length > 0 && `the ranges leave out the model's error against real systems: ${modelErrors.join(', ')}`,
    ...new Set(headlines.flatMap(({ figure }) => limitsOf(request, figure))),
  ];
  const notes = [
    isExtrapolated &&
      `~ is extrapolated${sampled ? '' : ` from ${capacity.sizes[0]?.members} to ${largestRun} members`}; its range assumes that no new effect begins beyond the runs`,
    request.asked.length * study.byLoad.length > 1 &&
      'costs are per member, in the steady state; ranges are in brackets',
    sampled &&
      request.ratePerSecond !== undefined &&
      `a rate counts the operations of the whole cluster${request.workloads?.includes('register') ? ', of which about two thirds write or delete' : ''}`,
    hasLatency &&
      estimates.runBasis === 'measured' &&
      request.system?.cluster !== 'kubernetes' &&
      (request.regions ?? request.between) === undefined &&
      'times are without the delay of a network; add --rtt or --regions',
    !hasLatency &&
      request.ratePerSecond === undefined &&
      `no messages were sent; for their cost and latency, add ${sampled ? '--rate' : 'rumor to --protocol'}`,
    estimates.runBasis === 'simulated' && 'a simulation measures no CPU or memory; a real cluster does (--system)',
  ];
  const caveats = (texts: readonly unknown[], isWarning: boolean): Caveat[] =>
    texts.flatMap((text) => (typeof text === 'string' ? { text, isWarning } : []));
  return [...caveats(warnings, true), ...caveats(notes, false)];
}
