/** The manual, the examples and the programs' messages must work for someone who has only node_modules/hearsay. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { deadLinks, pagesNamedIn } from './links.testkit.ts';
import { packedFiles } from './packed.testkit.ts';

const packed = await packedFiles();
const isPacked = (path: string): boolean => packed.some((file) => `${file}/`.startsWith(path.replace(/\/?$/, '/')));

const texts = packed
  .filter((path) => !path.endsWith('.png'))
  .map((path) => ({ path, text: readFileSync(path, 'utf8') }));
const pages = texts.filter(({ path }) => path.endsWith('.md'));

const findIn = (
  files: typeof texts,
  find: (text: string, path: string) => readonly string[] | null | undefined,
): string[] => files.flatMap(({ path, text }) => (find(text, path) ?? []).map((found) => `${path}: ${found}`));

/** Without `--no`, npx downloads a package that is not installed. */
const REGISTRY_FETCH =
  /\b(?:npx|bunx|(?:p?npm|yarn) (?:install|i|add|exec|x|dlx|update))(?: (?!--no )-[\w-]+)* hearsay(?![\w/-]|\.\w)/g;

/** Returns the lines with a command that works only in a checkout, unless they say so. */
function checkoutCommands(text: string): string[] {
  const script = /npm run (?!build\b)[\w-]/;
  const path =
    /\b(?:npx|node|sh|cp|docker|kubectl|go build) (?:[^`]*[ =])?(?:\.\/)?(?:(?:examples|corpus|docker)\/|dist\/cli|slo\.yaml)/;
  return text.split('\n').filter((line) => (script.test(line) || path.test(line)) && !line.includes('checkout'));
}

test('every link and anchor resolves within the package', () => {
  expect(pages.length).toBeGreaterThan(30);
  expect(findIn(pages, (text, path) => deadLinks(path, text, isPacked))).toEqual([]);
  expect(deadLinks('docs/page.md', '[a](../harness/model/system.ts) [b](../examples)', isPacked)).toHaveLength(1);
});

test('every page that a message or template names is in the package', () => {
  const code = texts.filter(({ path }) => !path.endsWith('.md'));
  expect(findIn(code, pagesNamedIn).length).toBeGreaterThan(5);
  expect(findIn(code, (text) => pagesNamedIn(text).flatMap((page) => deadLinks('.', `[](${page})`, isPacked)))).toEqual(
    [],
  );
});

test('every path in node_modules/hearsay exists there', () => {
  const namedIn = (text: string) => text.match(/(?<=node_modules\/hearsay\/)[\w./-]*\w/g) ?? [];
  expect(findIn(texts, namedIn).length).toBeGreaterThan(20);
  expect(findIn(texts, (text) => namedIn(text).filter((path) => !isPacked(path)))).toEqual([]);
});

test('no command in the manual or the examples needs a checkout without saying so', () => {
  expect(
    checkoutCommands('npm run tool -- hunt\nnpx --no hearsay replay corpus/a.json\nsh examples/a.sh'),
  ).toHaveLength(3);
  const forUsers = texts.filter(({ path }) => /^(docs|examples|corpus)\//.test(path));
  expect(findIn(forUsers, checkoutCommands)).toEqual([]);
});

test('nothing makes npm fetch the name hearsay from a registry', () => {
  expect('npx hearsay; npx -y hearsay; npm i -D hearsay@1; npx --no hearsay'.match(REGISTRY_FETCH)).toHaveLength(3);
  expect(findIn(texts, (text) => text.match(REGISTRY_FETCH))).toEqual([]);
});

test("every Go file is in a module of its own, and so not part of the user's ./...", () => {
  const modules = packed.filter((path) => path.endsWith('/go.mod')).map((path) => path.replace(/go\.mod$/, ''));
  const sources = packed.filter((path) => path.endsWith('.go'));
  expect(sources.length).toBeGreaterThan(10);
  expect(sources.filter((path) => !modules.some((directory) => path.startsWith(directory)))).toEqual([]);
});

test('every bundled package has its licence in the package, and those of a page in its script', () => {
  const textOf = (file: string): string => texts.find(({ path }) => path === `dist/${file}`)?.text ?? '';
  // esbuild names the source of each part of a bundle that is not minified.
  const bundled = texts
    .filter(({ path }) => path.startsWith('dist/'))
    .flatMap(({ text }) =>
      [...text.matchAll(/^ *\/\/ \S*node_modules\/((?:@[^/]+\/)?[^/]+)\/\S+$/gm)].map(([, name]) => name),
    );
  const notices = textOf('THIRD-PARTY-LICENSES.txt');
  expect(new Set(bundled).size).toBeGreaterThan(30);
  expect([...new Set([...bundled, 'vega', 'd3-scale'])].filter((name) => !notices.includes(`=== ${name} `))).toEqual(
    [],
  );
  expect(textOf('play.js')).toMatch(/=== pure-rand .*\n[\s\S]*Permission is hereby granted/);
});

test('the SBOM has each bundled package once, in its locked version', () => {
  const { metadata, components } = JSON.parse(texts.find(({ path }) => path === 'dist/sbom.cdx.json')?.text ?? '');
  const listed: string[] = components.map(({ purl }: { purl: string }) => decodeURIComponent(purl));
  const notices = readFileSync('dist/THIRD-PARTY-LICENSES.txt', 'utf8').matchAll(/^=== (\S+) (\S+) \(/gm);
  expect(listed).toEqual([...new Set([...notices].map(([, name, version]) => `pkg:npm/${name}@${version}`))]);
  for (const name of ['execa', '@noble/hashes', 'vega-lite'] as const)
    expect(listed).toContain(`pkg:npm/${name}@${manifest.devDependencies[name]}`);
  expect(metadata.component.purl).toBe(`pkg:npm/hearsay@${manifest.version}`);
});

test('installing the package downloads nothing that it bundles', () => {
  const bundled = readFileSync('dist/THIRD-PARTY-LICENSES.txt', 'utf8').match(/(?<=^=== )\S+/gm);
  expect(bundled).toContain('execa');
  const downloaded = Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies });
  expect(downloaded.filter((name) => bundled?.includes(name))).toEqual([]);
});
