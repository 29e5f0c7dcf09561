/** Reduces a message to its template: the words that stay the same from run to run, and from build to build. */
import { kindKey, type LogKind } from '../../model/recorded/run-logs.ts';

const MAX_TEMPLATE_LENGTH = 160;
/** A quoted text with spaces is usually a cause, and so is kept. */
const QUOTED_WORD = /(?<!\w)(["'`])[^\s"'`]{0,200}\1(?!\w)/g;
const WORD = /[^\s"=()[\]{},]+/g;
/** Has a digit, or is a path, a URL or a hexadecimal id. A single slash, as in `i/o`, makes no path. */
const VALUE = /\d|^[.~]{0,2}\/.|\/.*[/.]\w|^[a-f]{7,}\W?$/;
/** A stored baseline is of another day. */
const DATE_NAMES =
  /\b(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec),? {1,2}){1,2}(?=\d)/g;

/** Replaces times, line numbers, paths, ids, addresses and the names of members. */
export function templateOf(text: string, maxLength = MAX_TEMPLATE_LENGTH): string {
  const template = text
    .replace(DATE_NAMES, '')
    .replace(QUOTED_WORD, '#')
    .replace(WORD, (word) => (word.length > 200 || VALUE.test(word) ? '#' : word))
    .replace(/\s+/g, ' ')
    .replace(/#(?:(?:, ?| )#)+/g, '#')
    .trim()
    .replace(/^# /, '');
  return template.length <= maxLength ? template : `${template.slice(0, maxLength).replace(/ \S*$/, '')} ...`;
}

const CODE =
  /(?:(?<![a-z])(?:status|errno|error|signal|http(?:\/[\d.]+)?)|code)["=: (]{1,3}-?\d{1,5}(?![\w/-]|[.:,]\d)/gi;

/** Returns the numbers that name a cause, such as `status 503`. In capitals, `ERROR` is the level. */
export const codesIn = (text: string): string[] =>
  (text.match(CODE) ?? []).flatMap((code) =>
    code.startsWith('ERROR') ? [] : code.replace(/["=: (]+/, ' ').toLowerCase(),
  );

/** Go numbers the closures of a function, so adding one renames the others. */
export const withoutClosures = (name: string): string => name.replace(/\.(func|gowrap|deferwrap)\d+(\.\d+)*/g, '');

export const wordsOf = (text: string): string[] => text.toLowerCase().match(/\p{L}+/gu) ?? [];

/**
 * Finds values that look like words, such as random names, by how rare they are (Vaarandi's SLCT). Returns a common
 * template for each of at least `minVariants` kinds that differ only in words which no other kind has.
 */
export function commonTemplates<Kind extends LogKind>(kinds: readonly Kind[], minVariants: number): Map<Kind, string> {
  const isShared = new Map<string, boolean>();
  for (const { template } of kinds)
    for (const word of new Set(template.match(WORD))) isShared.set(word, isShared.has(word));
  const general = kinds.flatMap((kind) => {
    const words = (kind.template.match(WORD) ?? []).filter((word) => word !== '#');
    if (2 * words.filter((word) => isShared.get(word)).length < words.length) return [];
    return { kind, template: kind.template.replace(WORD, (word) => (isShared.get(word) ? word : '#')) };
  });
  const groups = Map.groupBy(general, ({ kind: { level, frame }, template }) => kindKey({ level, frame, template }));
  const variants = [...groups.values()].filter(({ length }) => length >= minVariants).flat();
  return new Map(variants.map(({ kind, template }) => [kind, template]));
}
