/**
 * JSON whose numbers survive a round trip as they were written. A literal that JavaScript would change, such as
 * 7542844665238650881 or 1.0, is held as a tagged string. Unlike the wrapper objects of JSON libraries, that passes
 * through MessagePack and worker threads.
 */

/** A Unicode noncharacter. A string of the input that starts with it gets a second one. */
const TAG = '\ufdd0';
const MAY_CHANGE = /\d{16}|\d[.e]|-0|\ufdd0|\\ufdd0/i;
const TOKEN = /"(?:\ufdd0|\\ufdd0)?|\\.|-?\d[\d.e+-]*/gi;
const TAGGED = /(?<!\\)"\ufdd0(?:\ufdd0|([^"]*)")/g;

/** Returns the value that `stringifyExact` writes as the number `literal`. */
export const exactNumber = (literal: string): number | string =>
  String(Number(literal)) === literal && Math.abs(Number(literal)) <= Number.MAX_SAFE_INTEGER
    ? Number(literal)
    : TAG + literal;

/** Returns the literal of a tagged number, or undefined for any other value. */
export const literalOf = (value: unknown): string | undefined =>
  typeof value === 'string' && value[0] === TAG && value[1] !== TAG ? value.slice(1) : undefined;

/** Throws as JSON.parse does. */
export function parseExact(text: string): unknown {
  const rounded: unknown = JSON.parse(text);
  if (!MAY_CHANGE.test(text)) return rounded;
  let isInString = false;
  const tagged = text.replace(TOKEN, (token) => {
    if (token[0] !== '"') return isInString ? token : JSON.stringify(exactNumber(token));
    isInString = !isInString;
    return token.length > 1 ? token + TAG : token;
  });
  return tagged === text ? rounded : JSON.parse(tagged);
}

/** Restores the tagged numbers in JSON text. */
export const withLiterals = (json: string): string =>
  json.replace(TAGGED, (_, literal?: string) => literal ?? `"${TAG}`);

export const stringifyExact = (value: unknown): string => withLiterals(JSON.stringify(value));

/**
 * Converts tagged numbers to JavaScript's, so that they compare by value. An integer beyond 53 bits becomes what
 * `large` makes of its digits.
 */
export function withPlainNumbers<T>(value: T, large: (digits: string) => number | string): T {
  const convert = (item: unknown): unknown => {
    if (Array.isArray(item)) return item.map(convert);
    if (typeof item === 'object' && item !== null)
      return Object.fromEntries(Object.entries(item).map(([key, inner]) => [key, convert(inner)]));
    const literal = literalOf(item);
    if (literal === undefined) return item;
    return /^-?\d{16,}$/.test(literal) ? large(literal) : Number(literal);
  };
  return convert(value) as T;
}
