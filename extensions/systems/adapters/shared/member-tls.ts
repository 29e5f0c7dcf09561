/** HTTP connections to members, with TLS for those that hearsay did not start. */
import { text } from 'node:stream/consumers';
import type { ClientTls } from '../../../../domain/model/system.ts';

/**
 * Returns node:tls connection options. Hostname verification is off, because members are reached by IP addresses, which
 * change.
 */
export function tlsOptionsOf({ ca, cert, key }: ClientTls) {
  return { ca: [...ca], ...(cert === undefined ? {} : { cert, key }), checkServerIdentity: () => undefined };
}

interface MemberFetchOptions {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  readonly body?: string;
}

/** Idle connections are limited, because Consul accepts only 200 from one address. */
const POOL = { keepAlive: true, maxFreeSockets: 16 } as const;

interface MemberResponse {
  readonly status: number;
  readonly text: string;
}

/**
 * Returns an HTTP client that costs a fraction of the CPU time of `fetch`, for members that get hundreds of requests a
 * second.
 */
export function requestWith(
  tls: ClientTls | undefined,
): (url: string, options: MemberFetchOptions) => Promise<MemberResponse> {
  // Imported lazily: loading node:https is a fifth of the run time of a command that contacts no member.
  const transport =
    tls === undefined
      ? import('node:http').then(({ Agent, request }) => ({ agent: new Agent(POOL), request }))
      : import('node:https').then(({ Agent, request }) => ({
          agent: new Agent({ ...tlsOptionsOf(tls), ...POOL }),
          request,
        }));
  return async (url, { body, ...options }) => {
    const { agent, request } = await transport;
    return new Promise((resolve, reject) => {
      const outgoing = request(url, { ...options, agent }, (response) => {
        text(response).then((received) => resolve({ status: response.statusCode ?? 0, text: received }), reject);
      });
      outgoing.on('error', reject).end(body);
    });
  };
}

/** Returns `fetch`, or with TLS a substitute, because `fetch` trusts only Node's built-in CAs. */
export function fetchWith(tls: ClientTls | undefined): (url: string, options: MemberFetchOptions) => Promise<Response> {
  if (tls === undefined) return fetch;
  const request = requestWith(tls);
  return async (url, options) => {
    const { status, text: received } = await request(url, options);
    return new Response(received || null, { status });
  };
}
