/** One entry of a gate's screen. */
import type { Status } from '../../../../reports/table.ts';
import { names } from '../../../../util/format.ts';
import type { SuiteFinding } from '../output/suite-summary.ts';

/** A longer list ends with a count. */
export const MAX_NAMED = 4;

export interface Item {
  readonly status: Status;
  readonly text: string;
  /** The most telling come first, since the screen may leave out the others. Those of a log begin with `| `. */
  readonly details: readonly string[];
  /** The page that shows it, relative to the gate's directory. */
  readonly report?: string | undefined;
  readonly command?: { readonly label: 'replay' | 'go on'; readonly text: string } | undefined;
}

export const plainItem = (status: Status, text: string): Item => ({ status, text, details: [] });

export const scenariosOf = (findings: readonly SuiteFinding[]): string[] => [
  ...new Set(findings.map(({ scenario }) => scenario.name)),
];

/** Lowers the first letter, unless it begins an abbreviation. */
export const inSentence = (text: string): string => text.replace(/^[A-Z](?![A-Z])/, (first) => first.toLowerCase());

export const alsoIn = (scenarios: readonly string[]): string =>
  scenarios.length === 0 ? '' : `; also in ${names(scenarios, MAX_NAMED)}`;
