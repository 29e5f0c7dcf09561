/** Finds the values in a text whose format is not known: JSON, XML, or lines as in YAML, TOML and .env files. */
import { attempt } from './attempt.ts';

/** `keys` lead to the value, outermost first. */
export type Field = readonly [keys: readonly string[], value: string];

const LINE = /^[ \t-]*(?:export )?["']?(\w[\w.-]*)["']?[ \t]*(?:=|:[ \t])(.*)$/gm;
const QUOTED = /["']([\w.-]+)["']\s*:\s*("(?:[^"\\]|\\.)*"|'[^']*')/g;
const ELEMENT = /<([\w.-]+)>([^<]+)<\//g;

/** Returns undefined unless the text is a JSON object or array. */
export function jsonFields(text: string): Field[] | undefined {
  return /^\s*[[{]/.test(text) ? attempt(() => leavesOf(JSON.parse(text.trim()), [])) : undefined;
}

export function leavesOf(data: unknown, keys: readonly string[]): Field[] {
  if (typeof data !== 'object' || data === null) return [[keys, String(data)]];
  return Object.entries(data).flatMap(([key, item]) => leavesOf(item, Array.isArray(data) ? keys : [...keys, key]));
}

export function textFields(text: string): Field[] {
  // A single line with a colon or an equals sign is more often a sentence or a command.
  const patterns = [...(text.includes('\n') ? [LINE] : []), QUOTED, ELEMENT];
  return patterns.flatMap((pattern) =>
    Array.from(text.matchAll(pattern), ([, key = '', value = '']): Field => [[key], value.replace(/\s#.*/, '').trim()]),
  );
}
