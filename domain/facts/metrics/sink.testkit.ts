/** Test support: shows what one measuring function reports to its sink. */
import type { CheckContext, PlanContext } from '../checker.ts';
import { Facts } from '../facts.ts';
import type { TestHistory } from '../history.testkit.ts';
import type { MetricSink } from './sink.ts';

export interface Reported {
  /** By `SCOPE,SCOPE/METRIC`. A sample that is not exact is given by its bounds. */
  readonly samples: Record<string, (number | [low: number, high: number])[]>;
  /** A value that is not exact is followed by its bounds. */
  readonly values: Record<string, number | [value: number, low: number, high: number | null]>;
  readonly notDue: Record<string, string>;
}

export function reportedBy(measure: (sink: MetricSink) => void): Reported {
  const reported: Reported = { samples: {}, values: {}, notDue: {} };
  const recordBetween: MetricSink['recordBetween'] = (metric, scopes, low, high, count = 1) => {
    const key = `${scopes.join()}/${metric}`;
    const samples = reported.samples[key] ?? [];
    for (let added = 0; added < count; added++) samples.push(low === high ? low : [low, high]);
    reported.samples[key] = samples;
  };
  measure({
    record: (metric, scopes, value) => recordBetween(metric, scopes, value, value),
    recordBetween,
    set(key, value, bounds) {
      reported.values[key] = bounds === undefined || bounds[0] === bounds[1] ? value : [value, bounds[0], bounds[1]];
    },
    notDue(key, reason) {
      reported.notDue[key] = reason;
    },
  });
  return reported;
}

/** Measures a history whose lines may be in any order. Those with the same time keep theirs. */
export function reportedFor(
  history: TestHistory,
  measure: (sink: MetricSink, context: CheckContext) => void,
  changes: Partial<PlanContext> = {},
): Reported {
  const context = { ...history.context(), ...changes };
  const timeOf = (line: object): number => ('time' in line ? Number(line.time) : 0);
  return reportedBy((sink) => {
    const facts = new Facts({ ...context, sink });
    for (const line of history.lines.toSorted((a, b) => timeOf(a) - timeOf(b))) facts.line(line);
    measure(sink, { ...context, facts, timeline: facts.timeline });
  });
}
