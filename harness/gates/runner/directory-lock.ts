/**
 * Keeps two commands out of one directory. The lock is a listening socket, so it ends with its process, however that
 * ends.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { UserError } from '../../../util/errors.ts';
import { errorCode } from '../../app/execution/files.ts';
import { removeFile } from '../../host/directories.ts';

/** Resolves to the function that releases the lock. Rejects with a UserError if another command holds it. */
export async function lockDirectory(directory: string): Promise<() => void> {
  const name = `hearsay-${createHash('sha256').update(realpathSync(directory)).digest('hex').slice(0, 24)}`;
  const isAbstract = process.platform === 'linux';
  const address = isAbstract ? `\0${name}` : join(tmpdir(), name);
  if (!isAbstract && !(await isListening(address))) removeFile(address);
  const server = createServer((socket) => socket.destroy()).unref();
  await once(server.listen(address), 'listening').catch((error: unknown) => {
    if (errorCode(error) !== 'EADDRINUSE') throw error;
    const hint = 'wait for it, or choose a new directory with --out';
    throw new UserError('another command is using the output directory', directory, hint);
  });
  return () => void server.close();
}

async function isListening(address: string): Promise<boolean> {
  const socket = connect(address);
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
