/**
 * Splits Go source into declarations, lines and tokens. Comparing two versions of a file needs no more syntax than
 * that.
 */

export interface Token {
  readonly text: string;
  readonly line: number;
  /** In bytes from 1, as Go counts. */
  readonly column: number;
}

/** The tokens that begin on one line. There is at least one. */
export interface CodeLine {
  readonly number: number;
  readonly tokens: readonly Token[];
  /** Equal for lines that mean the same, whatever their indentation and comments. */
  readonly text: string;
}

export interface Declaration {
  readonly isFunction: boolean;
  /** Empty for a group in parentheses. */
  readonly name: string;
  /** The type of a method's receiver. */
  readonly receiver: string | undefined;
  readonly lines: readonly CodeLine[];
}

const TOKEN =
  /\/\/.*|\/\*[\s\S]*?\*\/|`[^`]*`|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|[\w\x80-\xff]+|[-+*%&|^<>=!:]+|[^ \t\r\n]/g;
/** Comments that the compiler reads. */
const DIRECTIVE = /^\/\/go:(?!generate)/;
const KEYWORD = /^(package|import|func|var|const|type|\/\/go:.*)$/;
const BOM = /^\xef\xbb\xbf/;

export const isIdentifier = (text: string): boolean => /^[A-Za-z_\x80-\xff]/.test(text);

/** Returns the change of the nesting depth. */
export const nestingOf = (text: string): number => Number(/^[{([]$/.test(text)) - Number(/^[})\]]$/.test(text));

function tokenLinesOf(source: string): Token[][] {
  const bytes = Buffer.from(source).toString('latin1').replace(BOM, '   ');
  const lines: Token[][] = [];
  let [line, lineStart, lineEnd] = [1, 0, bytes.indexOf('\n')];
  for (const { 0: text, index } of bytes.matchAll(TOKEN)) {
    for (; lineEnd >= 0 && lineEnd < index; lineEnd = bytes.indexOf('\n', lineStart)) {
      line++;
      lineStart = lineEnd + 1;
    }
    if (/^\/[/*]/.test(text) && !DIRECTIVE.test(text)) continue;
    if (lines.at(-1)?.[0]?.line !== line) lines.push([]);
    lines.at(-1)?.push({ text: text.replaceAll('\r', ''), line, column: index - lineStart + 1 });
  }
  return lines;
}

/**
 * Imports that a line uses become a part of its text, so that a function means the same in every file. The others are
 * declarations.
 */
export function declarationsOf(source: string): Declaration[] {
  const groups: Token[][][] = [];
  let depth = 0;
  for (const tokens of tokenLinesOf(source)) {
    if (groups.length === 0 || (depth === 0 && KEYWORD.test(tokens[0]?.text ?? ''))) groups.push([]);
    groups.at(-1)?.push(tokens);
    for (const { text } of tokens) depth += nestingOf(text);
  }
  const keywordOf = (group: Token[][]): string => group[0]?.[0]?.text ?? '';
  const imports = groups.filter((group) => keywordOf(group) === 'import').flat();
  const importsByName = new Map(imports.map((tokens) => [importedName(tokens), tokens]));
  const unused = new Set(imports.filter((tokens) => pathOf(tokens) !== undefined));
  const lineOf = (tokens: Token[]): CodeLine => {
    const texts = tokens.map(({ text }, at) => {
      const isQualifier = tokens[at + 1]?.text === '.' && tokens[at - 1]?.text !== '.';
      const imported = isQualifier ? importsByName.get(text) : undefined;
      if (imported === undefined) return text;
      unused.delete(imported);
      return `${text}=${pathOf(imported)}`;
    });
    return { number: tokens[0]?.line ?? 0, tokens, text: texts.join(' ') };
  };
  const declarations = groups
    .filter((group) => !['package', 'import'].includes(keywordOf(group)))
    .map((group) => declarationOf(group.map(lineOf)));
  const otherImports = [...unused].map((tokens) => tokens.filter(({ text }) => text !== 'import'));
  return [{ isFunction: false, name: '', receiver: undefined, lines: otherImports.map(lineOf) }, ...declarations];
}

const pathOf = (tokens: readonly Token[]): string | undefined => tokens.find(({ text }) => /^["`]/.test(text))?.text;

function importedName(tokens: readonly Token[]): string | undefined {
  const alias = tokens.find(({ text }) => text !== 'import' && isIdentifier(text))?.text;
  return alias ?? /(\w+)(?:[./]v\d+)?.$/.exec(pathOf(tokens) ?? '')?.[1];
}

function declarationOf(lines: readonly CodeLine[]): Declaration {
  const text = lines.map((line) => line.text).join(' ');
  const [, keyword, receiver, name = ''] =
    /^(\S+) (?:\( (?:\S+ )??(?:\* )?(\S+) (?:\[ [^\]]*\] )?\) )?(\S+)/.exec(text) ?? [];
  const isFunction = keyword === 'func';
  return { isFunction, name: isIdentifier(name) ? name : '', receiver: isFunction ? receiver : undefined, lines };
}
