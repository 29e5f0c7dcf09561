/**
 * A minimal client for the CQL binary protocol (v4), with one connection to one member. Regular drivers pick the
 * coordinator and retry requests, which hides how a particular member responds.
 */

import { connect, type Socket } from 'node:net';
import type { Access } from '../../../../domain/model/system.ts';

export const CONSISTENCIES = { ONE: 1, QUORUM: 4, ALL: 5 } as const;

const VERSION = 4;
const HEADER_BYTES = 9;
const OPCODES = { error: 0, startup: 1, authenticate: 3, query: 7, result: 8, authResponse: 15 } as const;
/** Query flags: values are bound, and the result omits column metadata. */
const HAS_VALUES = 1;
const SKIP_METADATA = 2;
const RESULT_KIND_ROWS = 2;
/** Response flags. Each adds a prefix to the body, in this order (native_protocol_v4.spec, 2.2). */
const TRACING = 2;
const WARNINGS = 8;
const PAYLOAD = 4;
const UUID_BYTES = 16;
const MAX_STREAMS = 32_000;
/**
 * Whether an error code means that nothing was written: unavailable, overloaded, bootstrapping, or an invalid request.
 */
const isRejection = (code: number): boolean => (code >= 0x1000 && code <= 0x1002) || code >= 0x2000;

/** Each column is text, or null if it has no value. */
export type Rows = readonly (readonly (string | null)[])[];

/** The request definitely had no effect. */
export class CqlRejection extends Error {}

function encodeShort(value: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeUInt16BE(value);
  return bytes;
}

/** Encodes a string with a length prefix of two or four bytes. */
function lengthPrefixed(text: string, lengthBytes: 2 | 4): Buffer {
  const bytes = Buffer.from(text);
  const length = Buffer.alloc(lengthBytes);
  length.writeUIntBE(bytes.length, 0, lengthBytes);
  return Buffer.concat([length, bytes]);
}

/** Returns a frame's body without the tracing id, warnings and custom payload that may precede it. */
function bodyOf(frame: Buffer): Buffer {
  const flags = frame.readUInt8(1);
  let offset = HEADER_BYTES;
  const skipText = (): void => {
    offset += 2 + frame.readUInt16BE(offset);
  };
  const skipBytes = (): void => {
    offset += 4 + Math.max(0, frame.readInt32BE(offset));
  };
  const skipList = (...skipFields: readonly (() => void)[]): void => {
    const count = frame.readUInt16BE(offset);
    offset += 2;
    for (let i = 0; i < count; i++) for (const skip of skipFields) skip();
  };
  if (flags & TRACING) offset += UUID_BYTES;
  if (flags & WARNINGS) skipList(skipText);
  if (flags & PAYLOAD) skipList(skipText, skipBytes);
  return frame.subarray(offset);
}

function decodeRows(body: Buffer): Rows {
  if (body.readInt32BE(0) !== RESULT_KIND_ROWS) return [];
  const columns = body.readInt32BE(8);
  let offset = 16;
  const next = (): string | null => {
    const length = body.readInt32BE(offset);
    offset += 4 + Math.max(0, length);
    return length < 0 ? null : body.toString('utf8', offset - length, offset);
  };
  return Array.from({ length: body.readInt32BE(12) }, () => Array.from({ length: columns }, next));
}

export class CqlConnection {
  readonly #address: string;
  readonly #port: number;
  readonly #access: Access;
  #socket: Socket | undefined;
  #opened: Promise<unknown> | undefined;
  #received = Buffer.alloc(0);
  readonly #pending = new Map<number, { resolve(body: Buffer): void; reject(error: Error): void }>();
  #lastStream = 0;
  #needsAuthentication = false;

  constructor(address: string, port = 9042, access: Access = {}) {
    this.#access = access;
    this.#address = address;
    this.#port = port;
  }

  /**
   * Runs a query and returns its rows. Rejects with a CqlRejection if it definitely had no effect; any other error is
   * indeterminate.
   */
  async query(query: string, values: readonly string[], consistency: keyof typeof CONSISTENCIES): Promise<Rows> {
    await this.#open();
    const flags = Buffer.from([HAS_VALUES | SKIP_METADATA]);
    const bound = [encodeShort(values.length), ...values.map((value) => lengthPrefixed(value, 4))];
    const body = Buffer.concat([lengthPrefixed(query, 4), encodeShort(CONSISTENCIES[consistency]), flags, ...bound]);
    return decodeRows(await this.#send(OPCODES.query, body));
  }

  close(): void {
    this.#fail(new Error('the connection was closed'));
  }

  #open(): Promise<unknown> {
    if (this.#opened !== undefined) return this.#opened;
    const socket = connect(this.#port, this.#address);
    this.#socket = socket;
    socket.on('data', (bytes: Buffer) => this.#receive(bytes));
    const end = (error: Error): void => {
      if (this.#socket === socket) this.#fail(error);
    };
    socket.on('error', end);
    socket.on('close', () => end(new Error('the member closed the connection')));
    const options = Buffer.concat([encodeShort(1), lengthPrefixed('CQL_VERSION', 2), lengthPrefixed('3.0.0', 2)]);
    this.#opened = this.#send(OPCODES.startup, options)
      .then(() => this.#authenticate())
      .catch((error: Error) => {
        end(error);
        // No request was sent.
        throw new CqlRejection(`no connection: ${error.message}`);
      });
    return this.#opened;
  }

  /** PasswordAuthenticator takes SASL PLAIN (RFC 4616). */
  async #authenticate(): Promise<void> {
    if (!this.#needsAuthentication) return;
    const { username, password = '' } = this.#access;
    if (username === undefined) throw new Error('cassandra requires authentication');
    await this.#send(OPCODES.authResponse, lengthPrefixed(`\0${username}\0${password}`, 4));
  }

  #send(opcode: number, body: Buffer): Promise<Buffer> {
    this.#lastStream = (this.#lastStream + 1) % MAX_STREAMS;
    const stream = this.#lastStream;
    const head = Buffer.alloc(HEADER_BYTES);
    head.writeUInt8(VERSION, 0);
    head.writeInt16BE(stream, 2);
    head.writeUInt8(opcode, 4);
    head.writeInt32BE(body.length, 5);
    return new Promise((resolve, reject) => {
      this.#pending.set(stream, { resolve, reject });
      this.#socket?.write(Buffer.concat([head, body]));
    });
  }

  #receive(bytes: Buffer): void {
    this.#received = Buffer.concat([this.#received, bytes]);
    while (this.#received.length >= HEADER_BYTES) {
      const end = HEADER_BYTES + this.#received.readInt32BE(5);
      if (this.#received.length < end) return;
      const stream = this.#received.readInt16BE(2);
      const opcode = this.#received.readUInt8(4);
      const body = bodyOf(this.#received.subarray(0, end));
      this.#received = this.#received.subarray(end);
      const waiting = this.#pending.get(stream);
      this.#pending.delete(stream);
      this.#needsAuthentication = opcode === OPCODES.authenticate;
      if (opcode !== OPCODES.error) waiting?.resolve(body);
      else {
        const code = body.readInt32BE(0);
        const text = `cassandra answered ${body.toString('utf8', 6, 6 + body.readUInt16BE(4)).slice(0, 200)}`;
        waiting?.reject(isRejection(code) ? new CqlRejection(text) : new Error(text));
      }
    }
  }

  #fail(error: Error): void {
    this.#socket?.destroy();
    this.#socket = undefined;
    this.#opened = undefined;
    this.#received = Buffer.alloc(0);
    for (const { reject } of this.#pending.values()) reject(error);
    this.#pending.clear();
  }
}
