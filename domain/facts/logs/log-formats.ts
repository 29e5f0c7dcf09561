/** Finds the level and the text of one line. Each format below returns undefined for a line that is not in it. */
import { fieldPattern, fieldValue, structuredLine, withCause, withoutFields } from './log-fields.ts';
import { inferLevel, LEVEL_WORDS, levelNamed } from './log-levels.ts';
import type { LineLevel, LogLine } from './log-line.ts';

export function parseLine(line: string): LogLine {
  const stated = redisLine(line) ?? dotnetLine(line) ?? fieldsLine(line) ?? rareJsonLine(line) ?? headerLine(line);
  return stated ?? { ...textLine(inferLevel(line), line), isInferred: true };
}

/** `1:M 02 Jan 2027 10:00:00.000 # text`. The sign before the text is the level. */
const REDIS = /^\d+:[A-Z] (?:\d+ \w+ \d+ )?[\d:.T+-]+ ([.*#-]) /;
const REDIS_CRASH = /^(?:=== ASSERTION FAILED|==> .* is not true|Guru Meditation|\w+ \S+ crashed by signal)/;

function redisLine(line: string): LogLine | undefined {
  const [header, sign] = REDIS.exec(line) ?? [];
  if (header === undefined) return undefined;
  const text = line.slice(header.length);
  if (sign !== '#') return textLine('info', text);
  // Redis marks warnings, errors and crashes alike.
  return textLine(REDIS_CRASH.test(text) ? 'panic' : (inferLevel(text) ?? 'warning'), text);
}

/** `warn: Shop.Gossip[12]`: a category and an event ID. The text follows, usually on the next line. */
const DOTNET = /^(?:[^a-z]{0,40} )?(trce|dbug|info|warn|fail|crit): ([\w.+`-]+)\[\d+\](.*)/;
const DOTNET_LEVELS: Readonly<Record<string, LineLevel>> = { warn: 'warning', fail: 'error', crit: 'panic' };

function dotnetLine(line: string): LogLine | undefined {
  const [, name, category, text] = DOTNET.exec(line) ?? [];
  if (name === undefined) return undefined;
  return { level: DOTNET_LEVELS[name] ?? 'info', text: `${category}:${text}` };
}

export const isHeaderOnly = (line: string): boolean => DOTNET.exec(line)?.[3] === '';

/** A level beyond this many characters is part of the message. */
const HEADER_LENGTH = 200;
const LEVEL_FIELD = fieldPattern(String.raw`level|lvl|severity|levelname|log\.level`);

/** The patterns of levels have the name in their first or second group. */
const levelIn = (match: RegExpExecArray | null): LineLevel | undefined => levelNamed(match?.[1] ?? match?.[2]);

/** `{"level":"warn","msg":"text"}` and `time=10:00 level=warn msg=text`. */
function fieldsLine(line: string): LogLine | undefined {
  const beginsWithField = /^(?:\{|[\w@.]+=)/.test(line.slice(0, HEADER_LENGTH));
  const level = beginsWithField ? levelIn(LEVEL_FIELD.exec(line)) : undefined;
  return level && structuredLine(level, line);
}

const RARE_LEVEL_FIELD = /"@?(?:s|l|sev|log_?level|level_name|severity_?text)": ?"([a-z]+)"/i;
const RARE_MESSAGE_FIELDS = fieldPattern('msg|message|mt?|body', 'g');

/** JSON with the field names of MongoDB, Serilog, .NET, Monolog, OpenTelemetry, or zap's development preset. */
function rareJsonLine(line: string): LogLine | undefined {
  const level = line.startsWith('{') ? levelIn(RARE_LEVEL_FIELD.exec(line)) : undefined;
  return level && structuredLine(level, line, RARE_MESSAGE_FIELDS);
}

const WORDS = LEVEL_WORDS.join('|');
const HEADER_LEVELS = [
  // glog: `W0102 10:00:00.000000 7 peer.go:12] text`
  /^([IWEF])\d{4,8} [\d:.]+ +\S+ \S+\] /,
  // Tornado: `[W 270102 10:00:00 web:12] text`
  /^\[([DIWE]) \d{6} [\d:]+ \S+\] /,
  // Python's default: `WARNING:root:text`
  /^(CRITICAL|ERROR|WARNING):[\w.-]+:(?! )/,
  // In capitals, anywhere but in a name, a path or a quotation: `10:00 main WARN text`. Tarantool: `main W> text`
  new RegExp(String.raw`(?<![\w=./"'-])(${WORDS.toUpperCase()})(?![\w=./])|(?<= )([FEWID])>`),
  // In any case, between brackets, bars or tabs: `[warn] text`, `[w] text`. But `[log]` is the name of a component.
  new RegExp(String.raw`[[<|\t] ?(?!log)(${WORDS}) {0,8}[\]>|\t]|\[([fewid])\] `, 'i'),
  // In any case, as the first word after a time: `2027-01-02T10:00:00Z warning: text`
  /^(?:[^a-z]|\dT|\dZ)*(fatal|error|warn|warning|info|debug|(?:emergency|critical|notice)(?=:))(?=[: ])/i,
];

/** Text with a level in its header, or with a level field after it. The first counts: a message may mention another. */
function headerLine(line: string): LogLine | undefined {
  const [header, field] = [line.slice(0, HEADER_LENGTH), LEVEL_FIELD.exec(line)];
  const [first] = HEADER_LEVELS.map((pattern) => pattern.exec(header))
    .filter((match) => match !== null)
    .sort((a, b) => a.index - b.index);
  const levelOfField = levelIn(field);
  if (field && levelOfField && field.index <= (first?.index ?? Infinity)) return structuredLine(levelOfField, line);
  if (first === undefined) return undefined;
  const afterLevel = line.slice(first.index + first[0].length);
  // If no word follows the level, the message came before it.
  return textLine(levelIn(first), /\p{L}/u.test(afterLevel) ? afterLevel : line);
}

/** What may stand between the level and the message. */
const HEADER_PARTS = [
  /[\s\]>|:-]/, // punctuation, such as the level's bracket
  /\[[^\]]{0,80}\]|\([^)]{0,80}\)/, // `[main]`, `(worker)`
  /(?=[^\s\d]{0,80}\d)[^\s{]{1,100}\s/, // a word with a digit, such as a time or `peer.go:12`
  /[\w.$]{1,100} +[-:] /, // the logger of logback or Python: `shop.Gossip - `
  /[\w-]{1,40} ThreadId\(\d+\)/, // a thread of Rust
];
const REST_OF_HEADER = new RegExp(`^(?:${HEADER_PARTS.map(({ source }) => source).join('|')})*`);

/** Reduces the text of a warning or an error to its message and cause. */
function textLine(level: LineLevel | undefined, text: string): LogLine {
  if (level === 'info' || level === undefined) return { level, text };
  const message = withoutFields(text).replace(REST_OF_HEADER, '');
  return { level, text: withCause(message, text) || text };
}

const LOGGERS = [
  fieldPattern('logger|logger_name'),
  /^[A-Z]+:([\w.-]+):(?! )/, // Python's default: `WARNING:shop.gossip:text`
  /\s([a-z]\w*(?:::[a-z]\w*)+)[:\]] /, // a Rust module: `shop::gossip: text`
  /\s(?:[a-z]\w*\.)+([A-Z][\w$]*) +[-:] /, // a class of the JVM: `com.shop.Gossip - text`
];

/** Returns the name of the logger that wrote a line, if its format gives one. */
export const loggerOf = (line: string): string | undefined =>
  LOGGERS.map((pattern) => fieldValue(pattern.exec(line))).find((name) => name !== '');
