/**
 * `fetch` for an adapter in the simulator. A response is complete when it arrives, so its body cannot be read as a
 * stream.
 */
import type { VirtualAbortSignal } from './abort.ts';
import type { GuestHost, HeaderList, HttpRequest, HttpResponse } from './contract.ts';

type HeadersInit = Iterable<HeaderList[number]> | { readonly [name: string]: string };

interface FetchOptions {
  readonly method?: string;
  readonly headers?: HeadersInit;
  readonly body?: unknown;
  readonly signal?: VirtualAbortSignal | null;
  readonly redirect?: 'follow' | 'manual' | 'error';
}

const REDIRECTS = [301, 302, 303, 307, 308];
const MAX_REDIRECTS = 20;

export class VirtualHeaders extends Map<string, string | null> {
  constructor(init: HeadersInit = {}) {
    super();
    for (const [name, value] of Symbol.iterator in init ? init : Object.entries(init)) this.append(name, value);
  }

  override get(name: string): string | null {
    return super.get(name.toLowerCase()) ?? null;
  }

  override has(name: string): boolean {
    return super.has(name.toLowerCase());
  }

  override set(name: string, value: string): this {
    return super.set(name.toLowerCase(), String(value));
  }

  override delete(name: string): boolean {
    return super.delete(name.toLowerCase());
  }

  append(name: string, value: string): void {
    this.set(name, this.has(name) ? `${this.get(name)}, ${value}` : value);
  }
}

/** Unlike an async function, this uses the context's Promise class, which detects unhandled rejections. */
const attempt = <T>(compute: () => T): Promise<T> => new Promise((resolve) => resolve(compute()));

class VirtualResponse {
  readonly url: string;
  readonly status: number;
  readonly statusText: string;
  readonly ok: boolean;
  readonly #response: HttpResponse;
  readonly #host: GuestHost;

  constructor(url: string, response: HttpResponse, host: GuestHost) {
    this.url = url;
    this.status = response.status;
    this.statusText = response.statusText;
    this.ok = response.status >= 200 && response.status < 300;
    this.#response = response;
    this.#host = host;
  }

  get headers(): VirtualHeaders {
    return new VirtualHeaders(this.#response.headers);
  }

  get body(): object {
    const refuse = (): never => this.#host.refuse('a response as a stream');
    return { cancel: () => Promise.resolve(), getReader: refuse, pipeThrough: refuse, [Symbol.asyncIterator]: refuse };
  }

  text(): Promise<string> {
    return attempt(() => this.#response.body.toString());
  }

  json(): Promise<unknown> {
    return attempt(() => JSON.parse(this.#response.body.toString()));
  }

  arrayBuffer(): Promise<ArrayBufferLike> {
    return attempt(() => new Uint8Array(this.#response.body).buffer);
  }

  clone(): VirtualResponse {
    return this;
  }
}

function requestOf(url: string, { method = 'GET', headers: given, body }: FetchOptions): HttpRequest {
  const headers = new VirtualHeaders(given);
  const request = (content: HttpRequest['body'], type?: string): HttpRequest => {
    if (type !== undefined && !headers.has('content-type')) headers.set('content-type', type);
    return { method: method.toUpperCase(), url, headers: [...headers] as HeaderList, body: content };
  };
  if (body === undefined || body === null) return request(undefined);
  if (body instanceof ArrayBuffer) return request(new Uint8Array(body));
  if (ArrayBuffer.isView(body)) return request(new Uint8Array(body.buffer, body.byteOffset, body.byteLength));
  const type = body instanceof URLSearchParams ? 'application/x-www-form-urlencoded' : 'text/plain';
  return request(String(body), `${type};charset=UTF-8`);
}

/** Returns the request that follows a redirect, or undefined if the response is none. */
function redirectOf(request: HttpRequest, { status, headers }: HttpResponse): HttpRequest | undefined {
  const location = REDIRECTS.includes(status) ? headers.find(([name]) => name === 'location')?.[1] : undefined;
  if (location === undefined || !URL.canParse(location, request.url)) return undefined;
  const url = new URL(location, request.url).href;
  const becomesGet = status === 303 ? request.method !== 'HEAD' : status < 303 && request.method === 'POST';
  return becomesGet ? { ...request, url, method: 'GET', body: undefined } : { ...request, url };
}

/** The shape of Node's errors. */
const failure = (message: string, code?: string): Error =>
  new TypeError('fetch failed', { cause: Object.assign(new Error(message), { code }) });

export function createFetch(host: GuestHost) {
  return (resource: unknown, options: FetchOptions = {}): Promise<VirtualResponse> =>
    new Promise((resolve, reject) => {
      const { signal, redirect = 'follow' } = options;
      signal?.throwIfAborted();
      let cancel: () => void;
      const onAbort = (): void => {
        cancel();
        reject(signal?.reason);
      };
      const send = (request: HttpRequest, redirects: number): void => {
        cancel = host.request(request, (result) => {
          const next = 'code' in result || redirect === 'manual' ? undefined : redirectOf(request, result);
          if (next !== undefined && redirect === 'follow' && redirects < MAX_REDIRECTS)
            return send(next, redirects + 1);
          signal?.removeEventListener('abort', onAbort);
          if ('code' in result) reject(failure(result.message, result.code));
          else if (next === undefined) resolve(new VirtualResponse(request.url, result, host));
          else reject(failure(redirect === 'error' ? 'unexpected redirect' : 'redirect count exceeded'));
        });
      };
      send(requestOf(String(resource), options), 0);
      signal?.addEventListener('abort', onAbort);
    });
}
