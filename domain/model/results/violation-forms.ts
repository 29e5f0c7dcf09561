/** Parses the forms of violations that users' files name. */

import { didYouMean } from '../../../util/did-you-mean.ts';
import { UserError, unknownName } from '../../../util/errors.ts';
import { definitionOf, isPropertyName, propertiesWhere } from '../properties/catalogue.ts';
import type { Expectation } from './expectation.ts';

export const VIOLABLE_PROPERTIES = propertiesWhere(({ forms }) => Object.keys(forms).length > 0);

/** `property` may be written as `PROTOCOL/PROPERTY`. The first form is the default. */
export function formsOf(property: string): string[] {
  const name = property.slice(property.lastIndexOf('/') + 1);
  return isPropertyName(name) ? Object.keys(definitionOf(name).forms) : [];
}

/**
 * Parses the value of one key of `expect`: a reason, a mapping with `form` and `reason`, or a list of such mappings.
 */
export function parseExpectations(property: string, value: unknown): Expectation[] {
  if (formsOf(property).length === 0) {
    const hint = 'hearsay list properties names them';
    throw unknownName('expect needs a property that can be violated', property, VIOLABLE_PROPERTIES, hint);
  }
  const items: unknown[] = Array.isArray(value) && value.length > 0 ? value : [value];
  const parsed = items.map((item) => parseExpectation(property, item));
  const repeated = parsed.find(({ form }, index) => parsed.findIndex((other) => other.form === form) < index);
  if (repeated === undefined) return parsed;
  throw new UserError(`a form of ${property} is expected twice`, repeated.form, 'give each form one reason');
}

function parseExpectation(property: string, item: unknown): Expectation {
  const forms = formsOf(property);
  const fields = typeof item === 'object' && item !== null ? item : { reason: item };
  const { form: written = forms[0], reason, ...others } = fields as Record<string, unknown>;
  const form = typeof written === 'string' ? written.toLowerCase() : written;
  const example = (name: unknown): string => `write ${property}: { form: ${name}, reason: "why it is accepted" }`;
  const [other] = Object.keys(others);
  if (other !== undefined) {
    const hint = didYouMean(other, ['form', 'reason']) + example(forms.includes(other) ? other : forms[0]);
    throw new UserError('an expected failure has an unknown key', other, hint);
  }
  if (typeof form !== 'string' || !forms.includes(form)) {
    const given = typeof form === 'string' ? form : JSON.stringify(form);
    throw unknownName(`${property} has no such form`, given, forms, `use one of: ${forms.join(', ')}`);
  }
  const text = typeof reason === 'string' ? reason.replace(/\s+/g, ' ').trim() : '';
  // `ghosts: removed-member` is meant as a form, and must not accept the default one.
  if (text !== '' && !forms.includes(text.toLowerCase())) return { property, form, reason: text };
  throw new UserError('an expected failure needs a reason', JSON.stringify(reason) ?? '', example(text || form));
}
