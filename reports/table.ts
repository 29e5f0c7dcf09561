/** A table as data. Its renderers are in terminal/layout.ts, markdown/layout.ts and html.ts. */

export type Status = 'valid' | 'met' | 'invalid' | 'missed' | 'unknown' | 'allowed' | 'unchecked' | 'not-due';

export interface Table<Content = string> {
  /** The heading above the rows' titles. */
  readonly title: string;
  readonly columns: readonly Column[];
  readonly rows: readonly TableRow<Content>[];
}

/**
 * The heading of a column of numbers, or of a column of text, which HTML and Markdown align left. `className` styles
 * its cells.
 */
export type Column = string | { readonly text: string; readonly className?: string };

export interface TableRow<Content = string> {
  readonly status?: Status;
  readonly title: Content;
  /** Shown beside the title, or in its place if the terminal is too narrow. */
  readonly key?: string;
  /** Cells beyond the last column are not shown. */
  readonly cells: readonly Content[];
  /** Remarks on the row. */
  readonly details?: readonly string[];
}
