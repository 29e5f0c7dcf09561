/** What a summary keeps of the members' logs, so that runs can be compared without them. */

/** Raise it when a line gets another level or template, because old messages would then look new. */
export const LOGS_VERSION = 2;

/** The most severe comes first. */
export const LOG_LEVELS = ['panic', 'stack trace', 'error', 'warning'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

export interface LogKind {
  readonly level: LogLevel;
  /** The text without its header, and with `#` for each value. */
  readonly template: string;
  /** The innermost function of a stack trace that is not the runtime's. */
  readonly frame?: string | undefined;
}

/** All messages of one kind in a run. */
export interface LogMessage extends LogKind {
  readonly count: number;
  readonly members: readonly string[];
  /** The masked lines of one message, from the log of the first member. */
  readonly quote: readonly string[];
  /** The indexes of the run's recoveries during which it was logged, if any. */
  readonly recoveries?: readonly number[] | undefined;
  /** The status and error codes that the template hides, such as `status 503`. */
  readonly codes?: readonly string[] | undefined;
}

export interface RunLogs {
  readonly version: number;
  readonly lines: number;
  /** Whether any line stated a level. */
  readonly hasLevels: boolean;
  readonly messages: readonly LogMessage[];
  /** The messages that were left out, because the run had too many kinds. */
  readonly omitted?: number | undefined;
}

/** The reasons why messages are no regression, by a text that they contain. */
export type AcceptedLogs = Readonly<Record<string, string>>;

export const kindKey = ({ level, template, frame = '' }: LogKind): string => `${level}\n${template}\n${frame}`;

export const describeKind = ({ template, frame }: LogKind): string =>
  frame === undefined ? template : `${template} in ${frame}`;

export const areCurrentLogs = (logs: RunLogs | undefined): logs is RunLogs => logs?.version === LOGS_VERSION;

const MAX_CODES = 20;

function union<T>(a: readonly T[] = [], b: readonly T[] = []): readonly T[] {
  return b.every((each) => a.includes(each)) ? a : [...new Set([...a, ...b])];
}

/** Adds further messages of the same run to a kind. */
export const mergeMessages = (known: LogMessage, more: Omit<LogMessage, 'quote'>): LogMessage => ({
  ...known,
  count: known.count + more.count,
  members: union(known.members, more.members),
  ...(more.recoveries && { recoveries: union(known.recoveries, more.recoveries) }),
  ...(more.codes && { codes: union(known.codes, more.codes).slice(0, MAX_CODES) }),
});

const areTexts = (list: unknown): boolean => Array.isArray(list) && list.every((each) => typeof each === 'string');

/** Validates what was read from a file. Other versions are never looked into. */
export function areIntactLogs(logs: RunLogs | undefined): boolean {
  if (!areCurrentLogs(logs)) return true;
  const isKind = (kind: LogKind): boolean =>
    LOG_LEVELS.includes(kind?.level) && areTexts([kind.template, kind.frame ?? '']);
  const isIntact = (message: LogMessage): boolean =>
    isKind(message) &&
    Number.isInteger(message.count) &&
    Array.isArray(message.recoveries ?? []) &&
    [message.members, message.quote, message.codes ?? []].every(areTexts);
  return Number.isInteger(logs.lines) && Array.isArray(logs.messages) && logs.messages.every(isIntact);
}
