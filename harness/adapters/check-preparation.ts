/** Validates the fields of an adapter's `preparation`. */

import type { Dependency } from '../../domain/model/system.ts';
import type { SystemWith } from '../../domain/model/systems/system-capabilities.ts';
import { UserError } from '../../util/errors.ts';
import { checkFields, type FieldRules, HOST_NAME, isObject, isText } from './check-fields.ts';

const FIELDS: FieldRules<Dependency> = {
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
  for (const [name, dependency] of Object.entries(dependsOn)) {
    if (!HOST_NAME.test(name)) {
      const what = "a dependency's name must have up to 32 lowercase letters, digits and hyphens";
      throw new UserError(what, name, 'use a name such as database');
    }
    checkFields(`dependency ${name}`, dependency, FIELDS, path);
  }
}
