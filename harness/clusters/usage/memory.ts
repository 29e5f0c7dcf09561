/**
 * The resident memory of a member's processes, with each page counted once (proc_pid_smaps(5)). The sum of their
 * proportional set sizes (PSS) would fall with every other member that maps the same file.
 */
import { readFile } from 'node:fs/promises';
import { sumOf } from '../../../util/statistics.ts';
import { bytesIn, type Holder, readHolder } from './holder.ts';
import type { Resource, Scan } from './shared-total.ts';

/** The kernel visits every resident page. Each of these rates takes 1 to 2% of a core. */
const SCANNED_BYTES_PER_MS = 1e6;
const MAPPINGS_PER_MS = 1;
/** Less than this is not worth a scan. */
const NEGLIGIBLE_BYTES = 1e6;
const ANONYMOUS = 'anonymous';

/** What one process has of a file, or of anonymous memory, in bytes. */
interface Pages {
  own: number;
  shared: number;
  proportional: number;
}

export const MEMORY: Resource = {
  // Even one process can map shared memory several times, as Java's ZGC does with its heap.
  exact: ([first, second]) =>
    first && !second && first.shmemBytes < NEGLIGIBLE_BYTES ? first.residentBytes : undefined,
  signature(holders) {
    const mapped = sumOf(holders.map(({ residentBytes, anonymousBytes }) => residentBytes - anonymousBytes));
    // A copy on write changes no counter of memory.
    const forked = holders.some(({ isFork }) => isFork) ? holders : [];
    return `${Math.floor(mapped / NEGLIGIBLE_BYTES)} ${forked.map((each) => [each.pageFaults, each.anonymousBytes])}`;
  },
  scan,
  counter: ({ anonymousBytes }) => anonymousBytes,
  initial: ({ isFork, anonymousBytes }) => (isFork ? 0 : anonymousBytes),
  floor: ({ residentBytes, shmemBytes }) => residentBytes - shmemBytes,
};

async function scan(holders: readonly Holder[]): Promise<Scan> {
  const scanned = new Map<Holder, ReadonlyMap<string, Pages>>();
  let pauseMs = 0;
  for (const holder of holders) {
    // In the thread pool, because it takes long for a large process.
    const text = await readFile(`/proc/${holder.pid}/smaps`, 'latin1').catch(() => undefined);
    const mappings = text?.split(/\n(?=[0-9a-f]+-)/);
    const unreadable = { own: holder.residentBytes, shared: 0, proportional: 0 };
    scanned.set(holder, mappings === undefined ? new Map([['unreadable', unreadable]]) : pagesByFile(mappings));
    pauseMs += holder.residentBytes / SCANNED_BYTES_PER_MS + (mappings?.length ?? 0) / MAPPINGS_PER_MS;
  }
  const [byFile, own] = [new Map<string, Pages[]>(), new Map<Holder, number>()];
  for (const [holder, files] of scanned) {
    // The share of a process that has exited since is already in those that were read later.
    if (readHolder(holder.pid)?.id !== holder.id) continue;
    for (const [file, pages] of files) byFile.getOrInsertComputed(file, () => []).push(pages);
    own.set(holder, sumOf([...files.values()].map((pages) => pages.own)));
  }
  return { total: sumOf([...byFile.values()].map(unionOf)), own, pauseMs };
}

/** Both are lower bounds. The first is exact if no other process maps the pages, the second if all share the same. */
const unionOf = (all: readonly Pages[]): number =>
  Math.max(
    sumOf(all.map(({ proportional }) => proportional)),
    sumOf(all.map(({ own }) => own)) + Math.max(...all.map(({ shared }) => shared)),
  );

function pagesByFile(texts: readonly string[]): Map<string, Pages> {
  const mappings = texts.map((text) => {
    const [range, mode, offset, device, inode] = text.split(' ', 5);
    const file = device === '00:00' ? ANONYMOUS : `${device} ${inode}`;
    return { text, mode, file, place: mode?.endsWith('s') ? `${file} ${offset}` : range };
  });
  const programs = new Set(mappings.flatMap(({ mode, file }) => (mode === 'r-xp' && file !== ANONYMOUS ? file : [])));
  const [byFile, sharedAt] = [new Map<string, Pages>(), new Map<string | undefined, number>()];
  for (const { text, file, place } of mappings) {
    const pages = byFile.getOrInsertComputed(file, () => ({ own: 0, shared: 0, proportional: 0 }));
    const dirty = bytesIn(text, 'Private_Dirty');
    // A program's code counts as shared even if it is not, since that depends on what else runs on the host.
    const isProgram = programs.has(file);
    const own = isProgram ? Math.min(dirty, bytesIn(text, 'Anonymous')) : dirty + bytesIn(text, 'Private_Clean');
    const counted = sharedAt.get(place) ?? 0;
    const shared = Math.max(counted, bytesIn(text, 'Rss') - own);
    sharedAt.set(place, shared);
    pages.own += own;
    pages.shared += shared - counted;
    if (!isProgram) pages.proportional += bytesIn(text, 'Pss');
  }
  return byFile;
}
