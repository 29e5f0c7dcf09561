/** All properties. Their names are in `impl`, the lowest layer, because the claims of protocols need them. */
import type { PropertyName } from '../../../impl/property-name.ts';
import { AVAILABILITY } from './availability.ts';
import { BROADCAST } from './broadcast.ts';
import { DATA } from './data.ts';
import type { PropertyDefinition } from './definition.ts';
import { MEMBERSHIP } from './membership.ts';
import { RUN } from './run.ts';

const ALL = { ...MEMBERSHIP, ...DATA, ...BROADCAST, ...AVAILABILITY, ...RUN } satisfies Record<PropertyName, unknown>;

export type { PropertyName };

export type Form = { [Name in PropertyName]: keyof (typeof ALL)[Name]['forms'] }[PropertyName];

export const PROPERTY_NAMES = Object.keys(ALL) as readonly PropertyName[];

export const isPropertyName = (name: string): name is PropertyName => Object.hasOwn(ALL, name);

/** For a name that may have no definition: one from a stored file, or of a result that is about no one property. */
export const uncheckedName = (name: string): PropertyName => name as PropertyName;

/** An unchecked name, or a misspelt one in an adapter, gets the defaults. */
export const definitionOf = (name: PropertyName): PropertyDefinition =>
  isPropertyName(name) ? ALL[name] : { doc: '', violated: `${name} was violated`, forms: {} };

export const propertiesWhere = (test: (definition: PropertyDefinition) => unknown): PropertyName[] =>
  PROPERTY_NAMES.filter((name) => test(ALL[name]));
