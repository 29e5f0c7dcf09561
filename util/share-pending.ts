/**
 * Makes concurrent calls with equal arguments share one result, as when the scenarios of a gate ask the same about one
 * build. Nothing is kept once it has settled, so a later call sees what has changed.
 */
export function sharePending<Args extends readonly unknown[], Result>(
  call: (...args: Args) => Promise<Result>,
): (...args: Args) => Promise<Result> {
  const pending = new Map<string, Promise<Result>>();
  return (...args) =>
    pending.getOrInsertComputed(JSON.stringify(args), (key) => call(...args).finally(() => pending.delete(key)));
}
