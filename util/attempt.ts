/** Returns undefined if the step throws. For steps whose failure does not concern the caller. */
export function attempt<T>(step: () => T): T | undefined {
  try {
    return step();
  } catch {
    return undefined;
  }
}
