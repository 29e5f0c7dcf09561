/** What a summary keeps of the members' logs, so that runs can be compared without them. */

import type { LogKind, LogMessage, RunLogs } from './run-logs-schema.ts';

export { LOG_LEVELS, type LogLevel } from './log-levels.ts';
export type { LogKind, LogMessage, RunLogs } from './run-logs-schema.ts';

/** Raise it when a line gets another level or template, because old messages would then look new. */
export const LOGS_VERSION = 2;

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
