/** Validates the fields of an adapter's `preparation`. */
import { UserError, unknownName } from '../model/errors.ts';
import type { Dependency } from '../model/system.ts';
import type { SystemWith } from '../model/systems/system-capabilities.ts';

/** It is also the name of a host, an image and a log. */
const NAME = /^[a-z]([a-z\d-]{0,30}[a-z\d])?$/;

const isText = (value: unknown): boolean => typeof value === 'string';
const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null && !Array.isArray(value);

const FIELDS: Record<keyof Dependency, readonly [expected: string, isValid: (dependency: Dependency) => boolean]> = {
  program: ['the name or path of an executable', ({ program, image }) => isText(program) && Boolean(program || image)],
  command: ['a function', ({ command }) => typeof command === 'function'],
  port: ['a number from 1 to 65535', ({ port }) => Number.isInteger(port) && port > 0 && port < 65_536],
  setUp: ['a function', ({ setUp }) => setUp === undefined || typeof setUp === 'function'],
  image: ['the name of an image', ({ image }) => image === undefined || (isText(image) && image !== '')],
  dataFolders: ['a list of paths', ({ dataFolders = [] }) => Array.isArray(dataFolders) && dataFolders.every(isText)],
};

/** Throws a UserError. `path` is that of the adapter's module. */
export function checkPreparation({ prepareCluster, dependsOn = {} }: SystemWith<'preparation'>, path: string): void {
  if (prepareCluster !== undefined && typeof prepareCluster !== 'function')
    throw new UserError(
      "the adapter's prepareCluster is not a function",
      path,
      'write prepareCluster: () => ({ ... })',
    );
  if (!isObject(dependsOn) || !Object.values(dependsOn).every(isObject)) {
    const hint = 'write dependsOn: { NAME: { program, command, port } }';
    throw new UserError("the adapter's dependsOn must have an object for each dependency", path, hint);
  }
  const known = Object.keys(FIELDS);
  for (const [name, dependency] of Object.entries(dependsOn)) {
    if (!NAME.test(name)) {
      const what = "a dependency's name must have up to 32 lowercase letters, digits and hyphens";
      throw new UserError(what, name, 'use a name such as database');
    }
    const unknown = Object.keys(dependency).find((key) => !known.includes(key));
    if (unknown !== undefined)
      throw unknownName(`unknown field in the dependency ${name}`, unknown, known, `use ${known.join(', ')}`);
    for (const [field, [expected, isValid]] of Object.entries(FIELDS))
      if (!isValid(dependency))
        throw new UserError(`the dependency ${name} has no valid ${field}`, path, `give ${expected}`);
  }
}
