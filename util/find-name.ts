/** Returns the known name that differs from `given` only in case. An exact match wins. */
export function findName(given: string, known: readonly string[]): string | undefined {
  return known.includes(given) ? given : known.find((name) => name.toLowerCase() === given.toLowerCase());
}
