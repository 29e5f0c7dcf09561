/**
 * Copies the members' logs to the results, masks them, and records when their lines arrived. Members write to plain
 * files, whose sizes are polled, so nothing here can block a member.
 */
import { appendFileSync, closeSync, fstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../util/attempt.ts';
import { quoteOutput } from '../../util/mask.ts';
import { appendLogTimes, type LogMark } from './log-times.ts';
import { sharedInterval } from './shared-interval.ts';

/** A line's time is late by at most this. Beyond 30 logs, it grows with their number, to bound the cost. */
const POLL_EVERY_MS = 15;
const LOGS_PER_POLL = 30;
const POLLS_PER_LISTING = 30;
const COPY_EVERY_MS = 500;
const CHUNK_BYTES = 1 << 20;

interface FollowedLog {
  readonly file: number;
  /** The size at the last poll. */
  size: number;
  /** How much has been copied, and the size of the copy. */
  copied: number;
  stored: number;
  /** The sizes beyond `copied`, with the times of `performance.now`. */
  readonly marks: LogMark[];
  /** The same for the copy, until they are written. */
  readonly storedMarks: LogMark[];
}

export class LogCopier {
  /** Once there are this many logs, most polls do not look for new ones. */
  expectedLogs = Infinity;
  #from: string;
  readonly #to: string;
  readonly #logs = new Map<string, FollowedLog>();
  readonly #buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  readonly #stopCopying = sharedInterval(COPY_EVERY_MS, () => this.copy());
  #ticks = 0;
  readonly #stopPolling: () => void;
  #originMs: number | undefined;
  #hasEnded = false;

  /** `from` and `to` are directories. */
  constructor(from: string, to: string, pollEveryMs = POLL_EVERY_MS) {
    this.#from = from;
    this.#to = to;
    this.#stopPolling = sharedInterval(pollEveryMs, () => {
      const { size } = this.#logs;
      if (++this.#ticks % POLLS_PER_LISTING === 0) this.#poll();
      else if (this.#ticks % Math.ceil((size || 1) / LOGS_PER_POLL) === 0) this.#poll(size < this.expectedLogs);
    });
  }

  /** Follows the logs of members that outlive the run instead, from their present ends. */
  moveTo(from: string): void {
    this.#from = from;
    this.#poll();
    for (const log of this.#logs.values()) {
      log.copied = log.size;
      log.marks.length = 0;
    }
  }

  /** Call at time zero. */
  begin(): void {
    this.#originMs = performance.now();
    attempt(() => appendLogTimes(this.#to, [{ startedAt: new Date().toISOString() }]));
  }

  /** Leaves out what is logged from now on. */
  end(): void {
    this.#stopPolling();
    if (!this.#hasEnded) this.#poll();
    this.#hasEnded = true;
  }

  /** Copies a chunk of each log. Returns whether there was anything to copy. */
  copy(isFinal = false): boolean {
    let hasCopied = false;
    for (const [name, log] of this.#logs) {
      // A full disk is reported by the run, and one that is interrupted at its start has removed its directory.
      attempt(() => {
        if (log.copied < log.size && this.#copyChunk(name, log, isFinal)) hasCopied = true;
        this.#writeTimes(name, log);
      });
    }
    return hasCopied;
  }

  close(): void {
    this.#stopCopying();
    this.end();
    while (this.copy(true));
    for (const { file } of this.#logs.values()) closeSync(file);
    this.#logs.clear();
  }

  #poll(findsNew = true): void {
    if (findsNew)
      for (const name of attempt(() => readdirSync(this.#from)) ?? [])
        if (!this.#logs.has(name)) attempt(() => this.#follow(name));
    for (const log of this.#logs.values()) {
      const { size } = fstatSync(log.file);
      if (size <= log.size) continue;
      log.size = size;
      log.marks.push([performance.now(), size]);
    }
  }

  #follow(name: string): void {
    appendFileSync(join(this.#to, name), '');
    const log = {
      file: openSync(join(this.#from, name), 'r'),
      size: 0,
      copied: 0,
      stored: 0,
      marks: [],
      storedMarks: [],
    };
    this.#logs.set(name, log);
  }

  /** An unfinished line may end within a secret, so it waits. */
  #copyChunk(name: string, log: FollowedLog, isFinal: boolean): boolean {
    const length = Math.min(CHUNK_BYTES, log.size - log.copied);
    const read = this.#buffer.subarray(0, readSync(log.file, this.#buffer, 0, length, log.copied));
    const endOf = (separator: string): number => read.lastIndexOf(separator) + 1;
    const rest = read.length === CHUNK_BYTES ? endOf(' ') || read.length : isFinal ? read.length : 0;
    const raw = read.subarray(0, endOf('\n') || rest);
    if (raw.length === 0) return false;
    const masked = Buffer.from(quoteOutput(raw.toString()));
    appendFileSync(join(this.#to, name), masked);
    moveMarks(log, raw, masked);
    log.copied += raw.length;
    log.stored += masked.length;
    return true;
  }

  #writeTimes(name: string, { storedMarks }: FollowedLog): void {
    const originMs = this.#originMs;
    if (originMs === undefined || storedMarks.length === 0) return;
    const marks = storedMarks.splice(0).map(([ms, bytes]): LogMark => [Math.ceil(ms - originMs), bytes]);
    appendLogTimes(this.#to, [{ log: name, marks }]);
  }
}

/** Masking changes the length of lines, so the marks of a chunk are carried over by counting its lines. */
function moveMarks({ marks, storedMarks, copied, stored }: FollowedLog, raw: Buffer, masked: Buffer): void {
  const nextLine = (text: Buffer, index: number): number => text.indexOf(10, index) + 1 || text.length;
  let [index, maskedIndex] = [0, 0];
  for (const [ms, size] of marks) {
    const before = maskedIndex;
    for (let end = nextLine(raw, index); index < raw.length && copied + end <= size; end = nextLine(raw, index)) {
      index = end;
      maskedIndex = index === raw.length ? masked.length : nextLine(masked, maskedIndex);
    }
    if (maskedIndex > before) storedMarks.push([ms, stored + maskedIndex]);
    if (index === raw.length) break;
  }
  const firstLeft = marks.findIndex(([, size]) => size > copied + raw.length);
  marks.splice(0, firstLeft < 0 ? marks.length : firstLeft);
}
