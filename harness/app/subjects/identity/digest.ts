import { createHash } from 'node:crypto';
import { createReadStream, statSync } from 'node:fs';

export const sha256 = (content: string | Uint8Array): string => createHash('sha256').update(content).digest('hex');

/** Each scenario identifies both builds several times, and an interpreter can have 100 MB. */
const digestsByVersion = new Map<string, string>();
/** A file that changed more recently could change again within the resolution of its times. */
const SETTLED_MS = 5000;

async function digestOfFile(file: string): Promise<string> {
  const { dev, ino, size, mtimeMs, ctimeMs } = statSync(file);
  const [version, isSettled] = [[file, dev, ino, size, mtimeMs, ctimeMs].join(), Date.now() - ctimeMs > SETTLED_MS];
  const known = digestsByVersion.get(version);
  if (known !== undefined) return known;
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(file, { highWaterMark: 2 ** 20 })) hash.update(chunk);
  const digest = hash.digest('hex');
  if (isSettled) digestsByVersion.set(version, digest);
  return digest;
}

/** Covers the contents in their order, and not the names. For a single file it is what `sha256sum` prints. */
export async function digestOfFiles(files: readonly string[]): Promise<string> {
  const digests: string[] = [];
  for (const file of files) digests.push(await digestOfFile(file));
  return digests.length === 1 ? digests.join() : sha256(digests.join());
}
