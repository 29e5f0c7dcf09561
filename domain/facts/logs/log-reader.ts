/** Turns the output of one member into messages. A panic or a stack trace is one message of many lines. */
import { stripVTControlCharacters } from 'node:util';
import { continues } from './continuation-lines.ts';
import type { Entry } from './log-entry.ts';
import { isHeaderOnly, parseLine } from './log-formats.ts';
import type { LogLine } from './log-line.ts';
import * as traces from './stack-traces.ts';

/** A longer line loses its middle, since its level and its cause may be at either end. */
const MAX_LINE_LENGTH = 8000;

const withoutMiddle = (line: string): string =>
  line.length <= MAX_LINE_LENGTH
    ? line
    : `${line.slice(0, MAX_LINE_LENGTH / 2)} ${line.slice(1 - MAX_LINE_LENGTH / 2)}`;

const printable = (line: string): string =>
  /[^\t -~]/.test(line) ? stripVTControlCharacters(line).replace(/(?:(?!\t)[\p{C}\p{Zl}\p{Zp}\ufffd])+/gu, ' ') : line;

export class LogReader {
  lines = 0;
  hasLevels = false;
  /** The latest message. Only the next line shows whether it is complete. */
  #pending: Entry | undefined;
  readonly #onEntry: (entry: Entry) => void;
  #unfinished = '';
  #previous = '';

  constructor(onEntry: (entry: Entry) => void) {
    this.#onEntry = onEntry;
  }

  write(text: string, recovery?: number): void {
    const lines = `${this.#unfinished}${text}`.split('\n').map(withoutMiddle);
    this.#unfinished = lines.pop() ?? '';
    for (const raw of lines) {
      const line = printable(raw.trimEnd());
      this.lines++;
      const earlier = this.#pending;
      if (earlier === undefined || !continues(earlier, line)) this.#read(line);
      if (this.#pending !== undefined && this.#pending !== earlier) this.#pending.recovery = recovery;
      if (line !== '') this.#previous = line;
    }
  }

  /** Call when the member's process has ended. */
  end(): void {
    if (this.#unfinished !== '') this.write('\n');
    this.#begin(undefined);
  }

  #begin(entry: Entry | undefined): void {
    if (this.#pending !== undefined) this.#onEntry(this.#pending);
    this.#pending = entry;
  }

  #read(line: string): void {
    const lines = [line];
    const rust = traces.RUST_PANIC.exec(line);
    const report = traces.ERLANG_REPORT.exec(line)?.[1];
    if (report !== undefined) {
      this.hasLevels = true;
      const level = report === 'CRASH' || report === 'SUPERVISOR' ? 'error' : parseLine(report).level;
      this.#begin(level === undefined || level === 'info' ? undefined : { level, text: '', lines, awaits: 'report' });
    } else if (line === traces.GO_RACE) this.#begin({ level: 'stack trace', text: line, lines, awaits: 'access' });
    else if (traces.SANITIZER.test(line)) {
      const entry = entryFor(parseLine(line), line);
      this.#begin(
        entry && { ...entry, level: 'stack trace', text: line.slice(line.indexOf(': ') + 2), awaits: 'access' },
      );
    } else if (rust !== null) {
      const [text = '', frame] = [rust[1], traces.rustFile(line)];
      this.#begin({ level: 'panic', text, lines, frame, awaits: text ? 'backtrace' : 'message' });
    } else if (traces.GO_PANIC.test(line)) this.#begin({ level: 'panic', text: line, lines, awaits: 'goroutine' });
    else if (traces.PYTHON_TRACE.test(line))
      this.#begin({ level: 'stack trace', text: line, lines, awaits: 'exception' });
    else if (traces.AT_FRAME.test(line)) continues(this.#beginTrace('frames'), line);
    else if (traces.GOROUTINE.test(line)) {
      if (!line.startsWith('goroutine')) this.#begin({ level: 'stack trace', text: parseLine(line).text, lines });
      this.#beginTrace('goroutine');
    } else if (line !== '' && !traces.MARGIN.test(line)) {
      const parsed = parseLine(line);
      const { level, isInferred } = parsed;
      this.hasLevels ||= !isInferred;
      // Lists of causes, backtraces and the fields of an exception belong to the line above, whatever its level.
      if (isInferred && /^\s*\* |^\s+\D|^\s+\d+: |^stack backtrace:/i.test(line)) return;
      if (isInferred && traces.ERLANG_REPORT.test(this.#previous)) return;
      // The message of a Go panic may have several lines.
      if (isInferred && this.#pending?.awaits === 'goroutine' && this.#pending.lines.length < 3 && level === undefined)
        this.#pending.lines.push(line);
      else this.#begin(entryFor(parsed, line));
    }
  }

  /** The line before a stack says what happened. */
  #beginTrace(awaits: Entry['awaits']): Entry {
    this.#pending ??= { level: 'stack trace', text: parseLine(this.#previous).text, lines: [this.#previous] };
    if (this.#pending.level !== 'panic') this.#pending.level = 'stack trace';
    this.#pending.awaits = awaits;
    return this.#pending;
  }
}

function entryFor({ level, text, stack = '' }: LogLine, line: string): Entry | undefined {
  if (level === undefined || level === 'info') return undefined;
  const entry: Entry = { level, text, lines: [line] };
  if (isHeaderOnly(line)) entry.awaits = 'indented text';
  const exception = stack === '' ? undefined : lastEntryIn(stack);
  if (exception !== undefined) {
    const cause = exception.text.replace(/^(?:Caused by: )?([\w.$]+): /, (all, type) =>
      text.includes(type) ? '' : all,
    );
    if (!text.includes(cause)) entry.text = `${text}: ${cause}`;
    const isGo = exception.awaits === 'goroutine' || exception.awaits === 'other goroutines';
    entry.frame = isGo ? exception.certainFrame : exception.frame;
  }
  return entry;
}

function lastEntryIn(text: string): Entry | undefined {
  const entries: Entry[] = [];
  const reader = new LogReader((entry) => entries.push(entry));
  reader.write(text);
  reader.end();
  return entries.at(-1);
}
