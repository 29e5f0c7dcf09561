/**
 * What a differential search compares between two runs: declared metrics, and counts from the history and the logs.
 * Traffic and logs are counted until the heal, because a run's length after it depends on the build.
 */

import type { MemberLogs } from '../../../domain/facts/logs/member-logs.ts';
import { AMOUNT_SPECS } from '../../../domain/facts/metrics/declarations/amounts.ts';
import { type HistoryLine, MEMBER_DOWN, type MemberLine, type ObserveLine } from '../../../domain/model/history.ts';
import type { RunLogs } from '../../../domain/model/recorded/run-logs.ts';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { excusedViolations } from '../../../domain/model/results/verdict-display.ts';
import { MARGINS, type Margin, SINGLE_RUN_METRICS } from '../../../domain/slo/margins.ts';
import { sumOf } from '../../../util/statistics.ts';
import type { TrialResult } from '../trial.ts';
import type { Measure, RunOutcome } from './pair.ts';

type Scale = Omit<Measure, 'value'>;

interface Send {
  readonly topic: string;
  readonly member: string;
  readonly time: number;
  arrivedAt?: number;
}

export class RunMeasures {
  readonly #logs: MemberLogs;
  readonly #sums = new Map<string, { readonly scale: Scale; sum: number; samples: number }>();
  readonly #endedAt = new Map<number, number>();
  /** When each member last started, and when it was told to leave or stop since, ns. */
  readonly #startedAt = new Map<string, number>();
  readonly #endingAt = new Map<string, number>();
  readonly #calls = new Map<number, { readonly action: string; readonly time: number }>();
  /** By topic and payload. */
  readonly #sends = new Map<string, Send>();
  #errorsBeforeFaults: number | undefined;
  #logsAtHeal: RunLogs | undefined;

  constructor(logs: MemberLogs) {
    this.#logs = logs;
  }

  line(line: HistoryLine): void {
    if (line.type === 'observe') this.#observed(line);
    else if (line.type === 'member') this.#memberEvent(line);
    else if (line.type === 'fault') this.#errorsBeforeFaults ??= errorsIn(this.#logs.snapshot());
    else if (line.type === 'phase' && line.phase === 'heal') this.#logsAtHeal = this.#logs.snapshot();
    else if ((line.type === 'fail' || line.type === 'info') && line.error !== MEMBER_DOWN)
      this.#add(`failed ${line.f} operations`, { ...MARGINS.failures, error: line.error }, 1);
    else if (line.type === 'traffic' && this.#logsAtHeal === undefined) {
      for (const [kind, [messages, bytes]] of Object.entries(line.sent)) {
        this.#add('bytes sent', MARGINS.bytes, bytes);
        this.#add('messages sent', MARGINS.messages, messages);
        this.#add(`bytes of ${kind}`, MARGINS.bytesOfKind, bytes);
        this.#add(`messages of ${kind}`, MARGINS.messages, messages);
      }
    }
  }

  get calls(): RunOutcome['calls'] {
    return [...this.#calls].map(([id, { action, time }]) => {
      return { action, fromMs: time / 1e6, untilMs: (this.#endedAt.get(id) ?? Infinity) / 1e6 };
    });
  }

  end(result: TrialResult): Map<string, Measure> {
    for (const { name, title, ...margin } of SINGLE_RUN_METRICS) {
      // An event that never completed counts with the time for which it was watched.
      const reading = readMetric(result, name);
      if (reading !== undefined) this.#add(title, { ...margin, type: 'sample' }, reading.value);
    }
    for (const [key, { title }] of AMOUNT_SPECS) {
      const reading = readMetric(result, key);
      if (reading !== undefined) this.#add(title, MARGINS.failures, reading.value);
    }
    for (const { topic, time, arrivedAt } of new Set(this.#sends.values())) {
      if (arrivedAt === undefined) this.#add(`sends of ${topic} that reached nobody`, MARGINS.failures, 1);
      else this.#addTime(`first arrival of ${topic}`, MARGINS.callTime, time, arrivedAt);
    }
    for (const property of result.properties) {
      const excused = excusedViolations([property]);
      if (excused > 0) this.#add(`excused violations of ${property.name}`, MARGINS.failures, excused);
    }
    const logs = this.#logsAtHeal ?? this.#logs.snapshot();
    this.#add('log lines', MARGINS.logLines, logs.lines);
    this.#add('errors logged before any fault', MARGINS.events, this.#errorsBeforeFaults ?? errorsIn(logs));
    // A panic is a failure of its own.
    for (const { level, template, count } of logs.messages)
      if (level !== 'panic') this.#add(`${level}s like '${template}'`, { ...MARGINS.events, type: 'log' }, count);
    return new Map(
      [...this.#sums].map(([title, { scale, sum, samples }]) => [
        title,
        { ...scale, value: scale.type === 'sample' ? sum / samples : sum },
      ]),
    );
  }

  #memberEvent({ member, event, time }: MemberLine): void {
    if (event === 'up') {
      this.#startedAt.set(member, time);
      this.#endingAt.delete(member);
    } else if (event === 'ready') this.#addTime('time until ready', MARGINS.time, this.#startedAt.get(member), time);
    else if (event === 'leave' || event === 'terminate') this.#endingAt.set(member, time);
    else if (event === 'stop' || event === 'crash')
      this.#addTime('shutdown', MARGINS.time, this.#endingAt.get(member), time);
  }

  #observed(line: ObserveLine): void {
    if (line.kind === 'status' && (line.status === 'left' || line.status === 'dead'))
      this.#addTime('leave propagation', MARGINS.time, this.#endingAt.get(line.subject), line.time);
    else if (line.kind === 'call') this.#calls.set(line.call, line);
    else if (line.kind === 'send') {
      const send = { topic: line.topic, member: line.member, time: line.time };
      for (const payload of line.payloads) this.#sends.set(`${line.topic} ${payload}`, send);
    } else if (line.kind === 'receive') {
      const send = this.#sends.get(`${line.topic} ${line.payload}`);
      if (send !== undefined && send.member !== line.member) send.arrivedAt ??= line.time;
    } else if (line.kind === 'return') {
      const { action, time } = this.#calls.get(line.call) ?? {};
      this.#endedAt.set(line.call, line.time);
      if (line.outcome === 'ok') this.#addTime(`duration of ${action}`, MARGINS.callTime, time, line.time);
      else this.#add(`failed or rejected calls of ${action}`, { ...MARGINS.failures, error: line.error }, 1);
    }
  }

  #addTime(title: string, margin: Margin, from: number | undefined, until: number): void {
    if (from !== undefined) this.#add(title, { ...margin, type: 'sample' }, (until - from) / 1e6);
  }

  #add(title: string, given: Margin & Partial<Scale>, value: number): void {
    const entry = this.#sums.getOrInsertComputed(title, () => ({
      scale: { type: 'count' as const, ...given },
      sum: 0,
      samples: 0,
    }));
    entry.sum += value;
    entry.samples++;
  }
}

function errorsIn({ messages }: RunLogs): number {
  return sumOf(messages.map(({ level, count }) => (level === 'error' ? count : 0)));
}
