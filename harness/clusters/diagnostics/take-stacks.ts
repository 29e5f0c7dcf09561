/** Has the inspector describe members, and collects the stacks that their runtimes print to their logs. */
import { statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { readLogEnd } from '../../host/log-end.ts';
import type { Sections } from '../../model/recorded/diagnostics.ts';
import type { MemberAccess } from '../common/backend.ts';
import { withTimeout } from '../common/timeout.ts';
import { groupGoroutines } from './goroutines.ts';
import type { Description } from './inspector.ts';

const TIMEOUT_MS = 30_000;
/** A dump is complete once the log has not grown for `QUIET_MS`. */
const [QUIET_MS, MAX_WAITS] = [250, 20];
const [MAX_DUMP_BYTES, MAX_SHOWN_LENGTH] = [1 << 25, 1 << 20];
const NOT_ABORTED = 'Go and Python print them only as they exit. Send the process SIGABRT, and read its log.';

/** The members' environment. Python prints its stacks on SIGABRT only with this. */
export const FOR_STACKS = { PYTHONFAULTHANDLER: '1' };

interface Target {
  readonly log: string;
  readonly access: Promise<MemberAccess>;
}

const sizeOf = (log: string): number => statSync(log, { throwIfNoEntry: false })?.size ?? 0;

const failed = (why: string): Description => ({
  sections: { Stacks: `They could not be taken: ${why}` },
  isDumping: false,
  needsAbort: false,
});

/** With `mayEnd`, processes that print their stacks only as they exit are ended. Never rejects. */
export async function takeStacks(targets: readonly Target[], mayEnd: boolean): Promise<Sections[]> {
  const run = async ({ access }: Target, command: 'describe' | 'abort') => (await access).runInspector(command);
  const describe = async (target: Target) => {
    const offset = sizeOf(target.log);
    const described = run(target, 'describe')
      .then((text): Description => JSON.parse(text))
      .catch((error: Error) => failed(error.message));
    return { target, offset, ...(await withTimeout(described, TIMEOUT_MS, failed('it took too long'))) };
  };
  // The end of one member changes the sockets of the others, so all are described first.
  const all = await Promise.all(targets.map(describe));
  return Promise.all(
    all.map(async ({ target, offset, sections, isDumping, needsAbort }): Promise<Sections> => {
      if (!isDumping && !needsAbort) return sections;
      if (!isDumping && !mayEnd) return { Stacks: NOT_ABORTED, ...sections };
      const from = isDumping ? offset : sizeOf(target.log);
      // In a container, the inspector ends with the member.
      if (needsAbort && mayEnd) await withTimeout(run(target, 'abort').catch(String), TIMEOUT_MS, '');
      return { Stacks: (await dumpIn(target.log, from)) || 'It printed none to its stdout or stderr.', ...sections };
    }),
  );
}

async function dumpIn(log: string, offset: number): Promise<string> {
  for (let [size, waits] = [offset, MAX_WAITS]; waits > 0 && (size === offset || size !== sizeOf(log)); waits--) {
    size = sizeOf(log);
    await sleep(QUIET_MS);
  }
  const dump = groupGoroutines(readLogEnd(log, offset, MAX_DUMP_BYTES) ?? '');
  if (dump.length <= MAX_SHOWN_LENGTH) return dump;
  return `${dump.slice(0, dump.lastIndexOf('\n', MAX_SHOWN_LENGTH) + 1)}The rest is left out.`;
}
