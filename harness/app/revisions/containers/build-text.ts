/** What the commands of a build do on the host, as far as their text shows. The engine's requests cannot tell that. */
import { homedir, tmpdir } from 'node:os';
import { tryGit } from '../git.ts';
import type { BuildLine } from '../isolation/build-lines.ts';
import { type NamedPath, namedPaths } from '../isolation/named-paths.ts';
import { realPathOf } from '../paths.ts';
import { isInside } from '../trees.ts';

export interface BuildText {
  readonly lines: readonly BuildLine[];
  readonly checkout: string;
  /** The content of the local settings. */
  readonly settings: string;
}

const isMountSource = ({ line: { text }, word, column }: NamedPath): boolean =>
  /^["']?:["']?[/$]/.test(text.slice(column + word.length)) ||
  /\b(source|src|device)=["']?$/.test(text.slice(0, column));
const isCreated = ({ line: { text }, column }: NamedPath): boolean => /\bmkdir [^;&|]*$/.test(text.slice(0, column));

/** Whether the lines name a path only to mount it. One that neither they nor Compose name is computed, and may be read too. */
export function isOnlyMounted({ lines, settings }: BuildText, path: string, isOfCompose: boolean): boolean {
  const assigned = [...settings.matchAll(/^(?:export )?(\w+) *[:?]?= *["']?([^"'\s]*)/gm)].map(
    ([, name, value = '']) => [name, value.replace(/^~/, homedir())],
  );
  const isGeneral = (each: string): boolean => [tmpdir(), homedir()].some((root) => isInside(realPathOf(root), each));
  const named = namedPaths(lines, { ...Object.fromEntries(assigned), ...process.env }).filter(
    (each) => isInside(each.path, path) || (isInside(path, each.path) && !isGeneral(each.path)),
  );
  return (isOfCompose || named.some(isMountSource)) && named.every((each) => isMountSource(each) || isCreated(each));
}

const LOOPBACK = String.raw`(localhost|127\.0\.0\.1|\[::1\])`;

/** Whether the lines name the loopback address or the port, or a file or variable has both. Publishing a port does not count. */
export async function connectsTo({ lines, checkout, settings }: BuildText, port: number): Promise<boolean> {
  const unpublished = (text: string): string => text.replace(/(\S+:)?\d+:\d+/g, '');
  const inLine = new RegExp(String.raw`${LOOPBACK}|\b${port}\b`);
  if (lines.some(({ text }) => inLine.test(unpublished(text)))) return true;
  const address = `${LOOPBACK}:${port}([^0-9:]|$)`;
  const texts = [...Object.values(process.env), settings];
  if (texts.some((text = '') => new RegExp(address).test(text))) return true;
  const others = [':/', ':/!*.md', ':/!*compose*.y*ml'];
  return !(await tryGit({ cwd: checkout }, 'grep', '-qIE', address, '--', ...others)).failed;
}
