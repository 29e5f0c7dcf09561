/** Resolves an adapter's named capabilities to the flat form, which is the only one that the rest of hearsay reads. */

import type { AnySystem } from '../../domain/model/system.ts';
import { CAPABILITY_FIELDS } from '../../domain/model/systems/system-capabilities.ts';
import { didYouMean } from '../../util/did-you-mean.ts';
import { UserError, unknownName } from '../../util/errors.ts';

const CAPABILITIES = Object.entries<readonly string[]>(CAPABILITY_FIELDS);

/** Returns where a field belongs. `name` and `program` are too common in an adapter's own data to be a mistake. */
function placeOf(field: string): string | undefined {
  if (['workloads', 'bounds', 'usualMembers', 'usualTimeMs'].includes(field)) return 'the top level';
  return CAPABILITIES.find(([, fields]) => fields.includes(field))?.[0];
}

/** Inherits from the adapter instead of copying it, because it may be a class instance, have getters or be frozen. */
export const withOverrides = (system: AnySystem, overrides: Partial<AnySystem>): AnySystem =>
  Object.create(system, Object.getOwnPropertyDescriptors(overrides));

/** Throws a UserError for a field that is given twice, or that its capability does not have. */
export function flattenAdapter(adapter: AnySystem): AnySystem {
  const flat = {};
  for (const [name, fields] of CAPABILITIES) {
    const capability = Reflect.get(adapter, name);
    if (typeof capability !== 'object' || capability === null || Array.isArray(capability)) continue;
    checkFieldNames(name, capability, fields);
    for (const field of fields.filter((each) => each in capability)) {
      if (Reflect.get(adapter, field) !== undefined)
        throw new UserError(`the adapter has both ${field} and ${name}.${field}`, undefined, 'remove one of them');
      const get = (): unknown => {
        const value = capability[field];
        return typeof value === 'function' ? value.bind(capability) : value;
      };
      Object.defineProperty(flat, field, { get, enumerable: true });
    }
  }
  return Object.keys(flat).length === 0 ? adapter : withOverrides(adapter, flat);
}

/**
 * An instance has state and helpers, and a flat adapter may keep its own data under a name such as `configuration`. In
 * those, a key is an error only if it resembles a field.
 */
function checkFieldNames(name: string, capability: object, fields: readonly string[]): void {
  const prototype = Object.getPrototypeOf(capability);
  const isInstance = prototype !== null && Object.getPrototypeOf(prototype) !== null;
  const keys = [...Object.keys(capability), ...(isInstance ? Object.getOwnPropertyNames(prototype) : [])];
  const isStrict = !isInstance && keys.some((key) => fields.includes(key));
  for (const key of keys.filter((each) => !fields.includes(each))) {
    const what = `unknown field in the adapter's ${name}`;
    if (placeOf(key) !== undefined) throw new UserError(what, key, `move it to ${placeOf(key)}`);
    const sameInitial = fields.filter((field) => field[0] === key[0]?.toLowerCase());
    if (isStrict || didYouMean(key, sameInitial) !== '')
      throw unknownName(what, key, fields, `use ${fields.join(', ')}`);
  }
}
