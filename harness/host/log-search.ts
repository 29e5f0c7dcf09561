/** Searches what members log from some moment on. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { LogSearch } from '../../domain/model/cluster.ts';
import { attempt } from '../../util/attempt.ts';

/** The most that one look reads of a log, so that a flood cannot stall the controller. */
const CHUNK_BYTES = 1 << 18;

export function searchLogsFromNow(directory: string, all: readonly string[]): LogSearch {
  const pathOf = (member: string): string => join(directory, 'members', `${member}.log`);
  const sizes = new Map(all.map((name) => [name, statSync(pathOf(name), { throwIfNoEntry: false })?.size ?? 0]));
  return (members, text) => {
    const [offsets, wanted, buffer] = [new Map(sizes), Buffer.from(text), Buffer.allocUnsafe(CHUNK_BYTES)];
    return () =>
      members.some((member) => {
        const [file, offset = 0] = [attempt(() => openSync(pathOf(member), 'r')), offsets.get(member)];
        if (file === undefined) return false;
        const length = readSync(file, buffer, 0, CHUNK_BYTES, offset);
        closeSync(file);
        // The text may begin at the end of this chunk.
        offsets.set(member, offset + Math.max(0, length - wanted.length));
        return buffer.subarray(0, length).includes(wanted);
      });
  };
}
