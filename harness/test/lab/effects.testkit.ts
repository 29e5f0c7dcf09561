/** Checks a run's faults and metrics against the members' logs, the captures and the kernel. */
import { expect } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { type Interval, isWithin, type Link, sum } from './member-logs.testkit.ts';
import { MEMBERS, type ObservedRun } from './observed-run.testkit.ts';
import { wallOffsetMs } from './observers.testkit.ts';

/** The history says when a change was requested. What members see this close to that time is not checked. */
const TRANSITION_MS = 750;
/** A correct injector leaves an interval of this many standard deviations about once in 100,000 times. */
const Z = 4.42;

export const linksAmong = (members: readonly string[]): Link[] =>
  members.flatMap((from) => members.filter((to) => to !== from).map((to): Link => [from, to]));

/** Returns the planned fault, with the intervals in which it is surely active or inactive. */
export function faultOf<Type extends PlannedFault['type']>({ plan, history, originMs }: ObservedRun, type: Type) {
  const fault = plan.faults.find((each) => each.type === type) as PlannedFault & { type: Type };
  const [startMs = NaN, endMs = NaN] = history.flatMap((line) =>
    line.type === 'fault' && line.fault === fault.id ? originMs + line.time / 1e6 : [],
  );
  const before: Interval = [originMs, startMs - TRANSITION_MS];
  const during: Interval = [startMs + TRANSITION_MS, endMs - TRANSITION_MS];
  const after: Interval = [endMs + TRANSITION_MS, Infinity];
  return Object.assign({ before, during, after }, fault);
}

export function countsOf({ history }: ObservedRun, key: string): { seen: number; affected: number } {
  const counts = history.flatMap((line) => (line.type === 'effects' ? [line.counts[key] ?? [0, 0]] : []));
  return { seen: sum(counts.map(([seen]) => seen)), affected: sum(counts.map(([, affected]) => affected)) };
}

export function expectEachEffectCounted(run: ObservedRun): string {
  const counts = run.plan.faults.map(({ id }) => ({ id, ...countsOf(run, id) }));
  expect(counts.filter(({ affected }) => affected === 0)).toEqual([]);
  return counts.map(({ id, seen, affected }) => `${id} ${affected}/${seen}`).join(', ');
}

export const PARTITION_RULE = /ip saddr \. ip daddr @\w+ drop/;

/** Beside netem, NFQUEUE takes only multicast, which these members do not send. */
export function queuedPackets({ kernel }: ObservedRun): number {
  const rules = kernel.rules.split('\n').filter((rule) => /queue/i.test(rule));
  return sum(rules.map((rule) => Number(/counter packets (\d+)/.exec(rule)?.[1])));
}

/** netem drops packets while nftables holds the partition, and nothing is left to NFQUEUE. */
export function expectNetemWithNftables(run: ObservedRun): void {
  const { kernel } = run;
  expect(sum(kernel.netems.map(({ drops }) => drops)), 'drops of netem').toBeGreaterThan(0);
  expect(kernel.rules).toMatch(PARTITION_RULE);
  expect(queuedPackets(run)).toBe(0);
}

export function expectBinomial(what: string, count: number, trials: number, probability: number): string {
  const margin = Z * Math.sqrt((probability * (1 - probability)) / trials);
  const percent = (fraction: number) => (100 * fraction).toFixed(1);
  const text = `${what}: ${percent(count / trials)}% of ${trials}, expected ${percent(probability)} ± ${percent(margin)}`;
  expect(trials, text).toBeGreaterThan(1000);
  expect(Math.abs(count / trials - probability), text).toBeLessThan(margin);
  return text;
}

/** Among these members, nothing crosses the partition, and all other heartbeats are lost at the planned rate. */
export function expectPartitionAndLoss(run: ObservedRun, members = MEMBERS): string[] {
  const [partition, loss] = [faultOf(run, 'partition'), faultOf(run, 'loss')];
  const isCut = ([from, to]: Link) => partition.cuts.some((cut) => cut.from.includes(from) && cut.to.includes(to));
  const links = linksAmong(members);
  const cut = links.filter(isCut).map((link) => run.logs.heartbeats(link, partition.during));
  const dropped = sum(cut.map(({ lost }) => lost));
  expect(dropped, 'heartbeats that the partition dropped').toBe(sum(cut.map(({ sent }) => sent)));
  expect(dropped).toBeGreaterThan(0);
  expect(countsOf(run, partition.id).affected).toBeGreaterThanOrEqual(dropped);

  const aroundPartition: Interval[] = [
    [loss.during[0], partition.before[1]],
    [partition.after[0], loss.during[1]],
  ];
  const lossy = links.flatMap((link) =>
    (isCut(link) ? aroundPartition : [loss.during]).map((interval) => run.logs.heartbeats(link, interval)),
  );
  const [lost, sent] = [sum(lossy.map((each) => each.lost)), sum(lossy.map((each) => each.sent))];
  const { seen, affected } = countsOf(run, loss.id);
  expect(affected).toBeGreaterThanOrEqual(lost);
  return [
    expectBinomial('loss by the members', lost, sent, loss.probability),
    expectBinomial('loss by hearsay', affected, seen, loss.probability),
  ];
}

export const capturedIn = ({ captured }: ObservedRun, member: string, interval: Interval) =>
  (captured.get(member) ?? []).filter(({ atMs }) => isWithin(atMs, interval));

/** All members must run throughout the load. */
export function expectBandwidthOfCapture(run: ObservedRun): string {
  const [loadMs = NaN] = run.history.flatMap((line) =>
    line.type === 'phase' && line.phase === 'heal' ? line.time / 1e6 : [],
  );
  // The last second may be missing from a capture.
  const spanMs = loadMs - 1000;
  const packets = MEMBERS.flatMap((member) => capturedIn(run, member, [run.originMs, run.originMs + spanMs]));
  const captured = sum(packets.map(({ bytes }) => bytes)) / MEMBERS.length / (spanMs / 1000);
  const reported = Number(run.verdict.metrics.wire_bytes_per_member_second);
  const text = `wire bandwidth: ${Math.round(reported)} B/s by hearsay, ${Math.round(captured)} captured`;
  expect(Math.abs(reported / captured - 1), text).toBeLessThan(0.05);
  return text;
}

/** Each link's delay must be within 10 ms, which is 5% of those that the tests plan. */
export function expectDelays(
  run: ObservedRun,
  during: Interval,
  delayMsOf: (from: string, to: string) => number,
): string {
  const delays = linksAmong(MEMBERS).map((link) => {
    const [measuredMs, plannedMs] = [run.logs.minDelayMs(link, during), delayMsOf(...link)];
    expect(Math.abs(measuredMs - plannedMs), link.join(' to ')).toBeLessThan(10);
    return measuredMs.toFixed(1);
  });
  return `delays in ms: ${delays.join(', ')}`;
}

/** Each member asks for more than 10% of a core. */
export const CPU_QUOTA = '--cpu 5% --set beacon.busyMs=20';

export function expectCpuQuota(run: ObservedRun): string {
  const { targets, before, during, after } = faultOf(run, 'cpu');
  const coresIn = (interval: Interval): number => {
    const ticks = run.logs.events(targets[0] ?? '', 'tick', interval);
    const growthOf = (key: 'cpuMs' | 'atMs') => Number(ticks.at(-1)?.[key]) - Number(ticks[0]?.[key]);
    return growthOf('cpuMs') / growthOf('atMs');
  };
  const text = `cores before, under and after the quota: ${[before, during, after].map((each) => coresIn(each).toFixed(3))}`;
  // The kernel enforces a quota only at its timer's ticks, and the interval is no whole number of periods.
  expect(Math.abs(coresIn(during) - 0.05), text).toBeLessThan(0.01);
  expect(Math.min(coresIn(before), coresIn(after)), text).toBeGreaterThan(0.06);
  return text;
}

function expectClockSkew(run: ObservedRun): void {
  const { targets, skewMs, before, during, after } = faultOf(run, 'clock-skew');
  const offsetMs = wallOffsetMs();
  for (const member of MEMBERS) {
    // A member reads its wall clock second, so the smallest difference is the most exact.
    const skewIn = (interval: Interval) =>
      Math.min(...run.logs.events(member, 'tick', interval).map(({ wallMs, atMs }) => wallMs - atMs - offsetMs));
    const expected = [0, targets.includes(member) ? skewMs : 0, 0].map((ms) => expect.closeTo(ms, -1));
    expect([before, during, after].map(skewIn), `the clock of ${member}`).toEqual(expected);
  }
}

/** Each correct member hears either the twin or the original, at one address. Returns those members. */
function expectTwin(run: ObservedRun): string[] {
  const {
    targets: [original = ''],
    peers,
    before,
    during,
  } = faultOf(run, 'twin');
  const correct = MEMBERS.filter((member) => member !== original);
  for (const member of correct) {
    const address = run.logs.arrivals([original, member], before)[0]?.address;
    const latest = run.logs.arrivals([original, member], [faultOf(run, 'partition').after[0], during[1]]);
    expect(latest.length, `heartbeats of ${original} at ${member}`).toBeGreaterThan(0);
    expect(latest.filter((each) => each.address !== address || each.isBack !== peers.includes(member))).toEqual([]);
  }
  return correct;
}

export const FOUR_NEMESES = '--partition --loss 0.1 --clock-skew 5s --byzantine 1:twin';

/** Returns the measurements. */
export function expectFourNemeses(run: ObservedRun): string[] {
  expectClockSkew(run);
  const correct = expectTwin(run);
  return [expectEachEffectCounted(run), ...expectPartitionAndLoss(run, correct), expectBandwidthOfCapture(run)];
}
