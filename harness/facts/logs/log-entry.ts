/** One message while it is being read, and what is stored of it. */
import { kindKey, type LogKind, type LogLevel, type LogMessage } from '../../model/recorded/run-logs.ts';
import { quoteOutput } from '../../util/mask.ts';
import { codesIn, templateOf } from './templates.ts';

/** Wrapped errors end with their cause, so templates are long. */
const MAX_TEXT_LENGTH = 400;

interface Content {
  level: LogLevel;
  text: string;
  frame?: string | undefined;
}

export interface Entry extends Content {
  readonly lines: string[];
  /** Overrides the content. It is kept apart because version 1 of the stored logs lacks it. */
  refined?: Partial<Content> | undefined;
  /** Version 1 could not read it. */
  readonly isNewFormat?: boolean | undefined;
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

export function refine(entry: Entry, content: Partial<Content>): void {
  entry.refined = { ...entry.refined, ...content };
}

const kindOf = ({ level, text, frame }: Content): LogKind => ({
  level,
  template: templateOf(quoteOutput(text), MAX_TEXT_LENGTH),
  ...(frame && { frame: quoteOutput(frame, MAX_TEXT_LENGTH) }),
});

export function messageOf(entry: Entry, member: string): Omit<LogMessage, 'quote'> {
  const { refined, isNewFormat, recovery, lines } = entry;
  const formerKind = kindOf(entry);
  const kind = refined === undefined ? formerKind : kindOf({ ...entry, ...refined });
  const codes = codesIn(quoteOutput(lines.join('\n')));
  return {
    ...kind,
    count: 1,
    members: [member],
    ...(recovery !== undefined && { recoveries: [recovery] }),
    ...(codes.length > 0 && { codes }),
    ...(isNewFormat ? { formerKind: null } : refined && kindKey(kind) !== kindKey(formerKind) && { formerKind }),
  };
}

export const quoteOf = ({ lines }: Entry): string[] =>
  lines.map((line) => quoteOutput(line, MAX_TEXT_LENGTH).replaceAll('\t', ' ').trim());
