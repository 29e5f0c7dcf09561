/** Makes `text` one word for a POSIX shell. */
export const singleQuote = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** Quotes `text` only if it contains special characters. */
export const shellQuote = (text: string): string => (/^[\w./,:-]+$/.test(text) ? text : singleQuote(text));
