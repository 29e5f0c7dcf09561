/** Carries errors between threads. Structured cloning would drop `name` and `exitCode`. */
import { firstError } from '../../util/errors.ts';
import { mask } from '../../util/mask.ts';

export interface SerializedError {
  readonly name: string;
  readonly message: string;
  readonly stack: string | undefined;
  readonly exitCode?: number;
  readonly code?: string;
}

export function serializeError(thrown: unknown): SerializedError {
  const error = firstError(thrown);
  // Avoids `instanceof Error`: under Jest, errors from Node's built-in modules belong to another realm.
  const { name = 'Error', message = String(error), stack, exitCode, code }: Partial<SerializedError> = Object(error);
  return {
    name,
    message: mask(String(message)),
    stack: stack && mask(stack),
    ...(typeof exitCode === 'number' && { exitCode }),
    ...(typeof code === 'string' && { code }),
  };
}

export function deserializeError({ message, ...fields }: SerializedError): Error {
  return Object.assign(new Error(message), fields);
}
