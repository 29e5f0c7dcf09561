import Table from 'cli-table3';

/** Creates a table with an outer border and no lines between rows. The library's default colours are turned off. */
export function compactTable(options: Pick<Table.TableConstructorOptions, 'head' | 'wordWrap'>): Table.Table {
  return new Table({ ...options, style: { head: [], border: [], compact: true } });
}
