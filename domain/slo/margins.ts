/** The smallest changes that count for each kind of quantity, beside those that metrics declare. */
import { METRICS } from '../facts/metrics/catalogue.ts';

export interface Margin {
  readonly unit: string;
  /** The smallest absolute change that counts between two single runs. */
  readonly least: number;
  /** Multiplies the smallest relative change that counts. */
  readonly margin: number;
}

export const MARGINS = {
  /** A delay of a millisecond can make an event miss a round of gossip, or a poll. */
  time: { unit: 'ms', least: 100, margin: 1 },
  /** A call may repeat such a delay for each of a thousand items. */
  callTime: { unit: 'ms', least: 2000, margin: 2 },
  failures: { unit: 'count', least: 0.5, margin: 2 },
  bytes: { unit: 'bytes', least: 500, margin: 1 },
  /** Timing moves traffic between kinds, and decides how many messages share a packet. */
  bytesOfKind: { unit: 'bytes', least: 300, margin: 2 },
  messages: { unit: 'count', least: 3, margin: 2 },
  /** The warnings or errors of one kind, and changes of leader. */
  events: { unit: 'count', least: 1.5, margin: 5 },
  /** Only a flood counts, and not a new line for each packet. */
  logLines: { unit: 'count', least: 50_000, margin: 200 },
} as const satisfies Record<string, Margin>;

/**
 * The times and the rates of failures that a gate compares, as a search compares them between two single runs. One run
 * has too few samples for a percentile, so a distribution counts by its mean. The time of wrong views would only repeat
 * a finding about detection, recovery or false positives.
 */
export const SINGLE_RUN_METRICS = METRICS.filter(
  ({ name, unit, compared, isComparedInSearches }) =>
    isComparedInSearches || (compared && ['ms', '1/h'].includes(unit) && !name.endsWith('wrong_views_ms')),
).map(({ name, title, unit, shape, compared = [] }) => {
  const { least, margin } = unit === 'ms' ? MARGINS.time : MARGINS.failures;
  return {
    name: shape === 'distribution' ? `${name}.mean` : name,
    title,
    unit,
    least: Math.max(least, ...compared.map((each) => each.least)),
    margin,
  };
});
