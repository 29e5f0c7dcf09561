/** Collects one HTTP/1.1 response as its bytes arrive. */
import { HTTPParser } from 'http-parser-js';
import type { HeaderList, HttpResponse } from './guest/contract.ts';

// As `fetch` reads headers. The default would drop the top bit of each byte.
HTTPParser.encoding = 'latin1';
const SKIP_BODY = 1;

export class MalformedResponse extends Error {}

export class ResponseReader {
  /** Whether the connection can carry another request after this response. */
  isReusable = false;
  readonly #parser = new HTTPParser(HTTPParser.RESPONSE);
  #response: HttpResponse | undefined;

  constructor(method: string) {
    let head: Omit<HttpResponse, 'body'> | undefined;
    const body: Buffer[] = [];
    this.#parser[HTTPParser.kOnHeadersComplete] = ({ statusCode: status, statusMessage, headers, shouldKeepAlive }) => {
      // An interim response is followed by the final one. Nothing may follow that.
      head = status < 200 ? undefined : { status, statusText: statusMessage, headers: pairsOf(headers) };
      this.isReusable = shouldKeepAlive && this.#response === undefined;
      return method === 'HEAD' || status === 204 || status === 304 ? SKIP_BODY : undefined;
    };
    this.#parser[HTTPParser.kOnBody] = (chunk) => void body.push(chunk);
    this.#parser[HTTPParser.kOnMessageComplete] = () => {
      this.#response ??= head && { ...head, body: Buffer.concat(body) };
    };
  }

  /** Returns the response once it is complete. Throws MalformedResponse. */
  push(bytes: Uint8Array): HttpResponse | undefined {
    // The parser hands out parts of its input, so that must be a copy.
    if (typeof this.#parser.execute(Buffer.from(bytes)) === 'number') return this.#response;
    if (this.#response === undefined) throw new MalformedResponse('the response is not HTTP/1.1');
    this.isReusable = false;
    return this.#response;
  }

  /** Call when the server has closed the connection. Returns the response if that was its end. */
  end(): HttpResponse | undefined {
    this.#parser.finish();
    return this.#response;
  }
}

const pairsOf = (flat: readonly string[]): HeaderList =>
  flat.flatMap((name, index) => (index % 2 === 0 ? [[name.toLowerCase(), flat[index + 1] ?? ''] as const] : []));
