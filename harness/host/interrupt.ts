/**
 * Ctrl-C handling: the first stops the run gracefully; a second kills the process, and the guardian (a cleanup process)
 * then stops the members.
 */

/** SIGHUP arrives when the terminal is closed. */
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * One Ctrl-C may arrive twice within this time: the terminal signals both npm and its child, and npm forwards its copy.
 */
const DEBOUNCE_MS = 100;

const announce = (): void =>
  void process.stderr.write('\ninterrupted: stopping; press Ctrl-C again to stop immediately\n');

export interface Interruption {
  readonly signal: AbortSignal;
  /** Whether a signal was received, even if `signal` has not aborted yet. */
  wasInterrupted(): boolean;
  /** Restores default signal handling. */
  end(): void;
}

/**
 * Turns the first SIGINT, SIGTERM or SIGHUP into an AbortSignal. `onInterrupt` is called immediately, before the abort.
 */
export function trapInterrupt(onInterrupt: () => void = announce): Interruption {
  const controller = new AbortController();
  const end = (): void => {
    for (const name of SIGNALS) process.off(name, onSignal);
  };
  let isReceived = false;
  const onSignal = (): void => {
    if (isReceived) return;
    isReceived = true;
    onInterrupt();
    setTimeout(() => {
      end();
      controller.abort();
    }, DEBOUNCE_MS);
  };
  for (const name of SIGNALS) process.on(name, onSignal);
  return { signal: controller.signal, wasInterrupted: () => isReceived, end };
}
