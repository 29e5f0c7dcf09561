/** The file descriptors of a member's processes, with an inherited one counted once (proc_pid_fd(5)). */
import { lstatSync, readlinkSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { sumOf } from '../../../util/statistics.ts';
import { type Holder, readHolder } from './holder.ts';
import type { Resource, Scan } from './shared-total.ts';

/** This rate takes about 1% of a core. */
const DESCRIPTORS_PER_MS = 2;
const DESCRIPTORS_PER_TURN = 200;

/** The number of descriptors by what they refer to. */
type Targets = Map<string, number>;

export const OPEN_FILES: Resource = {
  exact: ([first, second]) => (second ? undefined : first?.openFiles),
  signature: (holders) => holders.map(({ openFiles }) => openFiles).join(),
  scan,
  counter: ({ openFiles }) => openFiles,
  initial: () => 0,
  floor: ({ openFiles }) => openFiles,
};

/**
 * A socket or a pipe is the same wherever it appears. Workers may each have opened the same path, so a file counts as
 * inherited only if the parent has it too. For an orphan, the first process stands for the parent.
 */
async function scan(holders: readonly Holder[]): Promise<Scan> {
  const byPid = new Map<number | undefined, Targets>();
  for (const holder of holders) byPid.set(holder.pid, await targetsOf(holder));
  const [first] = holders;
  const seen: Targets = new Map();
  const countOwn = (holder: Holder): number => {
    const ofParent = holder === first ? undefined : (byPid.get(holder.parent) ?? byPid.get(first?.pid));
    let own = 0;
    for (const [target, count] of byPid.get(holder.pid) ?? []) {
      own += Math.max(0, count - ((/^(socket|pipe):/.test(target) ? seen : ofParent)?.get(target) ?? 0));
      seen.set(target, Math.max(count, seen.get(target) ?? 0));
    }
    return own;
  };
  const own = new Map(holders.map((holder) => [holder, countOwn(holder)]));
  const pauseMs = sumOf(holders.map(({ openFiles }) => openFiles || 0)) / DESCRIPTORS_PER_MS;
  return { total: sumOf([...own.values()]), own, pauseMs };
}

async function targetsOf({ pid, openFiles }: Holder): Promise<Targets> {
  const targets: Targets = new Map();
  try {
    for (const [index, descriptor] of (await readdir(`/proc/${pid}/fd`)).entries()) {
      if ((index + 1) % DESCRIPTORS_PER_TURN === 0) await nextTurn();
      const target = targetOf(`/proc/${pid}/fd/${descriptor}`);
      if (target !== undefined) targets.set(target, (targets.get(target) ?? 0) + 1);
    }
  } catch (error) {
    // The descriptors of a process that is exiting are denied too.
    if (isDenied(error) && readHolder(pid)) return new Map([[`unreadable ${pid}`, openFiles]]);
  }
  return targets;
}

/** Returns undefined if the descriptor was closed. */
function targetOf(link: string): string | undefined {
  try {
    const target = readlinkSync(link);
    // The two ends of a pipe differ only in their mode.
    return target.startsWith('pipe:') ? `${target} ${lstatSync(link).mode}` : target;
  } catch (error) {
    if (isDenied(error)) throw error;
    return undefined;
  }
}

const isDenied = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'EACCES';
