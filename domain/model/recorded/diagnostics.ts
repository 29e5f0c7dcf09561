/** The text of `diagnostics.txt`: the stacks, threads and sockets of members at the end of a failed run. */

/** Texts by title. */
export type Sections = Readonly<Record<string, string>>;

export const formatDiagnostics = (member: string, sections: Sections): string =>
  Object.entries(sections)
    .map(([title, text]) => `=== ${member}: ${title.replace(/\s+/g, ' ')} ===\n${text.trim()}\n\n`)
    .join('');

export function parseDiagnostics(text: string): { member: string; title: string; text: string }[] {
  const headings = [...text.matchAll(/^=== (\S+): (.*) ===\r?$/gm)];
  return headings.map(({ 0: heading, 1: member = '', 2: title = '', index }, at) => ({
    member,
    title,
    text: text.slice(index + heading.length, headings[at + 1]?.index).trim(),
  }));
}
