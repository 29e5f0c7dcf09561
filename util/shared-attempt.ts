/**
 * Does `work` once for a key, and gives its result to all callers. A failure reaches only the caller whose work it was,
 * and is forgotten, because its cause may pass or may lie in that caller's arguments.
 */
export function sharedAttempt<Key, T>(attempts: Map<Key, Promise<T>>, key: Key, work: () => Promise<T>): Promise<T> {
  const earlier = attempts.get(key);
  if (earlier !== undefined) return earlier.catch(() => sharedAttempt(attempts, key, work));
  const attempt = work().catch((error: unknown) => {
    attempts.delete(key);
    throw error;
  });
  attempts.set(key, attempt);
  return attempt;
}
