/**
 * Decides which evidence counts for the outages of one type of request: its probes, and its operations where the probes
 * do not reach.
 */

import { NS_PER_MS } from '../../util/time-units.ts';
import { type ProbesLine, TIMEOUT_ERROR } from '../model/history.ts';
import { probesStartMs } from '../model/plan.ts';
import { servingMembers } from '../model/plans/groups.ts';
import { isKeyValueWorkload } from '../model/workload.ts';
import type { CheckContext } from './checker.ts';
import { OK } from './operations.ts';
import { type Attribution, failureJoiner, type Gap, gapsOf, OutageTally, runningIntervals } from './outages.ts';
import { RESPONSE_TIMEOUT_NS, type Streak, StreakEncoder } from './streaks.ts';

/** The evidence on one type of request to one protocol. */
export interface Evidence {
  readonly channel: string;
  readonly workload: string;
  /** Operations on running members. */
  readonly ops: number[];
  readonly probes: ProbesLine[];
}

export function outagesOf<Cause>(
  context: CheckContext,
  evidence: Iterable<Evidence>,
  attribution: Attribution<Cause>,
): OutageTally<Cause> {
  const tally = new OutageTally(attribution, context.timeline.stalls);
  const planned = context.plan.probes;
  const start = planned === undefined ? 0 : probesStartMs(context.plan, planned) * NS_PER_MS;
  const join = failureJoiner(context);
  for (const each of evidence) {
    const { channel, probes } = each;
    const { isSparse, keys = 1 } = planned?.channels.find((one) => one.channel === channel) ?? {};
    const isDense = ({ key }: ProbesLine): boolean => isSparse !== true || key % keys === 0;
    const end = probes.reduce((latest, { time }) => Math.max(latest, time), 0);
    const gapsIn = (lines: readonly ProbesLine[]) => [...probeGaps(context, lines, [start, end])];
    const dense = gapsIn(probes.filter(isDense));
    const probed = [...dense, ...sparseGaps(gapsIn(probes.filter((line) => !isDense(line))), dense)];
    for (const [gap, member] of probed) tally.add(gap, member);
    const coversAll =
      planned?.members === servingMembers(context.plan).length &&
      planned.channels.some((one) => one.channel === channel && one.coversShards === true);
    const hasProbes = probes.some(({ served }) => served);
    if (hasProbes && coversAll && start === 0) continue;
    const failedProbes = probes.filter(({ served }) => !served);
    const silences = probed.filter(([gap]) => !gap.isServed && gap.until - gap.from > RESPONSE_TIMEOUT_NS);
    const probedMembers = new Set(hasProbes ? probes.map(({ member }) => member) : []);
    for (const [apart, member] of operationGaps(context, each, hasProbes ? failedProbes : [])) {
      // Between two failures of a key or of a probed member, requests on other paths may have shown that it served.
      const gap = member === '' || probedMembers.has(member) ? apart : join(apart);
      if (!hasProbes) {
        // A rarely used key has long gaps that say nothing, so they count only around a failure.
        if (member !== '' || gap.failures.length > 0) tally.add(gap, member);
        continue;
      }
      for (const failure of gap.failures) {
        if (coversAll && failure.from >= start) continue;
        if (failedProbes.some((streak) => contains(streak, failure))) continue;
        // A silence of the probes bounds the failure more tightly than other operations do.
        const [silence = gap] = silences.find(([around]) => contains(around, failure)) ?? [];
        tally.add({ ...silence, failures: [failure] }, member);
      }
    }
  }
  return tally;
}

function contains(outer: Pick<Streak, 'from' | 'until'>, { from, until }: Streak): boolean {
  return outer.from - RESPONSE_TIMEOUT_NS <= from && until <= outer.until + RESPONSE_TIMEOUT_NS;
}

type PathGap = readonly [gap: Gap, member: string];

/**
 * A sparse path's gaps say nothing unless it failed. If a dense path was failing by then, the two are taken to have
 * begun together.
 */
function sparseGaps(sparse: readonly PathGap[], dense: readonly PathGap[]): PathGap[] {
  const outages = dense.map(([gap]) => gap).filter(({ failures }) => failures.length > 0);
  return sparse.flatMap(([gap, member]): PathGap[] => {
    const [first] = gap.failures;
    if (first === undefined) return [];
    const onsets = outages
      .filter(({ from, until }) => from <= first.from && first.from <= until)
      .map(({ from }) => from);
    const from = onsets.length === 0 ? gap.from : Math.max(gap.from, Math.min(...onsets));
    return from < gap.until ? [[{ ...gap, from }, member]] : [];
  });
}

function* probeGaps(
  { timeline }: CheckContext,
  lines: readonly ProbesLine[],
  [start, end]: readonly [number, number],
): Generator<readonly [Gap, string]> {
  const { finalAt = Number.POSITIVE_INFINITY } = timeline;
  const paths = Map.groupBy(lines, (line) => `${line.member} ${line.key}`);
  for (const streaks of paths.values()) {
    const member = streaks[0]?.member ?? '';
    streaks.sort((a, b) => a.until - b.until || Number(a.served) - Number(b.served));
    const watched = runningIntervals(timeline, member, end)
      .filter(([, until]) => until > start)
      .map(([from, until]) => [Math.max(from, start), until] as const);
    for (const gap of gapsOf(streaks, watched, end)) {
      // The final reads are a load of hearsay's own, and the shutdown cuts probes off. An outage that was under way
      // goes on.
      const isUnderWay = gap.failures.some(({ from }) => from + RESPONSE_TIMEOUT_NS < finalAt);
      if (gap.until <= finalAt || isUnderWay) yield [gap, member];
      else if (gap.from < finalAt) yield [{ ...gap, until: finalAt, failures: [] }, member];
    }
  }
}

/** Yields the gaps of each member and, with an empty member, of each key. */
function* operationGaps(
  { facts, timeline }: CheckContext,
  evidence: Evidence,
  failedProbes: readonly Streak[],
): Generator<readonly [Gap, string]> {
  const { operations } = facts;
  const { ops, workload } = evidence;
  const paths = new Map<string | number, { readonly streaks: Streak[]; readonly encoder: StreakEncoder }>();
  const createPath = () => {
    const streaks: Streak[] = [];
    return { streaks, encoder: new StreakEncoder((streak) => streaks.push(streak), RESPONSE_TIMEOUT_NS) };
  };
  const outages = failedProbes.filter(({ from, until }) => until - from > RESPONSE_TIMEOUT_NS);
  // A request that was lost in an outage times out long after it.
  const failedAt = (sentAt: number, at: number): number => {
    const around = outages.filter(({ from, until }) => from - RESPONSE_TIMEOUT_NS <= sentAt && sentAt <= until);
    return around.length === 0
      ? at
      : Math.min(
          at,
          around.reduce((last, { until }) => Math.max(last, until), 0),
        );
  };
  const add = (path: string | number, op: number): void => {
    const { encoder } = paths.getOrInsertComputed(path, createPath);
    const [sentAt, at] = [operations.invokedAt.get(op), operations.endedAt.get(op)];
    if (operations.outcome.get(op) === OK) encoder.succeeded(sentAt, at);
    else if (operations.errorOf(op) === TIMEOUT_ERROR) encoder.waited(sentAt, failedAt(sentAt, at));
    else encoder.failed(sentAt, failedAt(sentAt, at));
  };
  const hasKeys = isKeyValueWorkload(workload);
  let end = timeline.healedAt ?? timeline.lastTime;
  for (const op of ops.sort((a, b) => operations.endedAt.get(a) - operations.endedAt.get(b) || a - b)) {
    add(operations.memberOf(op), op);
    if (hasKeys) add(operations.key.get(op), op);
    end = Math.max(end, operations.endedAt.get(op));
  }
  for (const [path, { streaks, encoder }] of paths) {
    encoder.flush();
    const member = typeof path === 'string' ? path : '';
    const watched = member === '' ? [[0, end] as const] : runningIntervals(timeline, member, end);
    for (const gap of gapsOf(streaks, watched, end)) yield [gap, member];
  }
}
