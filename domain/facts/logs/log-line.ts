/** What one line of a log says, in any format. */
import type { LogLevel } from '../../model/recorded/run-logs.ts';

/** `info` stands for every level below a warning. */
export type LineLevel = LogLevel | 'info';

export interface LogLine {
  /** Undefined if the line neither states a level nor reads like an error. */
  readonly level: LineLevel | undefined;
  /** The message and its cause, without the header and other fields. That of an `info` line may be left whole. */
  readonly text: string;
  /** The level was inferred from the words. */
  readonly isInferred?: boolean;
  /** The stack trace in a field of the line. */
  readonly stack?: string;
}
