/** Validates the fields of one named part of an adapter, such as a group or a dependency. */
import { UserError, unknownName } from '../../util/errors.ts';

/** The names of such parts are also those of hosts, images and logs. */
export const HOST_NAME = /^[a-z]([a-z\d-]{0,30}[a-z\d])?$/;

export const isText = (value: unknown): boolean => typeof value === 'string';
export const isObject = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export type FieldRules<Part> = Record<keyof Part, readonly [expected: string, isValid: (part: Part) => boolean]>;

/** Throws a UserError. `path` is that of the adapter's module. */
export function checkFields<Part extends object>(
  label: string,
  part: Part,
  rules: FieldRules<Part>,
  path: string,
): void {
  const known = Object.keys(rules);
  const unknown = Object.keys(part).find((key) => !known.includes(key));
  if (unknown !== undefined)
    throw unknownName(`unknown field in the ${label}`, unknown, known, `use ${known.join(', ')}`);
  for (const [field, [expected, isValid]] of Object.entries<FieldRules<Part>[keyof Part]>(rules))
    if (!isValid(part)) throw new UserError(`the ${label} has no valid ${field}`, path, `give ${expected}`);
}
