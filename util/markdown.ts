/** Escapes text for GitHub-flavoured Markdown. */

/**
 * Escapes inline text, as in a heading or table cell. A tilde between spaces and an underscore within a word need no
 * escape.
 */
export function markdownText(line: string): string {
  return line.replace(/[\\`*[\]<>|&#$]|(?<! )~|~(?! )|(?<![a-z0-9])_|_(?![a-z0-9])/gi, '\\$&');
}

/** Returns a fence of backticks that is longer than any in `text`. */
function fenceFor(text: string, minLength: number): string {
  return '`'.repeat(Math.max(minLength, ...(text.match(/`+/g) ?? []).map(({ length }) => length + 1)));
}

/** Formats one line as inline code. */
export function markdownCode(line: string): string {
  const fence = fenceFor(line, 1);
  return fence.length === 1 ? fence + line + fence : `${fence} ${line} ${fence}`;
}

export function markdownCodeBlock(text: string): string {
  const fence = fenceFor(text, 3);
  return `${fence}\n${text}\n${fence}`;
}
