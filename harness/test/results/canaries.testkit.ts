/** Runs the CLI in a project whose environment and settings hold made-up secrets, and searches for them. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import type { TestContext } from 'vitest';
import { split } from '../../../util/rng.ts';

export const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

export function canaryProject({ task, onTestFinished }: Pick<TestContext, 'task' | 'onTestFinished'>) {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-canary-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const random = split(process.env.CANARY_SEED ?? '1', task.name);
  const pick = (from: string): string => from.charAt(Math.floor(random.next() * from.length));
  // The search is for the words of a canary, so it also finds one that is escaped or cut short.
  const words: string[] = [];
  const word = (): string => {
    words.push(Array.from({ length: 8 }, () => pick('ghjklmnpqrstvwxz')).join(''));
    return words.at(-1) ?? '';
  };
  const token = (): string => `${word()}${pick(`"'<&\\*$é`)}7${word()}${pick('+/=_|')}${word()}`;
  const url = (): string => `postgres://app:${word()}@db/main`;
  const settings = { authToken: token(), password: word(), store: url() };
  const env = {
    GOSSIP_KEY: token(),
    DB_PASSWORD: word(),
    DATABASE_URL: url(),
    HEARSAY_PASSWORD: token(),
    DB_CREDENTIALS: `admin\r\n${word()}!7`,
    APP_SECRETS: JSON.stringify({ user: 'admin', password: word() }),
    LICENCE_FILE: join(dir, 'licence'),
    TMPDIR: join(dir, 'tmp'),
  };
  mkdirSync(env.TMPDIR);
  mkdirSync(join(dir, 'runs'));
  writeFileSync(env.LICENCE_FILE, word());
  const read = (path: string): string => readFileSync(join(dir, path), 'utf8');
  const list = (path: string): string[] => readdirSync(join(dir, path), { recursive: true, encoding: 'utf8' });
  let printed = '';
  return {
    dir,
    env,
    read,
    list,
    settings,
    word,
    set: Object.entries(settings).flatMap(([key, value]) => ['--set', `beat.${key}=${value}`]),
    write: (path: string, text: string) => writeFileSync(join(dir, path), text),
    async hearsay(args: readonly string[], added: Record<string, string> = {}) {
      const options = { cwd: dir, env: { ...env, ...added }, all: true, reject: false } as const;
      const { exitCode, all, stdout } = await execa(
        process.execPath,
        [pathOf('../../../dist/cli.js'), ...args],
        options,
      );
      printed += all;
      return { code: exitCode, output: all, stdout };
    },
    /** Returns each place in the output and under runs/ that has a canary. Throws if there is a socket. */
    leaks(): string[] {
      const files = list('runs').filter((name) => !statSync(join(dir, 'runs', name)).isDirectory());
      const texts = [['terminal', printed], ...files.map((name) => [name, `${name} ${read(join('runs', name))}`])];
      return texts.flatMap(([name, text = '']) => {
        const at = text.search(words.join('|'));
        return at < 0 ? [] : `${name}: ${text.slice(Math.max(0, at - 80), at + 40)}`;
      });
    },
  };
}
