/** Turns log lines into events, and tells those of a failure from those that a healthy run has too. */
import { stripVTControlCharacters } from 'node:util';
import { parseLine } from '../../domain/facts/logs/log-formats.ts';
import { templateOf } from '../../domain/facts/logs/templates.ts';
import type { TimedLine, TimedLog } from '../../domain/model/recorded/timed-logs.ts';
import { sanitize, shorten } from '../html.ts';
import type { RunEvent } from './event.ts';
import type { SuspectTime } from './suspect-time.ts';

const MAX_LINE_LENGTH = 1000;
/** Of all logs together, so much is read of the healthy part, and so much of the suspect one. */
const SAMPLE_BYTES = 4e6;

const textOf = ({ text }: TimedLine): string =>
  sanitize(
    shorten(stripVTControlCharacters(text.slice(0, 4 * MAX_LINE_LENGTH)), MAX_LINE_LENGTH).replace(/\t/g, '    '),
  );

/** Returns the lines of a range, or those at its two ends. */
function sample(log: TimedLog, from: number, until: number, bytes: number): TimedLine[] {
  if (until - from <= bytes) return log.lines(from, until);
  const half = Math.floor(bytes / 2);
  return [...log.lines(from, from + half), ...log.lines(until - half, until)];
}

export class LogEvents {
  readonly #logs: readonly TimedLog[];
  readonly #suspect: SuspectTime | undefined;
  readonly #healthy = new Set<string>();

  constructor(logs: readonly TimedLog[], suspect: SuspectTime | undefined) {
    this.#logs = logs;
    this.#suspect = suspect;
    if (suspect === undefined) return;
    for (const log of logs)
      for (const line of sample(log, 0, log.offsetAt(suspect.fromMs), SAMPLE_BYTES / logs.length))
        this.#healthy.add(templateOf(textOf(line)));
  }

  eventOf({ member }: TimedLog, line: TimedLine): RunEvent {
    const text = textOf(line);
    const { level } = parseLine(text);
    const tone = level === undefined || level === 'info' ? undefined : level === 'warning' ? level : 'error';
    const isNew = line.ms > (this.#suspect?.fromMs ?? Infinity) && text !== '' && !this.#healthy.has(templateOf(text));
    return { ms: line.ms, kind: 'log', member, text, tone, ...(isNew && { isNew }) };
  }

  /** Returns the first line of each kind that only the time before the violation has, and how many there are. */
  newKinds(): { readonly first: RunEvent; readonly count: number }[] {
    const suspect = this.#suspect;
    if (suspect === undefined) return [];
    const events = this.#logs.flatMap((log) =>
      sample(log, log.offsetAt(suspect.fromMs), log.offsetAt(suspect.untilMs), SAMPLE_BYTES / this.#logs.length).map(
        (line) => this.eventOf(log, line),
      ),
    );
    const kinds = new Map<string, { first: RunEvent; count: number }>();
    for (const first of events.filter(({ isNew }) => isNew).sort((a, b) => a.ms - b.ms)) {
      const template = templateOf(first.text);
      const kind = kinds.get(template) ?? { first, count: 0 };
      kind.count++;
      kinds.set(template, kind);
    }
    return [...kinds.values()];
  }
}
