/** One timer for all periodic work of the same period, since a wake-up costs more than most of that work. */
const byPeriod = new Map<number, { readonly timer: NodeJS.Timeout; readonly callbacks: Set<() => void> }>();

/** The first call comes within one period. It does not keep the process alive. Returns a function that stops it. */
export function sharedInterval(periodMs: number, callback: () => void): () => void {
  const { timer, callbacks } = byPeriod.getOrInsertComputed(periodMs, () => {
    const callbacks = new Set<() => void>();
    const callAll = (): void => {
      for (const each of callbacks) each();
    };
    return { timer: setInterval(callAll, periodMs).unref(), callbacks };
  });
  callbacks.add(callback);
  return () => {
    if (!callbacks.delete(callback) || callbacks.size > 0) return;
    clearInterval(timer);
    byPeriod.delete(periodMs);
  };
}
