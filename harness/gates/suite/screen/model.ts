/** What the screen of a gate has, in the order in which every format shows it. */
import type { Result } from '../../../../reports/summary/model.ts';
import type { Table } from '../../../../reports/table.ts';
import type { Item } from './item.ts';

export interface Section {
  readonly items: readonly Item[];
  /** How many more there are. */
  readonly hidden: number;
}

export interface Screen {
  readonly result: Result;
  /** The subjects, revisions and seed. */
  readonly facts: string;
  /** What keeps the gate from passing. */
  readonly causes: Section;
  /** The files and settings that differ from the old build's, if something failed. */
  readonly changed: string | undefined;
  readonly accepted: Section;
  readonly untested: Section;
  readonly metrics: Table;
}

/** The sections that follow the causes. An empty one is left out. */
export const titledSections = ({ accepted, untested }: Screen): (Section & { readonly title: string })[] =>
  [
    { title: 'Accepted', ...accepted },
    { title: 'Not tested', ...untested },
  ].filter(({ items, hidden }) => items.length + hidden > 0);

export const hiddenText = ({ items, hidden }: Section): string =>
  items.length > 0 ? `and ${hidden} more` : `${hidden}`;
