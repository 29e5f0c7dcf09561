/** Search progress: one line rewritten in place on a terminal, otherwise a periodic plain line. */
import { type CliIo, isInteractive, widthOf } from '../../../harness/cli/common/io.ts';

const LOG_INTERVAL_MS = 5000;
const TTY_INTERVAL_MS = 200;

export interface SearchLine {
  update(text: () => string): void;
  /** Erases the line on a terminal, so that later output starts on a clean line. */
  clear(): void;
}

/** Creates the progress line on stderr. `logIntervalMs` is the update interval if stderr is not a terminal. */
export function createSearchLine(io: CliIo, logIntervalMs = LOG_INTERVAL_MS): SearchLine {
  const stream = io.stderr;
  const isTerminal = isInteractive(stream);
  let lastMs = performance.now();
  let isVisible = false;
  return {
    update(text) {
      const now = performance.now();
      if (now - lastMs < (isTerminal ? TTY_INTERVAL_MS : logIntervalMs)) return;
      lastMs = now;
      stream.write(isTerminal ? `\r\u001b[2K${text().slice(0, Math.max(20, widthOf(stream, 80) - 1))}` : `${text()}\n`);
      isVisible = isTerminal;
    },
    clear() {
      if (isVisible) stream.write('\r\u001b[2K');
      isVisible = false;
    },
  };
}
