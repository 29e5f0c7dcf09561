/** The part of a witness that shows members' deliveries side by side. */
import type { Data } from '../../../impl/protocol.ts';
import type { Witness } from '../verdict.ts';

export type SequenceExcerpt = {
  readonly type: 'sequence';
  readonly member: string;
  /** When the member delivered the first of `from`. */
  readonly time: number;
  /** The values before the divergence, and from it on. */
  readonly before: readonly Data[];
  readonly from: readonly Data[];
};

const MAX_VALUE_LENGTH = 24;

export function valueText(value: Data | undefined): string {
  const text = JSON.stringify(value ?? null);
  return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH - 3)}...` : text;
}

/** Returns a row for each excerpt, in aligned columns, with the divergence in brackets. */
export function sequenceRows({ lines }: Witness): string[] {
  const excerpts = (lines as readonly SequenceExcerpt[]).filter((line) => line?.type === 'sequence');
  const mostBefore = Math.max(...excerpts.map(({ before }) => before.length));
  const rows = excerpts.map(({ member, before, from: [first, ...later] }) => [
    `${member}:`,
    ...Array<string>(mostBefore - before.length).fill(''),
    ...before.map(valueText),
    `[${valueText(first)}]`,
    ...later.map(valueText),
  ]);
  const pad = (cell: string, column: number) => cell.padEnd(Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows.map((row) => row.map(pad).join(' ').trimEnd());
}
