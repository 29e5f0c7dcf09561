/** Guards an executable's output: secrets are masked, no text becomes a CI command, and a failed write is no crash. */
import { closeSync, fstatSync, writeFileSync } from 'node:fs';
import { StringDecoder } from 'node:string_decoder';
import { isatty } from 'node:tty';
import { inspect } from 'node:util';
import { asDiskFull } from '../../../domain/model/disk-full.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { mask } from '../../../util/mask.ts';
import { createCiCommandEscaper } from './escape-ci-commands.ts';
import type { CliIo } from './io.ts';

type Stream = typeof process.stdout | typeof process.stderr;
type Written = (error?: Error | null) => void;

/** The reader has gone: a closed pipe (`hearsay list | head`) or socket, or a terminal after a hang-up. */
const NO_READER = ['EPIPE', 'ECONNRESET', 'EIO'];

/** Bypasses the guard, for a workflow command of hearsay's own. */
export function writeUnescaped(stream: Stream, text: string, written?: Written): boolean {
  return (Object.getPrototypeOf(stream) as Stream).write.call(stream, text, 'utf8', written);
}

/**
 * Replaces the stream's `write`, which `console`, worker threads and users' modules call too. `lostBy` returns the
 * error that lost output. The run continues after one, because its directory holds the results.
 */
function guardStream(stream: Stream) {
  const escapeCommands = createCiCommandEscaper();
  const decoder = new StringDecoder();
  const isFile = fstatSync(stream.fd).isFile();
  let failure: NodeJS.ErrnoException | undefined;
  stream.on('error', (error) => {
    failure ??= error;
  });
  stream.write = (chunk: string | Uint8Array, second?: BufferEncoding | Written, third?: Written): boolean => {
    const [encoding, written] = typeof second === 'function' ? [undefined, second] : [second, third];
    return writeUnmasked(
      mask(decoder.write(typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk)),
      written,
    );
  };
  const writeUnmasked = (given: string, written?: Written): boolean => {
    const text = escapeCommands(given);
    if (!isFile) return writeUnescaped(stream, text, written);
    // Node's stream for a file ignores a short write, so output that fills the disk would be truncated without an
    // error.
    try {
      if (failure === undefined) writeFileSync(stream.fd, Buffer.from(text));
    } catch (error) {
      failure = error as NodeJS.ErrnoException;
    }
    if (written !== undefined) process.nextTick(written);
    return true;
  };
  return { writeUnmasked, lostBy: () => (!isFile && NO_READER.includes(failure?.code ?? '') ? undefined : failure) };
}

/**
 * At exit Node restores the modes of its terminals, and may abort if one has hung up. It skips a closed descriptor.
 */
function closeLostTerminalsAtExit(): void {
  const terminals = [0, 1, 2].filter(isatty);
  process.on('exit', () => {
    for (const descriptor of terminals) if (!isatty(descriptor)) closeSync(descriptor);
  });
}

/**
 * Call once, before any output. `exit` flushes stdout and exits, as handles may have been left open. `io.stdout` masks
 * nothing, because it carries results, whose foreign text was masked as it entered.
 */
export function guardOutput(): { readonly io: CliIo; exit(code: number | undefined): void } {
  const { writeUnmasked, lostBy } = guardStream(process.stdout);
  guardStream(process.stderr);
  closeLostTerminalsAtExit();
  // Node would print the error, which may come from a user's module, directly to the descriptor.
  process.on('uncaughtException', (error) => {
    if (process.listenerCount('uncaughtException') > 1) return;
    process.stderr.write(`${inspect(error)}\n`);
    process.exit(EXIT.internal);
  });
  const exit = (code: number | undefined): void => {
    const failure = lostBy();
    if (failure === undefined || code === EXIT.diskFull) process.exit(code);
    process.stderr.write(`hearsay: cannot write to stdout (${failure.code}); free disk space, or redirect it\n`);
    process.exit(asDiskFull(failure)?.exitCode ?? EXIT.internal);
  };
  const stdout = {
    isTTY: process.stdout.isTTY,
    get columns() {
      return process.stdout.columns;
    },
    write: writeUnmasked,
  };
  return {
    io: { stdout, stderr: process.stderr, environment: process.env },
    // A stream emits its error only after the write callbacks.
    exit: (code) => void process.stdout.write('', () => setImmediate(exit, code)),
  };
}
