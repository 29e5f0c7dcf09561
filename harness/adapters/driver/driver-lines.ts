/** The driver's output: each line is a JSON array of reports, or what a custom adapter printed. */

import type { RunningProgram } from '../../../nemesis/linux/shell.ts';
import { quoteOutput } from '../../../util/mask.ts';

/** Console output of an adapter. */
export interface AdapterOutput {
  readonly printed: string;
  /** A hint of the driver's own, which the further clusters of a command need not repeat. */
  readonly isHint?: true;
}

const shownHints = new Set<string>();

/** Every line costs a system call and wakes the controller, so under load one is written at this interval. */
const LINE_EVERY_MS = 20;
/** After a quiet time, this many lines are written without delay. */
const BURST_LINES = 20;

export class ReportWriter {
  readonly #write: (line: string) => void;
  #reports: string[] = [];
  /** A token bucket, kept as the time from which the next line may be written. */
  #nextAtMs = Number.NEGATIVE_INFINITY;

  constructor(write: (line: string) => void) {
    this.#write = write;
  }

  add(report: object): void {
    if (this.#reports.push(JSON.stringify(report)) > 1) return;
    const nowMs = performance.now();
    this.#nextAtMs = Math.max(this.#nextAtMs, nowMs - BURST_LINES * LINE_EVERY_MS) + LINE_EVERY_MS;
    if (this.#nextAtMs <= nowMs) setImmediate(() => this.flush());
    else setTimeout(() => this.flush(), this.#nextAtMs - nowMs);
  }

  flush(): void {
    const reports = this.#reports;
    this.#reports = [];
    if (reports.length > 0) this.#write(`[${reports.join()}]\n`);
  }
}

/** Sets the handler for the driver's reports, replacing any previous one. Printed text goes to the terminal. */
export function onReport<T extends object>(driver: Pick<RunningProgram, 'onLine'>, handle: (report: T) => void): void {
  driver.onLine((line) => {
    for (const parsed of parseLine<T>(line)) {
      if ('printed' in parsed) print(parsed as AdapterOutput);
      else handle(parsed);
    }
  });
}

function print({ printed, isHint }: AdapterOutput): void {
  if (isHint && shownHints.has(printed)) return;
  if (isHint) shownHints.add(printed);
  // On a terminal, clear the progress line first.
  process.stderr.write(`${process.stderr.isTTY ? '\r\u001b[2K' : ''}${quoteOutput(String(printed))}\n`);
}

/** Anything but JSON objects, alone or in an array, is output that the adapter wrote directly to stdout. */
function parseLine<T extends object>(line: string): readonly (T | AdapterOutput)[] {
  try {
    const parsed: unknown = JSON.parse(line);
    const reports: unknown[] = Array.isArray(parsed) ? parsed : [parsed];
    if (reports.every((report) => typeof report === 'object' && report !== null)) return reports as T[];
  } catch {
    // A signal can end the driver in the middle of a line.
    if (line.startsWith('[{"')) return [{ printed: "note: a line of the driver's reports was cut off" }];
  }
  return [{ printed: line }];
}
