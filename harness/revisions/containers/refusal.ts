/** What a build in a clone may not ask of a container engine. */
import { excerptOf, UserError } from '../../../util/errors.ts';

/** With the value 1, the machine has nothing to lose, and what would be refused is passed on. */
export const DISPOSABLE_VARIABLE = 'HEARSAY_DISPOSABLE';

export const isDisposable = (): boolean => process.env[DISPOSABLE_VARIABLE] === '1';

const WAYS_OUT = `give --against an old binary or image that is already built, or set ${DISPOSABLE_VARIABLE}=1 on a disposable machine`;

/** `request` names the mount, network or privilege, as in "the host's network". */
export class RefusalError extends UserError {
  constructor(request: string, wayOut?: string) {
    const hint = wayOut === undefined ? WAYS_OUT : `${wayOut}, ${WAYS_OUT}`;
    super(`its build asks for ${excerptOf(request, 200)}, which is not allowed in a clone`, undefined, hint);
  }
}

/** Throws a RefusalError, unless the machine is disposable. The caller then leaves that part of the request as it is. */
export function refuse(request: string, wayOut?: string): void {
  if (!isDisposable()) throw new RefusalError(request, wayOut);
}

const isEmpty = (value: unknown): boolean =>
  typeof value === 'object' && value !== null ? Object.values(value).every(isEmpty) : !value;

/**
 * Refuses every field that has a value and is not listed in `allowed`. The engine reads field names in any case, so
 * another spelling of a listed name is refused too.
 */
export function allowOnly(
  fields: object | null | undefined,
  allowed: RegExp,
  describe: (field: string) => string,
): void {
  for (const [name, value] of Object.entries(fields ?? {}))
    if (!allowed.test(name) && !isEmpty(value))
      refuse(describe(value === true ? name : `${name} ${JSON.stringify(value)}`));
}

/** Matches exactly the names in a text. */
export const namesIn = (text: string): RegExp => new RegExp(`^(${text.trim().split(/\s+/).join('|')})$`);
