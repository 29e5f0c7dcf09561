/** Layout shared by the terminal output of searches and experiments. */

import { describeExpectation, type ExpectationResult } from '../../../domain/model/results/expectation.ts';
import { MAX_COLUMNS, wordOf } from '../../../reports/summary/result.ts';
import { type Terminal, wrap } from '../../../reports/terminal/layout.ts';
import { EXIT } from '../../../util/exit-codes.ts';

/** Full width and no colour, for text that may go to either stream or into a log. */
export const PLAIN_TERMINAL: Terminal = { paint: (_, text) => text, columns: MAX_COLUMNS };

/** Wraps `text` after `prefix`. Further lines are indented by `indent`, or aligned with the first. */
export const wrapped = (prefix: string, text: string, indent?: number): string[] =>
  wrap(prefix, text, PLAIN_TERMINAL, indent);

/** Wraps each text with a hanging indent, and ends it with a newline. */
export const paragraphs = (...texts: readonly string[]): string =>
  texts
    .flatMap((text) => text.split('\n'))
    .flatMap((text) => {
      const indent = text.length - text.trimStart().length;
      return wrapped(text.slice(0, indent), text.slice(indent), indent + 2);
    })
    .map((line) => `${line}\n`)
    .join('');

/** Formats a command's last line: `invalid: REASON exit code 1`. `reason` ends with its own punctuation. */
export function resultLine(exitCode: number, reason: string, word: string = wordOf(exitCode)): string {
  return `${exitCode === EXIT.interrupted ? 'interrupted' : word}: ${reason} exit code ${exitCode}`;
}

/** Formats the rest of a search's time for its progress line. */
export function timeLeft(ms: number): string {
  const seconds = Math.ceil(Math.max(0, ms) / 1000);
  return seconds < 120 ? `${seconds} s left` : `${Math.round(seconds / 60)} min left`;
}

export const expectationLines = (results: readonly ExpectationResult[] = []): string[] =>
  results.flatMap((result) => wrapped('! ', describeExpectation(result, 'trial')));
