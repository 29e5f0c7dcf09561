/** A jar has the time of its build, and many products have their commit, so the same code has different digests. */
import { readFileSync } from 'node:fs';
import { isSameBuild } from '../../../../domain/model/recorded/build.ts';
import { attempt } from '../../../../util/attempt.ts';
import type { LocatedBuild, LocatedPart } from '../build-identity.ts';
import { sha256 } from './digest.ts';
import { isLockFile } from './installed-packages.ts';

const isJar = (file: string): boolean => file.endsWith('.jar');

interface Ignored {
  /** Their ids, with which a build may stamp its files. */
  readonly commits?: readonly string[];
  readonly lockFiles?: boolean;
}

export function isSameCode(a: LocatedBuild | undefined, b: LocatedBuild | undefined, ignored: Ignored = {}): boolean {
  const isShared = ({ digest }: LocatedPart): boolean =>
    [a, b].every((build) => build?.parts.some((part) => part.digest === digest));
  const unstamped = (build: LocatedBuild | undefined) =>
    build && { ...build, parts: build.parts.map((part) => (isShared(part) ? part : withoutStamps(part, ignored))) };
  return isSameBuild(a, b) || attempt(() => isSameBuild(unstamped(a), unstamped(b))) === true;
}

function withoutStamps(part: LocatedPart, { commits = [], lockFiles }: Ignored): LocatedPart {
  if (part.files === undefined || (commits.length === 0 && !lockFiles && !part.files.some(isJar))) return part;
  // An id may be abbreviated, or be a part of what `git describe` prints.
  const stamp = new RegExp(`(-\\d+-g)?(${commits.map((id) => id.slice(0, 7)).join('|')})[0-9a-f]{0,57}(-dirty)?`, 'g');
  const digestOf = (file: string): string => {
    const content = readFileSync(file);
    if (isJar(file)) return entriesOf(content);
    return sha256(
      commits.some((id) => content.includes(id.slice(0, 7)))
        ? Buffer.from(content.toString('latin1').replace(stamp, ''), 'latin1')
        : content,
    );
  };
  return {
    ...part,
    digest: part.files
      .filter((file) => !(lockFiles && isLockFile(file)))
      .map(digestOf)
      .join(),
  };
}

/** Returns the name, CRC and size of each entry in the central directory (PKWARE's APPNOTE.TXT, 4.3.12 and 4.3.16). */
function entriesOf(zip: Buffer): string {
  const entries: string[] = [];
  for (let at = zip.readUInt32LE(zip.lastIndexOf('PK\x05\x06') + 16); zip.readUInt32LE(at) === 0x02014b50;) {
    const end = at + 46 + zip.readUInt16LE(at + 28);
    const name = zip.toString('utf8', at + 46, end);
    // Maven writes the date into this file.
    if (!name.endsWith('/pom.properties'))
      entries.push(`${name} ${zip.readUInt32LE(at + 16)} ${zip.readUInt32LE(at + 24)}`);
    at = end + zip.readUInt16LE(at + 30) + zip.readUInt16LE(at + 32);
  }
  return sha256(entries.length === 0 ? zip : entries.sort().join());
}
