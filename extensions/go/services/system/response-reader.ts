/** Parses one HTTP/1.1 response as its bytes arrive (RFC 9112). */
import type { HeaderList, HttpResponse } from './guest/contract.ts';

const EMPTY = Buffer.alloc(0);
const CRLF = '\r\n';

export class MalformedResponse extends Error {}

/** What the next bytes are. A number is the length of the rest of the body, or of a chunk. */
type Expected = 'head' | 'chunk-size' | 'chunk-end' | 'trailer' | 'until-close' | 'nothing' | number;

export class ResponseReader {
  /** Whether the connection can carry another request after this response. */
  isReusable = false;
  readonly #isHeadRequest: boolean;
  #expected: Expected = 'head';
  #isChunked = false;
  #pending: Buffer = EMPTY;
  #head: Omit<HttpResponse, 'body'> | undefined;
  readonly #body: Buffer[] = [];

  constructor(method: string) {
    this.#isHeadRequest = method === 'HEAD';
  }

  /** Returns the response once it is complete. Throws MalformedResponse. */
  push(bytes: Uint8Array): HttpResponse | undefined {
    this.#pending = Buffer.concat([this.#pending, bytes]);
    while (this.#expected !== 'nothing') if (!this.#advance()) return undefined;
    this.isReusable &&= this.#pending.length === 0;
    return this.#response();
  }

  /** Call when the server has closed the connection. Returns the response if that was its end. */
  end(): HttpResponse | undefined {
    return this.#expected === 'until-close' ? this.#response() : undefined;
  }

  #response(): HttpResponse | undefined {
    return this.#head && { ...this.#head, body: Buffer.concat(this.#body) };
  }

  /** Consumes the next part. Returns false if more bytes are needed. */
  #advance(): boolean {
    const expected = this.#expected;
    if (expected === 'until-close' || typeof expected === 'number') {
      const wanted = expected === 'until-close' ? Number.POSITIVE_INFINITY : expected;
      const part = this.#pending.subarray(0, wanted);
      this.#body.push(part);
      this.#pending = this.#pending.subarray(part.length);
      if (part.length === wanted) this.#expected = this.#isChunked ? 'chunk-end' : 'nothing';
      else if (expected !== 'until-close') this.#expected = wanted - part.length;
      return part.length === wanted;
    }
    const text = this.#takeUntil(expected === 'head' ? CRLF + CRLF : CRLF);
    if (text === undefined) return false;
    if (expected === 'head') this.#expected = this.#readHead(text);
    else if (expected === 'chunk-size') this.#expected = parseLength(text.replace(/;.*/, ''), 16) || 'trailer';
    else if (expected === 'chunk-end') this.#expected = 'chunk-size';
    else if (text === '') this.#expected = 'nothing';
    return true;
  }

  #takeUntil(delimiter: string): string | undefined {
    const end = this.#pending.indexOf(delimiter, 0, 'latin1');
    if (end < 0) return undefined;
    const text = this.#pending.toString('latin1', 0, end);
    this.#pending = this.#pending.subarray(end + delimiter.length);
    return text;
  }

  #readHead(text: string): Expected {
    const [statusLine = '', ...lines] = text.split(CRLF);
    const [, minor, code, statusText = ''] = /^HTTP\/1\.([01]) (\d{3}) ?(.*)$/.exec(statusLine) ?? [];
    if (code === undefined) throw new MalformedResponse('the response is not HTTP/1.1');
    const status = Number(code);
    if (status < 200) return 'head';
    const headers: HeaderList = lines.map((line) => {
      const colon = line.indexOf(':');
      return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()];
    });
    const header = (wanted: string): string | undefined => headers.find(([name]) => name === wanted)?.[1].toLowerCase();
    this.#head = { status, statusText, headers };
    this.isReusable = minor === '1' && header('connection') !== 'close';
    if (this.#isHeadRequest || status === 204 || status === 304) return 'nothing';
    this.#isChunked = header('transfer-encoding') === 'chunked';
    if (this.#isChunked) return 'chunk-size';
    const length = header('content-length');
    return length === undefined ? 'until-close' : parseLength(length, 10);
  }
}

function parseLength(text: string, radix: number): number {
  const length = Number.parseInt(text, radix);
  if (length >= 0) return length;
  throw new MalformedResponse('the response has an invalid length');
}
