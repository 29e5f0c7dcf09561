/**
 * Progress while a real system starts or is attached to, which can take a minute:
 * `waiting for redis: 4 of 6 members respond, 12 s`.
 */
import { type CliIo, isInteractive } from './io.ts';

export interface StartLine {
  /** Counts one more responding member. */
  readonly onResponse: () => void;
  /** Stops the updates and erases the line on a terminal. Idempotent. */
  readonly end: () => void;
}

const TTY_INTERVAL_S = 1;
const LOG_INTERVAL_S = 10;

/** Rewrites one line every second on a terminal; otherwise prints a line every ten seconds. */
export function createStartLine(
  { stderr }: Pick<CliIo, 'stderr'>,
  name: string,
  members: number,
  /** Expected startup time on an idle machine; 0 if negligible. */
  expectedMs = 0,
): StartLine {
  const isTerminal = isInteractive(stderr);
  const startedAt = performance.now();
  const estimate = expectedMs === 0 ? '' : ` of about ${Math.round(expectedMs / 1000)} s`;
  let responding = 0;
  const show = (): void => {
    const seconds = Math.round((performance.now() - startedAt) / 1000);
    // Even after all members respond, the system may still be forming its cluster.
    const text = `waiting for ${name}: ${responding} of ${members} members respond, ${seconds} s${estimate}`;
    stderr.write(isTerminal ? `\r\u001b[2K${text}` : `${text}\n`);
  };
  if (isTerminal) show();
  let timer: NodeJS.Timeout | undefined = setInterval(show, (isTerminal ? TTY_INTERVAL_S : LOG_INTERVAL_S) * 1000);
  return {
    onResponse() {
      responding++;
      if (isTerminal && timer !== undefined) show();
    },
    end() {
      if (timer === undefined) return;
      clearInterval(timer);
      timer = undefined;
      if (isTerminal) stderr.write('\r\u001b[2K');
    },
  };
}
