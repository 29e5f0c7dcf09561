/**
 * Changes a process's wall clock with libfaketime (0.9.10): skew, drift, jumps and strobe. Timers, the monotonic clock
 * and file times are unaffected (the member program injects timer drift itself). So are programs that bypass libc, such
 * as Go programs.
 */
import { existsSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { kindOf, type PlannedFault } from '../registry.ts';

const LIBRARY_DIRS = ['/usr/lib', '/usr/lib64', '/usr/local/lib', '/lib'];
const LIBRARY = join('faketime', 'libfaketime.so.1');

/** Returns the library's path, or undefined if it is not installed (Debian: libfaketime). */
export function findFaketime(): string | undefined {
  const candidates = LIBRARY_DIRS.flatMap((dir) => [
    join(dir, LIBRARY),
    // Debian has one directory per architecture.
    ...(existsSync(dir) ? readdirSync(dir).sort() : [])
      .filter((name) => name.endsWith('-linux-gnu') || name.endsWith('-linux-musl'))
      .map((name) => join(dir, name, LIBRARY)),
  ]);
  return candidates.find((path) => existsSync(path));
}

/**
 * Returns the environment that makes a process's wall clock follow `file`. The file is reread on every clock call
 * (about 3 µs), because with caching a change would take up to 2 s to apply.
 */
export function faketimeEnvironment(library: string, file: string): { readonly [name: string]: string } {
  return {
    LD_PRELOAD: library,
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_NO_CACHE: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    NO_FAKE_STAT: '1',
  };
}

export interface FaketimeSetting {
  /** Offset of the wall clock at `sinceMs`. */
  readonly skewMs: number;
  /** Wall clock seconds per real second from `sinceMs` on. */
  readonly factor: number;
  /** Real time since the process started. */
  readonly sinceMs: number;
}

/**
 * Formats the libfaketime file. libfaketime scales from process start (now = start + offset + factor x age), so the
 * offset cancels the factor for the time before `sinceMs`. The factor is always written, or the previous one would
 * persist.
 */
export function faketimeContent({ skewMs, factor, sinceMs }: FaketimeSetting): string {
  const offsetS = (skewMs - (factor - 1) * sinceMs) / 1000;
  return `${offsetS < 0 ? '-' : '+'}${Math.abs(offsetS).toFixed(6)} x${Number(factor.toFixed(9))}\n`;
}

/** Replaces the file atomically. */
export function writeFaketime(file: string, setting: FaketimeSetting): void {
  writeFileSync(`${file}.new`, faketimeContent(setting));
  renameSync(`${file}.new`, file);
}

export const TRUE_TIME: FaketimeSetting = { skewMs: 0, factor: 1, sinceMs: 0 };

/**
 * Controls one process's wall clock under the plan's clock faults, whose errors add up. During a strobe the file is
 * rewritten at each jump, until `set` or `close`.
 */
export class FaketimeFile {
  readonly #file: string;
  readonly #startedAtMs: number;
  #faults: readonly { readonly fault: PlannedFault; readonly sinceMs: number }[] = [];
  #jumpTimer: NodeJS.Timeout | undefined;
  #closed = false;
  #written: string | undefined;

  /**
   * Creates the file, which must exist before the process starts. `startedAtMs` is the process's start on the real wall
   * clock; an error in it offsets a drift by (factor - 1) times that error.
   */
  constructor(file: string, startedAtMs: number) {
    this.#file = file;
    this.#startedAtMs = startedAtMs;
    this.#write(TRUE_TIME);
  }

  /** Replaces the active faults. `sinceMs` is when the new ones began, on the real wall clock. */
  set(faults: readonly PlannedFault[], sinceMs: number): void {
    const before = this.#faults;
    this.#faults = faults.map((fault) => before.find((known) => known.fault.id === fault.id) ?? { fault, sinceMs });
    this.#update();
  }

  /** Stops the strobe timer. The file is left as it is, because its process has exited. */
  close(): void {
    this.#closed = true;
    clearTimeout(this.#jumpTimer);
  }

  #update(): void {
    clearTimeout(this.#jumpTimer);
    if (this.#closed) return;
    const nowMs = Date.now();
    let skewMs = 0;
    let factor = 1;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { fault, sinceMs } of this.#faults) {
      const { clock } = kindOf(fault);
      const activeMs = nowMs - sinceMs;
      skewMs += clock?.wallErrorMs?.(fault, activeMs * 1e6) ?? 0;
      factor += clock?.wallDrift?.(fault) ?? 0;
      const everyMs = clock?.jumpEveryMs?.(fault);
      if (everyMs !== undefined) nextMs = Math.min(nextMs, sinceMs + (Math.floor(activeMs / everyMs) + 1) * everyMs);
    }
    this.#write(factor === 1 ? { ...TRUE_TIME, skewMs } : { skewMs, factor, sinceMs: nowMs - this.#startedAtMs });
    if (nextMs === Number.POSITIVE_INFINITY) return;
    this.#jumpTimer = setTimeout(() => this.#update(), Math.max(1, nextMs - nowMs));
    // This timer must not keep the run alive.
    this.#jumpTimer.unref();
  }

  #write(setting: FaketimeSetting): void {
    const content = faketimeContent(setting);
    if (content === this.#written) return;
    writeFaketime(this.#file, setting);
    this.#written = content;
  }
}
