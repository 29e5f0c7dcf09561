/** Validators for incoming data. They never throw. */

/** Returns whether `value` is an object other than an array. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns an object for destructuring; any other value has no fields. */
export function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return isRecord(value) ? value : {};
}

/** Returns whether `value` is an integer in [min, max]. */
export function isIntegerIn(value: unknown, min: number, max: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;
}

/**
 * Returns `raw` if it has a known kind `k` and exactly that kind's fields, each passing its check. `optional` names one
 * extra field that any kind may have, which the caller must validate.
 */
export function exactMessage<Message extends { readonly k: string }, Field extends string>(
  raw: unknown,
  fieldsByKind: Readonly<Record<Message['k'], readonly Field[]>>,
  checks: Readonly<Record<Field, (value: unknown) => boolean>>,
  optional?: string,
): Message | undefined {
  if (!isRecord(raw)) return undefined;
  const kind = raw.k;
  if (typeof kind !== 'string' || !Object.hasOwn(fieldsByKind, kind)) return undefined;
  const required: readonly Field[] = fieldsByKind[kind as Message['k']];
  const optionalCount = optional !== undefined && Object.hasOwn(raw, optional) ? 1 : 0;
  if (Object.keys(raw).length !== required.length + 1 + optionalCount) return undefined;
  for (const field of required) if (!Object.hasOwn(raw, field) || !checks[field](raw[field])) return undefined;
  return raw as Message;
}
