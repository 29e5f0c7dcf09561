/** Reads the fields of the untyped values in a history. */
import type { Data } from '../../impl/protocol.ts';

export type DataFields = { readonly [key: string]: Data | undefined };

export function isRecord(value: Data | undefined): value is DataFields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns the fields of a record. Any other value has none. */
export const fieldsOf = (value: Data | undefined): DataFields => (isRecord(value) ? value : {});
