/** The two ends of a pipe(7) within one process. */
import { ByteQueue } from './network/byte-queue.ts';
import { ERRNO, ignoreChange, type Socket } from './network/socket.ts';

const CAPACITY_BYTES = 65_536;

export function createOsPipe(): readonly [reader: Socket, writer: Socket] {
  const queue = new ByteQueue();
  let isBroken = false;
  // The process is running whenever the pipe changes, so nothing has to wake it.
  const end = (calls: Partial<Pick<Socket, 'read' | 'write'>>): Socket => ({
    get isReadable() {
      return isBroken || queue.length > 0;
    },
    get isWritable() {
      return isBroken || queue.length < CAPACITY_BYTES;
    },
    onChange: ignoreChange,
    read: () => -ERRNO.EBADF,
    write: () => -ERRNO.EBADF,
    close() {
      isBroken = true;
    },
    ...calls,
  });
  const read = (buffer: Uint8Array): number => (queue.length > 0 || isBroken ? queue.take(buffer) : -ERRNO.EAGAIN);
  const write = (bytes: Uint8Array): number => {
    if (isBroken) return -ERRNO.EPIPE;
    if (queue.length === CAPACITY_BYTES) return -ERRNO.EAGAIN;
    const part = Buffer.from(bytes.subarray(0, CAPACITY_BYTES - queue.length));
    queue.push(part);
    return part.length;
  };
  return [end({ read }), end({ write })];
}
