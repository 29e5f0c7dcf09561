/** Turns the output of one member into messages. A panic or a stack trace is one message of many lines. */
import { stripVTControlCharacters } from 'node:util';
import type { LogKind, LogLevel } from '../../model/recorded/run-logs.ts';
import { quoteOutput } from '../../util/mask.ts';
import { parseLine } from './log-formats.ts';
import * as traces from './stack-traces.ts';
import { templateOf } from './templates.ts';

/** A longer line loses its middle, since its level and its cause may be at either end. */
const MAX_LINE_LENGTH = 8000;
/** Wrapped errors end with their cause, so templates are long. */
const MAX_TEXT_LENGTH = 400;
const MAX_QUOTED_LINES = 4;

export interface Entry {
  level: LogLevel;
  text: string;
  frame?: string | undefined;
  readonly lines: string[];
  /** The lines that it may still get. */
  awaits?: 'goroutine' | 'other goroutines' | 'frames' | 'exception' | 'message' | 'report' | undefined;
}

export const kindOf = ({ level, text, frame }: Omit<Entry, 'lines'>): LogKind => ({
  level,
  template: templateOf(quoteOutput(text), MAX_TEXT_LENGTH),
  ...(frame && { frame: quoteOutput(frame, MAX_TEXT_LENGTH) }),
});

export const quoteOf = ({ lines }: Entry): string[] =>
  lines.map((line) => quoteOutput(line, MAX_TEXT_LENGTH).replaceAll('\t', ' ').trim());

const withoutMiddle = (line: string): string =>
  line.length <= MAX_LINE_LENGTH
    ? line
    : `${line.slice(0, MAX_LINE_LENGTH / 2)} ${line.slice(1 - MAX_LINE_LENGTH / 2)}`;

const printable = (line: string): string =>
  /[^\t -~]/.test(line) ? stripVTControlCharacters(line).replace(/(?:(?!\t)[\p{C}\p{Zl}\p{Zp}\ufffd])+/gu, ' ') : line;

export class LogReader {
  lines = 0;
  /** The latest message. Only the next line shows whether it is complete. */
  #pending: Entry | undefined;
  readonly #onEntry: (entry: Entry) => void;
  #unfinished = '';
  #previous = '';

  constructor(onEntry: (entry: Entry) => void) {
    this.#onEntry = onEntry;
  }

  write(text: string): void {
    const lines = `${this.#unfinished}${text}`.split('\n').map(withoutMiddle);
    this.#unfinished = lines.pop() ?? '';
    for (const raw of lines) {
      const line = printable(raw.trimEnd());
      this.lines++;
      if (this.#pending === undefined || !continues(this.#pending, line)) this.#read(line);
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
      const level = report === 'CRASH' || report === 'SUPERVISOR' ? 'error' : parseLine(report).level;
      this.#begin(level === undefined || level === 'info' ? undefined : { level, text: '', lines, awaits: 'report' });
    } else if (line === traces.GO_RACE) this.#begin({ level: 'stack trace', text: line, lines });
    else if (rust !== null)
      this.#begin({ level: 'panic', text: rust[1] ?? '', lines, awaits: rust[1] ? undefined : 'message' });
    else if (traces.GO_PANIC.test(line)) this.#begin({ level: 'panic', text: line, lines, awaits: 'goroutine' });
    else if (traces.PYTHON_TRACE.test(line))
      this.#begin({ level: 'stack trace', text: line, lines, awaits: 'exception' });
    else if (traces.AT_FRAME.test(line)) continues(this.#beginTrace('frames'), line);
    else if (traces.GOROUTINE.test(line)) {
      if (!line.startsWith('goroutine')) this.#begin({ level: 'stack trace', text: parseLine(line).text, lines });
      this.#beginTrace('goroutine');
    } else if (line !== '' && !traces.MARGIN.test(line)) {
      const { level, text, isInferred } = parseLine(line);
      // Lists of causes, backtraces and the fields of an exception belong to the line above, whatever its level.
      if (isInferred && /^\s*\* |^\s+\D|^\s+\d+: |^stack backtrace:/i.test(line)) return;
      if (isInferred && traces.ERLANG_REPORT.test(this.#previous)) return;
      // The message of a Go panic may have several lines.
      if (isInferred && this.#pending?.awaits === 'goroutine' && this.#pending.lines.length < 3 && level === undefined)
        this.#pending.lines.push(line);
      else this.#begin(level === undefined || level === 'info' ? undefined : { level, text, lines });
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

/** Adds the line to the entry if it belongs there. */
function continues(entry: Entry, line: string): boolean {
  switch (entry.awaits) {
    case undefined:
      return false;
    case 'other goroutines':
      return traces.GO_STACK_LINE.test(line);
    case 'goroutine':
      if (!traces.GO_STACK_LINE.test(line)) return false;
      // A deferred function that panics again is on top of the stack. The original panic is the lowest one.
      if (line.startsWith('panic(')) entry.frame = undefined;
      else entry.frame ??= traces.goFunction(line);
      if (line === '' && entry.frame !== undefined) entry.awaits = 'other goroutines';
      break;
    case 'frames':
      if (!traces.AT_FRAME.test(line)) return false;
      entry.frame ??= traces.atFunction(line);
      break;
    case 'report':
      if (entry.text === '') entry.text = line;
      else if (!/^(?:\s|\*\* )/.test(line)) return false;
      else if (traces.ERLANG_REASON.test(line)) entry.text = `${entry.lines[1]} ${line.split(',', 1)[0]}`;
      else return true;
      break;
    case 'message':
      [entry.text, entry.awaits] = [line, undefined];
      break;
    case 'exception': {
      const text = line.replace(traces.MARGIN, '');
      // Python lists the innermost frame last.
      const frame = traces.pythonFunction(text);
      if (frame !== undefined) [entry.frame, entry.lines[1]] = [frame, line];
      if (text.startsWith(' ')) return true;
      // A kill or another thread may have cut the traceback short.
      if (!traces.PYTHON_EXCEPTION.test(text)) return false;
      [entry.text, entry.awaits] = [text, undefined];
    }
  }
  if (line !== '' && entry.lines.length < MAX_QUOTED_LINES) entry.lines.push(line);
  return true;
}
