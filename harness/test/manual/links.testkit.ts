import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export const DIRECTORIES = [
  'corpus',
  'docker',
  'docs',
  'examples',
  'go',
  'harness',
  'domain',
  'programs',
  'util',
  'extensions',
  'tools',
  'impl',
  'nemesis',
  'reports',
  'workloads',
];

/** Returns the files at the root of the checkout, and everything in its own directories. */
export const sourceFiles = (): string[] => [
  ...readdirSync('.').filter((name) => name.includes('.')),
  ...DIRECTORIES.flatMap((dir) =>
    readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((name) => join(dir, name)),
  ),
];

/** Returns the anchors that GitHub generates for a page's headings. */
function anchorsOf(text: string): string[] {
  return [...text.replace(/^```.*?^```/gms, '').matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .replace(/\s/g, '-'),
  );
}

/** Returns the relative links in a page's text that lead to no file or heading. Paths are relative to the checkout. */
export function deadLinks(page: string, text: string, exists: (path: string) => boolean = existsSync): string[] {
  const links = [...text.matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, link = '']) => link);
  return links.filter((link) => {
    const [path = '', anchor] = link.split('#');
    const target = join(dirname(page), path);
    if (path !== '' && !exists(target)) return true;
    return anchor !== undefined && !anchorsOf(path === '' ? text : readFileSync(target, 'utf8')).includes(anchor);
  });
}

/** Returns the pages of the manual that a text names, with their anchors. A template may begin with `${docs}`. */
export const pagesNamedIn = (text: string): string[] =>
  text.replace(/\$\{docs\}/g, 'docs').match(/(?<=^|[^\w/]|(?:hearsay|\}|\.)\/)docs\/[\w/-]+\.md(?:#[\w-]+)?/g) ?? [];
