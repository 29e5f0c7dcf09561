/**
 * The boundary of the adapter's VM context. Only callbacks and plain values cross it: a promise of the outer realm
 * would continue on the outer microtask queue, which does not run during a simulation.
 */
export type HeaderList = readonly (readonly [name: string, value: string])[];

export interface HttpRequest {
  readonly method: string;
  readonly url: string;
  /** With lowercase names. */
  readonly headers: HeaderList;
  readonly body: string | Uint8Array | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly statusText: string;
  /** With lowercase names. */
  readonly headers: HeaderList;
  readonly body: Buffer;
}

/** Why a request got no response, in Node's terms. */
export interface HttpFailure {
  readonly code: string;
  readonly message: string;
}

export type HttpResult = HttpResponse | HttpFailure;

export interface GuestHost {
  /** Calls `done` once, in a later event, unless the returned function aborts the request first. */
  request(request: HttpRequest, done: (result: HttpResult) => void): () => void;
  /** Receives a report of the driver, as JSON. */
  send(report: string): void;
  /** Ends the run, because the adapter uses `feature`, which only real processes have. Throws. */
  refuse(feature: string): never;
}

export interface Guest {
  /** Handles a DriverCommand or a PreloadCommand, as JSON. */
  handle(command: string): void;
  reportUncaught(error: unknown): void;
}

/** `adapter` is the name of a built-in adapter, or evaluates a custom one. */
export type StartGuest = (host: GuestHost, adapter: string | (() => unknown)) => Guest;
