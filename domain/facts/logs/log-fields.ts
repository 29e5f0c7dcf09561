/**
 * Reads the fields of a line, in JSON (`"msg":"text"`) or logfmt (`msg="text"`). They are matched and not parsed, so
 * that a line which was cut still counts.
 */
import type { LineLevel, LogLine } from './log-line.ts';

/** The closing quote may have been cut off. */
const QUOTED = String.raw`"((?:[^"\\]|\\.)*)"?`;

/** Matches a field with one of the names. The value is in group 1 if it is quoted, and otherwise in group 2. */
export function fieldPattern(names: string, flags = ''): RegExp {
  const [jsonKey, logfmtKey] = [`"@?(?:${names})": ?`, String.raw`(?:^|\s)(?:${names})=`];
  return new RegExp(String.raw`(?:${jsonKey}|${logfmtKey})(?:${QUOTED}|([^\s,{}]+))`, `i${flags}`);
}

const MESSAGE_FIELDS = fieldPattern('msg|message|event', 'g');
const CAUSE_FIELD = fieldPattern('err|error|cause');
const NO_CAUSE = /^(?:<?nil>?|null|)$/;
const STACK_FIELD = fieldPattern('stack|stack_?trace|exc_info|exception');
/** Rarer names for a stack. Its exception is not added to the text. */
const OTHER_STACK_FIELD = fieldPattern(String.raw`x|exc|traceback|(?:error|exception)\.stack(?:_?trace)?`);
/** The name of an exception at the start of a line, in a stack whose line breaks are escaped. */
const EXCEPTION_IN_STACK = /(?:^|\\n)(?:Caused by: )?([\w.$]{1,200}(?:Error|Exception))(?=:|\\|$)/g;
/** A logfmt field, or the JSON object that zap appends after a tab. */
const TRAILING_FIELD = new RegExp(String.raw`\s[\w.-]{1,50}=(?:${QUOTED}|\S*)|\t\{".*`, 'g');
/** Rust's tracing puts the fields of each span in braces. */
const SPAN_FIELDS = /\{[\w.]{1,50}=[^{}]*\}(?=:)/g;

const AS_ONE_LINE: Readonly<Record<string, string>> = { n: ' ', r: ' ', t: ' ' };
const AS_LINES: Readonly<Record<string, string>> = { n: '\n', r: '', t: '\t' };

const withoutEscapes = (text: string, escapes: Readonly<Record<string, string>>): string =>
  text.replace(/\\(.)/g, (_, character: string) => escapes[character] ?? character);

/** Returns the value of a matched field as one line, or '' without a match. */
export const fieldValue = (field: RegExpMatchArray | null): string =>
  withoutEscapes(field?.[1] ?? field?.[2] ?? '', AS_ONE_LINE);

export const withoutFields = (text: string): string => text.replace(SPAN_FIELDS, '').replace(TRAILING_FIELD, '');

/** Appends the error that a field of the line names, so that one message with two causes is two kinds of line. */
export function withCause(message: string, line: string): string {
  const cause = fieldValue(CAUSE_FIELD.exec(line));
  return NO_CAUSE.test(cause) ? message : `${message.trimEnd().replace(/:$/, '')}: ${cause}`;
}

/** A catch-all handler logs every exception with the same message, so only the stack tells them apart. */
function withException(message: string, stack: string): string {
  const rootCause = [...stack.matchAll(EXCEPTION_IN_STACK)].at(-1)?.[1];
  return rootCause === undefined || message === '' ? message : `${rootCause}: ${message}`;
}

/** Reads a line whose level is in a field. */
export function structuredLine(level: LineLevel, line: string, messageFields = MESSAGE_FIELDS): LogLine {
  if (level === 'info') return { level, text: line };
  const messages = new Set([...line.matchAll(messageFields)].map(fieldValue));
  const stack = STACK_FIELD.exec(line)?.[1] ?? '';
  const text = withException(withCause([...messages].join(': '), line), stack);
  return {
    level,
    text: text || line.replaceAll('"', ' '),
    stack: withoutEscapes(stack || (OTHER_STACK_FIELD.exec(line)?.[1] ?? ''), AS_LINES),
  };
}
