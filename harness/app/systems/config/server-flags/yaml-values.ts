/** Reads YAML whose shape is not known in advance. */
import { type Document, parseDocument, visit } from 'yaml';
import { unresolved } from '../../../../../domain/model/systems/command-line.ts';
import { splitWords } from './variables.ts';

/**
 * Charts repeat labels, and kubectl accepts that. The parser's warnings are hidden, because they can quote a password.
 */
export const YAML_OPTIONS = { merge: true, uniqueKeys: false, logLevel: 'error' } as const;

/** Returns the content, with numbers as the text that was written. `expand` is applied to each value. */
export function contentOf(document: Document, expand = (text: string) => text): unknown {
  visit(document, {
    Scalar(key, node) {
      if (typeof node.value === 'number') node.value = node.source;
      else if (typeof node.value === 'string' && key !== 'key') node.value = expand(node.value);
    },
  });
  // The default of 100 is fewer than the services of a large cluster.
  return document.toJS({ maxAliasCount: 2000 });
}

/** Returns undefined if the text is not YAML. */
export function parseYaml(text: string, expand?: (text: string) => string): unknown {
  try {
    const document = parseDocument(text, YAML_OPTIONS);
    return document.errors.length > 0 ? undefined : contentOf(document, expand);
  } catch {
    return undefined;
  }
}

export function at(value: unknown, ...path: string[]): unknown {
  return path.reduce((inner, key) => (typeof inner === 'object' && inner ? Reflect.get(inner, key) : undefined), value);
}

export const listAt = (value: unknown, ...path: string[]): unknown[] => [at(value, ...path) ?? []].flat();

export const keysAt = (value: unknown, ...path: string[]): string[] => Object.keys(at(value, ...path) ?? {});

export function textAt(value: unknown, ...path: string[]): string {
  const found = at(value, ...path) ?? '';
  // YAML takes `{{ name }}` for a mapping.
  return typeof found === 'object' ? unresolved('template') : String(found);
}

export function wordsOf(value: unknown): string[] {
  if (Array.isArray(value)) return value.map((item) => textAt(item));
  return typeof value === 'string' ? splitWords(value) : [];
}
