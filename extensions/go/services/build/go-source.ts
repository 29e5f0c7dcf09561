/** What a declaration says about its Go program. */
import { dirname, isAbsolute, normalize, resolve } from 'node:path';
import type { GoSource as DeclaredSource, Patches } from '../../../../domain/model/system.ts';
import { type GoSource, isPublished } from '../../../../domain/model/systems/go-source.ts';
import { UserError, unknownName } from '../../../../util/errors.ts';

export type { Patches };

const isText = (value: unknown): value is string => typeof value === 'string' && value !== '';
const isImportPath = (value: unknown): boolean => isText(value) && /^\w[\w.~/+-]*$/.test(value);
const isInside = (path: string): boolean => !isAbsolute(path) && !/^\.\.?(\/|$)/.test(normalize(path));
const isListOf = (value: unknown, isItem: (item: unknown) => boolean) => Array.isArray(value) && value.every(isItem);
const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && [Object.prototype, null].includes(Object.getPrototypeOf(value));
const isFiles = (value: unknown, isContent: (content: unknown) => boolean): boolean =>
  isRecord(value) && Object.entries(value).every(([path, content]) => isInside(path) && isContent(content));
const isReplacement = (pair: unknown): boolean =>
  Array.isArray(pair) && pair.length === 2 && isText(pair[0]) && typeof pair[1] === 'string';
const isFilePatch = (patch: unknown): boolean => typeof patch === 'string' || isListOf(patch, isReplacement);

type Field = readonly [isValid: (value: unknown) => boolean, expected: string, example: string];

const FIELDS: Readonly<Record<keyof DeclaredSource, Field>> = {
  package: [isText, 'a directory or import/path@version', "'./cmd/server'"],
  module: [isImportPath, 'a module path', "'example.com/library'"],
  cover: [(value) => isListOf(value, isImportPath), 'a list of import paths', "['example.com/server/cluster/...']"],
  glue: [(value) => isText(value) && value.endsWith('.go'), 'the path of a .go file', "'./glue.go'"],
  files: [
    (value) => isFiles(value, (content) => typeof content === 'string'),
    'an object of contents by path within the module',
    "{ 'ui/index.html': '' }",
  ],
  patches: [
    (value) => isRecord(value) && Object.values(value).every((files) => isFiles(files, isFilePatch)),
    'an object of changes by module and by path within it',
    "{ 'example.com/dep': { 'a.go': 'content', 'b.go': [['old', 'new']] } }",
  ],
  tags: [
    (value) => isListOf(value, (tag) => isText(tag) && /^[\w.]+$/.test(tag)),
    'a list of build tags',
    "['purego']",
  ],
};

/** Validates the field `go` of the declaration in `file`, to which its paths are relative. Throws a UserError. */
export function resolveGoSource(go: unknown, file: string): GoSource {
  const fields = isRecord(go) ? go : { package: go };
  const known = Object.keys(FIELDS);
  const unknown = Object.keys(fields).find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw unknownName('go has an unknown field', unknown, known, `fields: ${known.join(', ')}`);
  for (const [name, [isValid, expected, example]] of Object.entries(FIELDS)) {
    if (isValid(fields[name]) || (fields[name] === undefined && name !== 'package')) continue;
    const [field, key] = fields === go ? [`go.${name}`, name] : ['go', 'go'];
    throw new UserError(`${field} must be ${expected}`, file, `for example, ${key}: ${example}`);
  }
  const source = fields as unknown as GoSource;
  const pathOf = (path: string): string => resolve(dirname(file), path);
  return {
    ...source,
    package: isPublished(source.package) ? source.package : pathOf(source.package),
    glue: source.glue && pathOf(source.glue),
  };
}
