import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';

export const sha256 = (content: string | Uint8Array): string => createHash('sha256').update(content).digest('hex');

/** Covers the contents in their order, and not the names. For a single file it is what `sha256sum` prints. */
export async function digestOfFiles(files: readonly string[]): Promise<string> {
  const digests: string[] = [];
  for (const file of files) {
    const hash = createHash('sha256');
    for await (const chunk of createReadStream(file, { highWaterMark: 2 ** 20 })) hash.update(chunk);
    digests.push(hash.digest('hex'));
  }
  return digests.length === 1 ? digests.join() : sha256(digests.join());
}
