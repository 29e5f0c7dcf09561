/**
 * Masks what members report as it enters the history, so that checkers, reports and the stored file have the same text.
 * What came from hearsay stays: a masked read of a value that a client wrote would be a phantom value.
 */
import type { HistoryLine, HistorySink } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { formatExitReason, parseExitReason } from '../../domain/model/recorded/exit-reason.ts';
import { mask } from '../../util/mask.ts';
import { isOrdinary, MIN_DISTINCT_LENGTH } from '../../util/secret-values.ts';

/** What hearsay makes outside operations: a hybrid clock's version, a member with its life, and its extra keys. */
const GENERATED = /^([\da-f]{15}![\w-]+![\da-f]{6}|n\d+\/\d+|(once|preload|probe|trial|unread)\d+)$/;
const FIELD_NAME = /^[a-z][a-zA-Z]{0,22}$/;

export function withMasks({ members, channels, faults }: Plan, record: HistorySink): HistorySink {
  const own = new Set([...members, ...channels].map(({ name }) => name).concat(faults.map(({ id }) => id)));
  const hasSecret = (text: string): boolean =>
    text.length >= MIN_DISTINCT_LENGTH &&
    mask(text) !== text &&
    !own.has(text) &&
    !isOrdinary(text) &&
    !GENERATED.test(text);
  const maskData = <T>(data: T): T => {
    if (!someText(data, hasSecret)) return data;
    if (typeof data === 'string') return mask(data) as T;
    if (Array.isArray(data)) return data.map(maskData) as T;
    const fields = Object.entries(data as object);
    return Object.fromEntries(
      fields.map(([key, item]) => [FIELD_NAME.test(key) ? key : maskData(key), maskData(item)]),
    ) as T;
  };
  const keep = (text: string): boolean => {
    if (hasSecret(text)) own.add(text);
    return false;
  };
  const maskLine = (line: HistoryLine): HistoryLine => {
    switch (line.type) {
      case 'invoke':
        someText(line.value, keep);
        return line;
      case 'ok':
        return line.value === undefined ? line : { ...line, value: maskData(line.value) };
      case 'view':
        return line.view === undefined ? line : { ...line, view: maskData(line.view) };
      case 'observe':
        // Checkers compare versions by their order.
        if (line.kind === 'apply') someText(line.version, keep);
        // Most lines are of these kinds, whose other fields are hearsay's.
        if (line.kind === 'status' && !someText([line.subject, line.by], hasSecret)) return line;
        if (line.kind === 'apply' && !someText(line.key, hasSecret)) return line;
        if (line.kind === 'deliver' && !someText([line.origin, line.value], hasSecret)) return line;
        return maskData(line);
      case 'member':
      case 'non-member':
      case 'foreign': {
        if (line.reason === undefined) return line;
        const reason = parseExitReason(line.reason);
        return { ...line, reason: formatExitReason({ ...reason, detail: maskData(reason.detail) }) };
      }
      case 'process':
      case 'clocks':
        return maskData(line);
      default:
        return line;
    }
  };
  return (line) => record(maskLine(line));
}

/** Tests texts and keys without making a copy, since nearly all lines stay as they are. */
function someText(data: unknown, test: (text: string) => boolean): boolean {
  if (typeof data !== 'object' || data === null) return typeof data === 'string' && test(data);
  if (Array.isArray(data)) return data.some((item) => someText(item, test));
  for (const key in data) if (test(key) || someText(data[key as keyof object], test)) return true;
  return false;
}
