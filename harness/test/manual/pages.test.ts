/** The manual's size and form, and the ways into it from messages. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { COLUMNS, code, expectGenerated, table } from './generated.testkit.ts';
import { deadLinks, pagesNamedIn, sourceFiles } from './links.testkit.ts';

const read = (path: string): string => readFileSync(path, 'utf8');
const files = sourceFiles();
const pages = files.filter((path) => path.endsWith('.md'));
const pagesIn = (...prefixes: string[]) => pages.filter((page) => prefixes.some((prefix) => page.startsWith(prefix)));

/** Returns the lines of prose that are too long. Code, tables and a single long word cannot be wrapped. */
const longLines = (text: string): string[] =>
  text
    .replace(/^ *```.*?^ *```/gms, '')
    .replace(/\n(\n {4}.*)+/g, '')
    .split('\n')
    .filter((line) => line.length > COLUMNS && !/^ *(\||!\[|\S+$)/.test(line));

test('prose is wrapped', () => {
  const long = 'word '.repeat(25);
  expect(longLines(`${long}\n\n    ${long}\n\n| ${long}\n\n- a\n  - b\n    ${long}`)).toHaveLength(2);
  const checked = pagesIn(
    'docs/',
    'corpus/',
    'examples/',
    'README.md',
    'CHANGELOG.md',
    'ARCHITECTURE.md',
    'CONTRIBUTING.md',
  );
  expect(checked.flatMap((page) => longLines(read(page)).map((line) => `${page}: ${line}`))).toEqual([]);
});

test('only one page has a table of exit codes', () => {
  expect(pages.filter((page) => /^\| (exit )?code \|/m.test(read(page)))).toEqual(['docs/reference/commands.md']);
});

test("the manual's first page leads to every other", () => {
  const index = read('docs/README.md');
  const unlisted = pagesIn('docs/').filter((page) => !index.includes(`](${page.replace('docs/', '')})`));
  expect(unlisted).toEqual(['docs/README.md']);
});

test('every extension that users meet has one page', () => {
  const met = readdirSync('extensions').filter((name) => !['sandbox', 'builtins.ts'].includes(name));
  expect(readdirSync('docs/extensions')).toEqual(met.map((name) => `${name}.md`));
});

test('every page that a message, template, schema or comment names exists', () => {
  const named = files
    .filter(
      (path) => /\.(m?[jt]s|go|rs|py|sh|ya?ml|schema\.json|md)$/.test(path) && !/\.test\.ts$|\/compat\//.test(path),
    )
    .flatMap((path) => pagesNamedIn(read(path)).map((page) => ({ path, page })));
  expect(named.map(({ path }) => path)).toContain('harness/cli/scaffold/adapter-template.ts');
  expect(named.filter(({ page }) => deadLinks('.', `[](${page})`).length > 0)).toEqual([]);
});

test("the manual lists the action's inputs", async () => {
  const inputs: Record<string, { description: string; default?: string }> = parse(read('action.yml')).inputs;
  const rows = Object.entries(inputs).map(([name, input]) => [
    code(name),
    input.default ? code(input.default) : '',
    input.description,
  ]);
  await expectGenerated('docs/reference/ci.md', { inputs: table(['input', 'default', 'meaning'], rows) });
});
