/** Finds the level and the text of one line, in the formats that logging libraries write. */
import type { LogLevel } from '../../model/recorded/run-logs.ts';

export interface LogLine {
  /** Undefined if the line neither states a level nor reads like an error. */
  readonly level: LogLevel | 'info' | undefined;
  /** The message and its cause, without the header and other fields. That of an `info` line may be left whole. */
  readonly text: string;
  /** The level was inferred from the words. */
  readonly isInferred?: boolean;
  /** The stack trace in a field of the line. */
  readonly stack?: string;
  /** Version 1 of the stored logs did not know this way to state a level. */
  readonly isNewFormat?: boolean;
}

const NAMES = {
  panic: 'panic pani pnc dpanic fatal fata ftl crit critical emerg emergency alert f',
  error: 'error err erro eror severe e',
  warning: 'warning warn wrn w',
  info: 'info inf information notice note log debug dbg debu trace trac trc verbose fine i d',
} as const;
const LEVELS = new Map(
  Object.entries(NAMES).flatMap(([level, names]) =>
    names.split(' ').map((name) => [name, level as keyof typeof NAMES] as const),
  ),
);
/** The numbers of pino and bunyan. */
for (const [index, level] of (['info', 'info', 'info', 'warning', 'error', 'panic'] as const).entries())
  LEVELS.set(`${index + 1}0`, level);

const LOWER = [...LEVELS.keys()].filter((name) => name.length > 2).join('|');
const HEADER_LENGTH = 200;
/** In capitals, a level stands anywhere. Otherwise it needs brackets, tabs, or no word before it. */
const PLAIN_LEVELS = [
  new RegExp(String.raw`(?<![\w=./"'-])(${LOWER.toUpperCase()})(?![\w=./])|(?<= )([FEWID])>`),
  // In lower case, `[log]` is the name of a component.
  new RegExp(String.raw`[[<|\t] ?(?!log)(${LOWER}) {0,8}[\]>|\t]|\[([fewid])\] `, 'i'),
  /^(?:[^a-z]|\dT|\dZ)*(fatal|error|warn|warning|info|debug|(?:emergency|critical|notice)(?=:))(?=[: ])/i,
];
const GLOG = /^([IWEF])\d{4,8} [\d:.]+ +\S+ \S+\] /;
const TORNADO = /^\[([DIWE]) \d{6} [\d:]+ \S+\] /;
const PYTHON = /^(CRITICAL|ERROR|WARNING):[\w.-]+:(?! )/;
/** The console logger of .NET writes a category and an event ID. The text follows, usually on the next line. */
const DOTNET = /^(?:[^a-z]{0,40} )?(trce|dbug|info|warn|fail|crit): ([\w.+`-]+)\[\d+\](.*)/;
const DOTNET_LEVELS: Readonly<Record<string, LogLevel>> = { warn: 'warning', fail: 'error', crit: 'panic' };
const REDIS = /^\d+:[A-Z] (?:\d+ \w+ \d+ )?[\d:.T+-]+ ([.*#-]) /;
const REDIS_CRASH = /^(?:=== ASSERTION FAILED|==> .* is not true|Guru Meditation|\w+ \S+ crashed by signal)/;
/** A membership service also says "n2 failed" and "failure detector" when all is well. */
const ERROR_WORDS =
  /\b(?:failed|unable) to\b|\bfailed:|(?:error|exception|\bpanic)(?: \[\w+\])?: (?!<?nil|null|none|0\b|false)|\b(?:uncaught|unhandled) |(?:^[^a-z]*|[:\]] )(?:error|cannot|can't|could not|couldn't) /i;
const ERROR_PHRASES =
  /^[\w.$]*[A-Z]\w*(?:Error|Exception)(?::|$)|\b(?:Exception (?:in|while)|Failed \w+ing|I\/O error)\b|\bAssertion .{1,200} failed|^== CRITICAL/;
const WARNING_WORDS = /^warning\b|warning: /i;

const QUOTED = String.raw`"((?:[^"\\]|\\.)*)"?`;
/** Fields are matched and not parsed, so that a line which was cut still counts. */
const field = (names: string, flags = ''): RegExp =>
  new RegExp(String.raw`(?:"@?(?:${names})": ?|(?:^|\s)(?:${names})=)(?:${QUOTED}|([^\s,{}]+))`, `i${flags}`);
const LEVEL_FIELD = field(String.raw`level|lvl|severity|levelname|log\.level`);
/** MongoDB, Serilog, .NET, Monolog, OpenTelemetry, and zap's development preset. */
const OTHER_LEVEL_FIELD = /"@?(?:s|l|sev|log_?level|level_name|severity_?text)": ?"([a-z]+)"/i;
const OTHER_TEXT_FIELDS = field('msg|message|mt?|body', 'g');
const TEXT_FIELDS = field('msg|message|event', 'g');
const CAUSE_FIELD = field('err|error|cause');
const STACK_FIELD = field('stack|stack_?trace|exc_info|exception');
const OTHER_STACK_FIELD = field(String.raw`x|exc|traceback|(?:error|exception)\.stack(?:_?trace)?`);
const EXCEPTION_IN_FIELD = /(?:^|\\n)(?:Caused by: )?([\w.$]{1,200}(?:Error|Exception))(?=:|\\|$)/g;
const ANY_FIELD = new RegExp(String.raw`\s[\w.-]{1,50}=(?:${QUOTED}|\S*)|\t\{".*`, 'g');
/** Rust's tracing puts the fields of each span in braces. */
const SPAN_FIELDS = /\{[\w.]{1,50}=[^{}]*\}(?=:)/g;
/** What follows the level: its bracket, a thread, a time, a source location, and the logger of logback or Python. */
const REST_OF_HEADER =
  /^(?:[\s\]>|:-]|\[[^\]]{0,80}\]|\([^)]{0,80}\)|(?=[^\s\d]{0,80}\d)[^\s{]{1,100}\s|[\w.$]{1,100} +[-:] |[\w-]{1,40} ThreadId\(\d+\))*/;

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '', t: '\t' };

const textOf = (match: RegExpMatchArray | null): string =>
  (match?.[1] ?? match?.[2] ?? '').replace(/\\(.)/g, (_, escaped) => ('nrt'.includes(escaped) ? ' ' : escaped));

function withCause(text: string, line: string): string {
  const cause = textOf(CAUSE_FIELD.exec(line));
  return /^(?:<?nil>?|null|)$/.test(cause) ? text : `${text.trimEnd().replace(/:$/, '')}: ${cause}`;
}

function plain(level: LogLine['level'], rest: string): LogLine {
  if (level === 'info' || level === undefined) return { level, text: rest };
  const text = withCause(rest.replace(SPAN_FIELDS, '').replace(ANY_FIELD, '').replace(REST_OF_HEADER, ''), rest);
  return { level, text: text || rest };
}

function structured(level: LogLine['level'], line: string, texts = TEXT_FIELDS): LogLine {
  if (level === 'info') return { level, text: line };
  const text = withCause([...new Set([...line.matchAll(texts)].map(textOf))].join(': '), line);
  const stack = STACK_FIELD.exec(line)?.[1] ?? '';
  return {
    level,
    text: withException(text, stack) || line.replaceAll('"', ' '),
    stack: (stack || (OTHER_STACK_FIELD.exec(line)?.[1] ?? '')).replace(/\\(.)/g, (_, each) => ESCAPES[each] ?? each),
  };
}

/** A catch-all handler logs every exception with the same message, so only the stack's field tells them apart. */
function withException(text: string, stack: string): string {
  const exception = [...stack.matchAll(EXCEPTION_IN_FIELD)].at(-1)?.[1];
  return exception === undefined || text === '' ? text : `${exception}: ${text}`;
}

const inferLevel = (text: string): LogLine['level'] =>
  WARNING_WORDS.test(text) ? 'warning' : ERROR_WORDS.test(text) || ERROR_PHRASES.test(text) ? 'error' : undefined;

/** Redis marks warnings, errors and crashes alike. */
const redisLevel = (text: string): LogLine['level'] =>
  REDIS_CRASH.test(text) ? 'panic' : (inferLevel(text) ?? 'warning');

/** Go's slog writes a custom level as `ERROR+4`. */
const levelIn = (match: RegExpExecArray | null) =>
  LEVELS.get((match?.[1] ?? match?.[2] ?? '').toLowerCase().replace(/[+-]\d+$/, ''));

export function parseLine(line: string): LogLine {
  const after = ({ index, 0: { length } }: RegExpExecArray): string => line.slice(index + length);
  const redis = REDIS.exec(line);
  if (redis !== null) return plain(redis[1] === '#' ? redisLevel(after(redis)) : 'info', after(redis));
  const [, name, category, rest] = DOTNET.exec(line) ?? [];
  if (name !== undefined)
    return { level: DOTNET_LEVELS[name] ?? 'info', text: `${category}:${rest}`, isNewFormat: true };
  const [header, stated] = [line.slice(0, HEADER_LENGTH), LEVEL_FIELD.exec(line)];
  if (levelIn(stated) !== undefined && /^(?:\{|[\w@.]+=)/.test(header)) return structured(levelIn(stated), line);
  const other = header.startsWith('{') ? levelIn(OTHER_LEVEL_FIELD.exec(line)) : undefined;
  if (other !== undefined) return { ...structured(other, line, OTHER_TEXT_FIELDS), isNewFormat: true };
  // The first level counts, because a message may mention another.
  let first = levelIn(stated) === undefined ? null : stated;
  for (const pattern of [GLOG, TORNADO, PYTHON, ...PLAIN_LEVELS]) {
    const match = pattern.exec(header);
    if (match !== null && (first === null || match.index < first.index)) first = match;
  }
  if (first === null) return { ...plain(inferLevel(line), line), isInferred: true };
  if (first === stated) return structured(levelIn(first), line);
  // Words before the level are a header only if the message follows it.
  return plain(levelIn(first), /\p{L}/u.test(after(first)) ? after(first) : line);
}

export const isHeaderOnly = (line: string): boolean => DOTNET.exec(line)?.[3] === '';

/** A field, Python's default format, a Rust module, and a class of the JVM. */
const LOGGERS = [
  field('logger|logger_name'),
  /^[A-Z]+:([\w.-]+):(?! )/,
  /\s([a-z]\w*(?:::[a-z]\w*)+)[:\]] /,
  /\s(?:[a-z]\w*\.)+([A-Z][\w$]*) +[-:] /,
];

/** Returns the name of the logger that wrote a line, if its format gives one. */
export const loggerOf = (line: string): string | undefined =>
  LOGGERS.map((pattern) => textOf(pattern.exec(line))).find((name) => name !== '');
