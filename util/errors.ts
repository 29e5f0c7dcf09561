/**
 * There are three kinds of error: a failed operation is data (history.ts), a usage error is a `UserError`, and a bug in
 * hearsay is an `InvariantError`.
 */
import { didYouMean } from './did-you-mean.ts';
import { EXIT } from './exit-codes.ts';
import { mask } from './mask.ts';

/** Invalid arguments or files, or a missing prerequisite. Printed as one line, without a stack trace. */
export class UserError extends Error {
  readonly exitCode: number;
  readonly #what: string;
  readonly #given: string | undefined;
  constructor(what: string, given: string | undefined, hint: string, exitCode: number = EXIT.usage) {
    super(mask(`${what}${given === undefined ? '' : ` (given: ${excerpt(given) || 'nothing'})`}; ${hint}`));
    this.name = 'UserError';
    this.exitCode = exitCode;
    this.#what = mask(what);
    this.#given = given && mask(given);
  }

  get given(): string | undefined {
    return this.#given;
  }

  /** What is wrong, without what was given and the hint. */
  get what(): string {
    return this.#what;
  }
}

/** Creates the error for an unknown name, with a "did you mean" suggestion. `hint` should end with the valid names. */
export function unknownName(what: string, given: string, known: readonly string[], hint: string): UserError {
  return new UserError(what, given, `${didYouMean(given, known)}${hint}`);
}

/** The chosen cluster, or a fault on it, is not available on this machine. */
export class UnavailableError extends UserError {
  constructor(what: string, given: string | undefined, hint: string) {
    super(what, given, hint, EXIT.unavailable);
    this.name = 'UnavailableError';
  }
}

/** A server that members depend on has failed, so the run says nothing about them. */
export class DependencyError extends UnavailableError {
  readonly dependency: string;
  constructor(dependency: string, what: string) {
    super(`the dependency ${dependency} ${what}`, undefined, "check its entry in the adapter's dependsOn");
    this.dependency = dependency;
  }
}

/** No member of a custom protocol can start. */
export class SetupError extends UserError {}

/** Rethrows an error in a worker thread. It loses its class between threads, but keeps its `cause`. */
export function rethrowToParent(error: unknown): never {
  throw error instanceof UserError ? new Error(error.message, { cause: { userExitCode: error.exitCode } }) : error;
}

/** Throws the error that `rethrowToParent` has thrown in another thread. */
export function rethrowFromWorker(error: Error): never {
  const { userExitCode } = (error?.cause ?? {}) as { readonly userExitCode?: number };
  if (userExitCode === undefined) throw error;
  throw Object.assign(new UserError('', undefined, '', userExitCode), { message: error.message });
}

/** The harness itself has a bug. */
export class InvariantError extends Error {
  constructor(message: string) {
    super(mask(message));
    this.name = 'InvariantError';
  }
}

/** A member failed to start before the run began. */
export class StartError extends InvariantError {
  /** How to fix it, if the cause is known. */
  readonly hint: string | undefined;
  /** The directory in which the members' logs are kept. */
  logs: string | undefined;
  constructor(message: string, hint?: string) {
    super(message);
    this.hint = hint;
    this.name = 'StartError';
  }
}

/** The backend works, but a system's members exited or formed no cluster. */
export class SystemStartError extends UnavailableError {}

/** Whether the backend works, and the members themselves did not start. */
export const isMemberStartFailure = (error: unknown): error is Error =>
  error instanceof SystemStartError || error instanceof StartError;

/** Whether members failed to start. If others have started on this host before, the cause may be its load. */
export const isStartFailure = (error: unknown): boolean =>
  error instanceof UnavailableError || error instanceof StartError;

/** If a clean-up fails too, the language wraps both errors in one without a message. The first is the cause. */
export const firstError = (error: unknown): unknown =>
  error instanceof SuppressedError ? firstError(error.suppressed) : error;

export function invariant(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}

/** Shortens user input to one line: no secrets or control characters, at most 80 characters. */
export function excerpt(text: string): string {
  return excerptOf(text, 80);
}

export function excerptOf(text: string, maxLength: number): string {
  const masked = mask(text);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is replaced
  const plain = masked.replace(/[\u0000-\u001f\u007f-\u009f\u2028\u2029]+/g, ' ').trim();
  return plain.length > maxLength ? `${plain.slice(0, maxLength - 3)}...` : plain;
}

/** The user interrupted the run before there was anything to check. */
export class InterruptedError extends Error {
  constructor() {
    super('interrupted before the run started');
    this.name = 'InterruptedError';
  }
}
