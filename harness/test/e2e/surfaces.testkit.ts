/** Reads what a person sees from the rendered text of a result, in each of its formats. */

export interface Surfaces {
  readonly terminal: string;
  readonly page: string;
  readonly markdown: string;
  readonly junit: string;
}

const ENTITIES: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', '#39': "'", apos: "'" };

export const fromMarkup = (markup: string): string =>
  markup
    .replace(/<(style|script|svg)\b.*?<\/\1>/gs, '')
    .replace(/<\/(p|li|h\d|td|th|dt|dd|summary)>|<p\b[^>]*>/g, '\n')
    .replace(/<[^>]*>/g, '')
    .replace(/&(#?\w+);/g, (entity, name: string) => ENTITIES[name] ?? entity)
    .replaceAll('\u00a0', ' ')
    .trim();

export const fromMarkdown = (markdown: string): string =>
  markdown.replace(/\\(.)|\*\*|`/g, (_, escaped?: string) => escaped ?? '').trim();

/** Returns the first group of each match. */
export const captures = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, found = '']) => found);

/** The titles of the findings that each format shows before anything is unfolded. */
export function firstScreens({ terminal, page, markdown }: Surfaces) {
  const [open = ''] = page.split(/<details class="more">|<\/header>/);
  return {
    terminal: captures(terminal, /^[✗?!-] (.*(?:\n {2}\S.*)*)/gm).map((title) => title.replaceAll('\n  ', ' ')),
    page: captures(open, /<li class="\w+"><span class="mark [^>]*>.<\/span> <b>(.*?)<\/b>/gs).map(fromMarkup),
    markdown: captures(markdown.split('<details>')[0] ?? '', /^- \S+ \*\*(.*)\*\*$/gm).map(fromMarkdown),
  };
}

export function junitCases(junit: string) {
  return [...junit.matchAll(/<testcase classname="hearsay\.(\w+)" name="([^"]*)">(.*?)<\/testcase>/gs)].map(
    ([, group = '', name = '', body = '']) => ({
      group,
      name: fromMarkup(name),
      isFailure: body.startsWith('<failure'),
      message: fromMarkup(/^<\w+[^>]* message="([^"]*)"/.exec(body)?.[1] ?? body),
      text: fromMarkup(body),
    }),
  );
}
