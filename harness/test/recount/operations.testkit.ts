/** Recounts client latency, the outcomes of operations, and degraded operations. */
import { contains, MS, type Operation, type Run, touches } from './run.testkit.ts';
import { atLeast, byScope, exactly, statisticOf, type Tally, unique } from './tally.testkit.ts';

export const wasPaused = (run: Run, { member, time, end }: Operation): boolean =>
  run.pausesOf(member).some((pause) => touches(pause, time, end.time));
export const stayedUp = (run: Run, { member, time, end }: Operation): boolean =>
  (run.bootAt(member, time)?.until ?? 0) > end.time;

const tookMs = ({ time, end }: Operation): number => (end.time - time) / MS;

/** Returns the degraded operations by the lenient baseline, which gives the value, and by the strict one. */
function degradedOf(run: Run): [certain: Operation[], possible: Operation[]] {
  const firstFault = Math.min(...run.faults.map(({ from }) => from));
  const isDegraded = (operation: Operation, isLenient: boolean): boolean => {
    if (operation.end.type !== 'ok') return true;
    const alike = run.operations.filter(
      ({ workload, f, end }) => workload === operation.workload && f === operation.f && end.type === 'ok',
    );
    const before = alike.filter(({ end }) => end.time < firstFault).map(tookMs);
    const p99 = before.length === 0 ? 0 : statisticOf(before, 'p99');
    const median = isLenient && before.length < 5 ? statisticOf(alike.map(tookMs), 'p50') : 0;
    return tookMs(operation) > 2 * Math.max(p99, median) + 1;
  };
  return [run.operations.filter((op) => isDegraded(op, true)), run.operations.filter((op) => isDegraded(op, false))];
}

export function recountOperations(run: Run, tally: Tally): void {
  for (const operation of run.operations) {
    const { member, workload, time, end } = operation;
    if (run.isByzantine(member) || wasPaused(run, operation)) continue;
    const [scopes, ms] = [[workload, ...run.during(time)], (end.time - time) / MS];
    if (end.type === 'ok') tally.add('operation_ms', scopes, exactly(ms));
    if (end.type === 'info' && stayedUp(run, operation)) tally.add('operation_ms', scopes, atLeast(ms));
  }

  for (const [prefix, group] of byScope(run.operations, ({ workload }) => [workload])) {
    for (const type of ['ok', 'fail', 'info']) {
      const count = group.filter(({ end }) => end.type === type).length;
      tally.set(`${prefix}operations_${type}`, count);
      tally.set(`${prefix}operations_${type}_share`, count / group.length);
    }
  }

  const running = run.operations.filter(
    (op) => !run.isByzantine(op.member) && !wasPaused(run, op) && (op.end.type === 'ok' || stayedUp(run, op)),
  );
  if (running.length > 0)
    tally.set('running_ok_share', running.filter(({ end }) => end.type === 'ok').length / running.length);

  if (run.operations.length > 0) tally.due.add('operation_ms');
  if (run.faults.length > 0) for (const name of ['impaired_operations_share', 'impaired_ms']) tally.due.add(name);
  const [certain, possible] = degradedOf(run);
  for (const type of unique(run.faults.map((fault) => fault.type))) {
    const activeAt = (time: number) => run.faults.filter((fault) => fault.type === type && contains(fault, time));
    const inFault = (operations: Operation[]) => operations.filter(({ time }) => activeAt(time).length > 0);
    const count = inFault(run.operations).length;
    if (count === 0) continue;
    const [low, high] = [inFault(certain), inFault(possible)];
    tally.set(`during:${type}/impaired_operations_share`, { low: low.length / count, high: high.length / count });
    const periodOf = (degraded: Operation[]) =>
      Math.max(0, ...degraded.flatMap(({ time }) => activeAt(time).map(({ from }) => (time - from) / MS)));
    const last = low.at(-1)?.time;
    const neverRecovered = last !== undefined && run.operations.every((op) => op.time < last || certain.includes(op));
    tally.set(`during:${type}/impaired_ms`, { low: periodOf(low), high: neverRecovered ? Infinity : periodOf(high) });
  }
}
