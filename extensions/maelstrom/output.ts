/** Splits a program's stdout into messages and validates them. */
import { LineSplitter } from '../../util/line-splitter.ts';
import type { Directory } from './directory.ts';
import { forClient, type MaelstromMessage, readMessage } from './messages.ts';

const MAX_LINE_BYTES = 64 * 1024 * 1024;
/** Rate limit per program; more messages would saturate a CPU core. */
export const MAX_MESSAGES_PER_SECOND = 20_000;
export const RATE_LIMIT_ERROR = `it sent more than ${MAX_MESSAGES_PER_SECOND} messages within a second`;

export interface StdoutParserOptions {
  readonly name: string;
  readonly directory: Directory;
  onMessage(message: MaelstromMessage, bytes: number): void;
  /** Called on a protocol violation. Nothing is parsed afterwards. */
  failed(reason: string): void;
}

export class StdoutParser {
  readonly #options: StdoutParserOptions;
  readonly #splitter = new LineSplitter();
  #lineLength = 0;
  #isClosed = false;

  constructor(options: StdoutParserOptions) {
    this.#options = options;
  }

  read(chunk: string): void {
    const lines = this.#splitter.push(chunk);
    this.#lineLength = lines.length === 0 ? this.#lineLength + chunk.length : 0;
    if (this.#lineLength > MAX_LINE_BYTES) this.#fail('it wrote a line of more than 64 MB on stdout');
    for (const line of lines) {
      if (this.#isClosed) return;
      const message = readMessage(line);
      const problem = typeof message === 'string' ? message : this.#problemOf(message);
      if (problem !== undefined) this.#fail(problem);
      else this.#emit(message as MaelstromMessage, line.length + 1);
    }
  }

  close(): void {
    this.#isClosed = true;
  }

  #emit(message: MaelstromMessage, bytes: number): void {
    const isResponse = this.#options.directory.isClient(message.dest);
    this.#options.onMessage(isResponse ? { ...message, body: forClient(message.body) } : message, bytes);
  }

  #problemOf({ src, dest }: MaelstromMessage): string | undefined {
    const { name, directory } = this.#options;
    const unknown = [src, dest].find((given) => !directory.isKnown(given))?.slice(0, 40);
    if (unknown === undefined) return undefined;
    const what = unknown === dest ? 'to' : `in the name of`;
    return `it sent a message ${what} ${unknown}, which does not exist; its own name is ${name}`;
  }

  #fail(reason: string): void {
    this.#isClosed = true;
    this.#options.failed(reason);
  }
}
