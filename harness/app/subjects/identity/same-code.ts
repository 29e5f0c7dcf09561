/** A jar has the time of its build, so two builds of the same code have different digests. */
import { readFileSync } from 'node:fs';
import { isSameBuild } from '../../../model/recorded/build.ts';
import { attempt } from '../../../util/attempt.ts';
import type { LocatedBuild, LocatedPart } from '../build-identity.ts';
import { sha256 } from './digest.ts';

const isJar = (file: string): boolean => file.endsWith('.jar');

export function isSameCode(a: LocatedBuild | undefined, b: LocatedBuild | undefined): boolean {
  const timeless = (build: LocatedBuild | undefined) => build && { ...build, parts: build.parts.map(withoutTimes) };
  return isSameBuild(a, b) || attempt(() => isSameBuild(timeless(a), timeless(b))) === true;
}

function withoutTimes(part: LocatedPart): LocatedPart {
  if (!part.files?.some(isJar)) return part;
  return { ...part, digest: part.files.map((file) => (isJar(file) ? entriesOf : sha256)(readFileSync(file))).join() };
}

/** Returns the name, CRC and size of each entry in the central directory (PKWARE's APPNOTE.TXT, 4.3.12 and 4.3.16). */
function entriesOf(zip: Buffer): string {
  const entries: string[] = [];
  for (let at = zip.readUInt32LE(zip.lastIndexOf('PK\x05\x06') + 16); zip.readUInt32LE(at) === 0x02014b50; ) {
    const end = at + 46 + zip.readUInt16LE(at + 28);
    const name = zip.toString('utf8', at + 46, end);
    // Maven writes the date into this file.
    if (!name.endsWith('/pom.properties'))
      entries.push(`${name} ${zip.readUInt32LE(at + 16)} ${zip.readUInt32LE(at + 24)}`);
    at = end + zip.readUInt16LE(at + 30) + zip.readUInt16LE(at + 32);
  }
  return sha256(entries.length === 0 ? zip : entries.sort().join());
}
