/** Reads what the members of a run log: how often each kind of warning, error, stack trace and panic occurs. */

import { sumOf } from '../../../util/statistics.ts';
import { describeKind, LOGS_VERSION, type LogLevel, type RunLogs } from '../../model/recorded/run-logs.ts';
import { type Entry, messageOf, quoteOf } from './log-entry.ts';
import { LogReader } from './log-reader.ts';
import { MessageCounts } from './message-counts.ts';

export class MemberLogs {
  readonly #readers = new Map<string, LogReader>();
  /** Each level has its own limit, so that a flood of warnings displaces no error. */
  readonly #counts = new Map<LogLevel, MessageCounts>();
  readonly #panics = new Map<string, string>();

  /** `recovery` is the index of the recovery during which the text was logged, if any. */
  write(member: string, text: string, recovery?: number): void {
    this.#readers
      .getOrInsertComputed(member, () => new LogReader((entry) => this.#add(member, entry)))
      .write(text, recovery);
  }

  /** Returns the messages so far, and takes each member's last one to be complete. */
  snapshot(): RunLogs {
    const readers = [...this.#readers.values()];
    for (const reader of readers) reader.end();
    const counts = [...this.#counts.values()];
    const omitted = sumOf(counts.map((each) => each.omitted));
    return {
      version: LOGS_VERSION,
      lines: sumOf(readers.map(({ lines }) => lines)),
      hasLevels: readers.some(({ hasLevels }) => hasLevels),
      // Without a copy, each substring would keep its whole chunk of the log in memory.
      messages: structuredClone(counts.flatMap(({ messages }) => messages)),
      ...(omitted > 0 && { omitted }),
    };
  }

  /** Describes the panic that ended the member's process, if one did. */
  takePanic(member: string): string | undefined {
    this.#readers.get(member)?.end();
    const panic = this.#panics.get(member);
    this.#panics.delete(member);
    return panic;
  }

  #add(member: string, entry: Entry): void {
    const message = messageOf(entry, member);
    if (message.level === 'panic') this.#panics.set(member, describeKind(message));
    this.#counts.getOrInsertComputed(message.level, () => new MessageCounts()).add(message, () => quoteOf(entry));
  }
}
