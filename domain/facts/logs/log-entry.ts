/** One message while it is being read, and what is stored of it. */

import { quoteOutput } from '../../../util/mask.ts';
import type { LogLevel, LogMessage } from '../../model/recorded/run-logs.ts';
import { codesIn, templateOf } from './templates.ts';

/** Wrapped errors end with their cause, so templates are long. */
const MAX_TEXT_LENGTH = 400;

export interface Entry {
  level: LogLevel;
  text: string;
  frame?: string | undefined;
  /** The innermost function of a Go stack that is certainly not the standard library's. */
  certainFrame?: string | undefined;
  readonly lines: string[];
  recovery?: number | undefined;
  /** The lines that it may still get. */
  awaits?:
    | 'goroutine'
    | 'other goroutines'
    | 'frames'
    | 'exception'
    | 'message'
    | 'backtrace'
    | 'report'
    | 'access'
    | 'other access'
    | 'indented text'
    | 'elixir frames'
    | undefined;
}

export function messageOf({ level, text, frame, recovery, lines }: Entry, member: string): Omit<LogMessage, 'quote'> {
  const codes = codesIn(quoteOutput(lines.join('\n')));
  return {
    level,
    template: templateOf(quoteOutput(text), MAX_TEXT_LENGTH),
    ...(frame && { frame: quoteOutput(frame, MAX_TEXT_LENGTH) }),
    count: 1,
    members: [member],
    ...(recovery !== undefined && { recoveries: [recovery] }),
    ...(codes.length > 0 && { codes }),
  };
}

export const quoteOf = ({ lines }: Entry): string[] =>
  lines.map((line) => quoteOutput(line, MAX_TEXT_LENGTH).replaceAll('\t', ' ').trim());
