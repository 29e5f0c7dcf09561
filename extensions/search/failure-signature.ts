/** Reduces a failure to a signature without names, times and values, so that similar failures can be grouped. */
import type { PropertyResult } from '../../domain/model/verdict.ts';

const MAX_SIGNATURE_LENGTH = 240;

/**
 * Replaces member names, numbers and quoted values with placeholders, and collapses repeated placeholders. The fields
 * of a log line, such as `err="..."`, stay: they tell crashes apart.
 */
export function failureSignature({ witness, reason }: Pick<PropertyResult, 'witness' | 'reason'>): string {
  // Uses only the first sentence; the rest is detail. A full stop after a time (`n1 crashed at 4.0 s.`) does not end
  // the sentence.
  const [sentence = ''] = (witness?.summary ?? reason).split(/(?<=[a-z)])(?<!\d m?s)\.\s/);
  return sentence
    .replace(/(=?)"[^"]*"/g, (quoted, equals) => (equals === '' ? 'VALUE' : quoted))
    .replace(/\b[a-z]\w*\d+(?:\/\d+)*\b/g, 'NAME')
    .replace(/-?\d+(?:[.,]\d+)*(?:e[+-]?\d+)?/g, '#')
    .replace(/(NAME|VALUE|#)(?:(?:,| and|, and|\/|:)?\s?\1)+/g, '$1')
    .slice(0, MAX_SIGNATURE_LENGTH);
}
