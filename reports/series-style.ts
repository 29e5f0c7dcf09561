/** A protocol has one colour on a page. Its several lines in one chart differ by their dashes. */
import { SERIES_COLOURS, seriesColour } from './palette.ts';

export interface SeriesStyle {
  readonly colour: string;
  readonly strokeDash: readonly number[];
}

const DASHES = [[], [10, 3], [10, 3, 2, 3], [5, 5], [16, 6], [6, 2, 2, 2, 2, 2], [2, 6], [4, 2]];

export const protocolColour = (name: string, protocols: readonly string[]): string =>
  seriesColour(protocols.indexOf(name));

/**
 * Returns the style for each of a chart's keys, such as `swim/merge_ms` or `swim.ping`. Keys of no protocol, and all if
 * there are no protocols to tell apart, get colours from the palette's end.
 */
export function seriesStyles(keys: readonly string[], protocols: readonly string[]): (key: string) => SeriesStyle {
  const ownerOf = (key: string): string | undefined =>
    protocols.length < 2
      ? undefined
      : protocols.find((name) => key.startsWith(`${name}/`) || key.startsWith(`${name}.`));
  return (key) => {
    const owner = ownerOf(key);
    const index = keys.filter((other) => ownerOf(other) === owner).indexOf(key);
    if (owner === undefined)
      return { colour: seriesColour(SERIES_COLOURS.length - 1 - (index % SERIES_COLOURS.length)), strokeDash: [] };
    return { colour: protocolColour(owner, protocols), strokeDash: DASHES[index % DASHES.length] ?? [] };
  };
}
