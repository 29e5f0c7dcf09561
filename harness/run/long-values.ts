/** Keeps the long values of an edited plan out of the history. Members get them as they are. */
import type { HistorySink } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { carriedValue } from '../../domain/model/plans/message-size.ts';
import { describeLong } from '../../domain/model/plans/sized-values.ts';
import { mapTexts } from '../../util/map-texts.ts';

const MAX_RECORDED_LENGTH = 512;

const isLong = (value: unknown): value is string => typeof value === 'string' && value.length > MAX_RECORDED_LENGTH;

/** Returns a sink that records each long value of the plan as its digest. Any other text stays, and so differs. */
export function withDigests({ operations }: Pick<Plan, 'operations'>, record: HistorySink): HistorySink {
  const planned = new Set(operations.map(carriedValue).filter(isLong).map(describeLong));
  if (planned.size === 0) return record;
  const shorten = (text: string): string => {
    const digest = isLong(text) ? describeLong(text) : text;
    return planned.has(digest) ? digest : text;
  };
  return (line) => record(mapTexts(line, shorten));
}
