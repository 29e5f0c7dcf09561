/** Finds the files of earlier releases. README.md describes them. */
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { enterProject } from '../../app/subjects/project.testkit.ts';

const PATHS = readdirSync(import.meta.dirname, { recursive: true, encoding: 'utf8' }).sort();

/** Returns the matching paths, each of which starts with its release. Throws if there is none. */
export function fixtures(pattern: RegExp): string[] {
  const paths = PATHS.filter((path) => pattern.test(path));
  if (paths.length === 0) throw new Error(`no fixture matches ${pattern}`);
  return paths;
}

export const fixturePath = (path: string): string => join(import.meta.dirname, path);
export const fixtureText = (path: string): string => readFileSync(fixturePath(path), 'utf8');
export const fixtureLines = (path: string): string[] => fixtureText(path).trim().split('\n');
export const fixtureJson = (path: string) => JSON.parse(fixtureText(path));

/** Enters a temporary directory in which `stored` is a copy of the fixture, until the test ends. */
export function enterCopyOf(path: string): void {
  enterProject({});
  cpSync(fixturePath(path), 'stored', { recursive: true });
}
