/** Suggests the known name closest to a mistyped one, by Levenshtein distance. */
import leven from 'leven';

/**
 * Returns the closest known name, or undefined if all need more edits than a third of the input's length (at least 2).
 */
function closest(written: string, known: readonly string[]): string | undefined {
  let best: string | undefined;
  let bestDistance = Math.max(2, Math.floor(written.length / 3)) + 1;
  for (const name of known) {
    const distance = leven(written.toLowerCase(), name.toLowerCase());
    // Of two that are equally close, one of which letters were only left out is more likely.
    const isShortened = (full: string): boolean => full.length - written.length === distance;
    const winsTie = best !== undefined && distance === bestDistance && isShortened(name) && !isShortened(best);
    if (distance < bestDistance || winsTie) {
      best = name;
      bestDistance = distance;
    }
  }
  return best;
}

/** Returns a prefix for an error's hint, such as `did you mean swim? `, or an empty string if no name is close. */
export function didYouMean(written: string, known: readonly string[]): string {
  const guess = closest(written, known);
  return guess === undefined ? '' : `did you mean ${guess}? `;
}
