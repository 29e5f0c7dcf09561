/** What every search has while it runs: a clock, a signal for Ctrl-C, and a progress line on stderr. */
import { type CliIo, isInteractive, widthOf } from '../../../harness/cli/common/io.ts';
import { trapInterrupt } from '../../../harness/host/interrupt.ts';

const LOG_INTERVAL_MS = 5000;
const TTY_INTERVAL_MS = 200;

export interface SearchSession extends Disposable {
  readonly signal: AbortSignal;
  /** Returns the time since the search began. */
  elapsedMs(): number;
  /** Rewrites the line in place on a terminal, and otherwise adds a line from time to time. */
  showProgress(text: () => string): void;
  /** Erases the line on a terminal, so that later output starts on a clean line. */
  clearProgress(): void;
}

interface SessionOptions {
  /** The interval of progress lines if stderr is not a terminal. */
  readonly logIntervalMs?: number;
  onInterrupt?(): void;
}

export function startSession(
  { stderr }: CliIo,
  { logIntervalMs = LOG_INTERVAL_MS, onInterrupt }: SessionOptions = {},
): SearchSession {
  const isTerminal = isInteractive(stderr);
  const interrupt = trapInterrupt(onInterrupt);
  const startMs = performance.now();
  let shownMs = startMs;
  let isVisible = false;
  const clearProgress = (): void => {
    if (isVisible) stderr.write('\r\u001b[2K');
    isVisible = false;
  };
  return {
    signal: interrupt.signal,
    elapsedMs: () => Math.round(performance.now() - startMs),
    showProgress(text) {
      const now = performance.now();
      if (now - shownMs < (isTerminal ? TTY_INTERVAL_MS : logIntervalMs)) return;
      shownMs = now;
      stderr.write(isTerminal ? `\r\u001b[2K${text().slice(0, Math.max(20, widthOf(stderr, 80) - 1))}` : `${text()}\n`);
      isVisible = isTerminal;
    },
    clearProgress,
    [Symbol.dispose]() {
      clearProgress();
      interrupt.end();
    },
  };
}
