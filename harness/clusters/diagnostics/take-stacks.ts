/** Has the inspector describe members, and collects the stacks that their runtimes print to their logs. */
import { statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Sections } from '../../../domain/model/recorded/diagnostics.ts';
import { readLogEnd } from '../../host/log-end.ts';
import type { MemberAccess } from '../common/backend.ts';
import { withTimeout } from '../common/timeout.ts';
import { groupGoroutines } from './goroutines.ts';
import type { Description } from './inspector.ts';
import type { NodeStack } from './node-stacks.ts';
import { DUMPS, type Dumper, missingStack, type Named, whyNotInDump } from './stack-sources.ts';

const TIMEOUT_MS = 30_000;
/** A dump is complete once the log has not grown for `QUIET_MS`. */
const [QUIET_MS, MAX_WAITS] = [250, 20];
const [MAX_DUMP_BYTES, MAX_SHOWN_LENGTH] = [1 << 25, 1 << 20];

/** The members' environment. Python prints its stacks on a signal only with this. */
export const FOR_STACKS = { PYTHONFAULTHANDLER: '1' };

interface Target {
  readonly log: string;
  readonly access: Promise<Pick<MemberAccess, 'runInspector'>>;
}

const sizeOf = (log: string): number => statSync(log, { throwIfNoEntry: false })?.size ?? 0;

const whyKept = (signal: string, instead: string): string =>
  `It would need ${signal}, which can end it, and the cluster is kept. ${instead}`;

/** Never rejects. */
function inspect<T>({ access }: Target, args: readonly string[], failed: (why: string) => T): Promise<T> {
  const result = access.then(async (each): Promise<T> => JSON.parse(await each.runInspector(args)));
  return withTimeout(
    result.catch((error: Error) => failed(error.message)),
    TIMEOUT_MS,
    failed('it took too long'),
  );
}

/**
 * Each process gets its stacks, or a reason under `Missing stacks`. Only with `mayEnd` does one get a signal that can
 * end it. Never rejects.
 */
export async function takeStacks(targets: readonly Target[], mayEnd: boolean): Promise<Sections[]> {
  const failed = (why: string): Description => ({
    sections: {},
    dumpers: [],
    missing: [`The member could not be inspected: ${why}`],
  });
  const describe = async (target: Target) => {
    const offset = sizeOf(target.log);
    return { target, offset, description: await inspect(target, ['describe'], failed) };
  };
  // The end of one member changes the sockets of the others, so all are described first.
  const all = await Promise.all(targets.map(describe));
  return Promise.all(
    all.map(async ({ target, offset, description: { sections, dumpers, node, missing } }): Promise<Sections> => {
      const stack = node && (node.stack ?? (await stackOfNode(target, node, mayEnd)));
      const dumped = await stacksOfDumpers(target, offset, dumpers, mayEnd);
      const ofNode = node && stack && 'why' in stack ? [missingStack([node], stack.why)] : [];
      const reasons = [...ofNode, ...dumped.missing, ...missing];
      return {
        ...(dumped.text !== '' && { Stacks: dumped.text }),
        ...(stack && 'text' in stack && { [`JavaScript stack of process ${node?.pid}`]: stack.text }),
        ...(reasons.length > 0 && { 'Missing stacks': reasons.join('\n') }),
        ...sections,
      };
    }),
  );
}

async function stackOfNode(target: Target, { pid }: Named, mayEnd: boolean): Promise<NodeStack> {
  if (!mayEnd) return { why: whyKept('SIGUSR1', 'Send that yourself and attach, or start it with --inspect.') };
  // In a container, the inspector ends with the member.
  const failed = (why: string): NodeStack => ({ why: `It may have exited on SIGUSR1. The inspection failed: ${why}` });
  return inspect(target, ['node', String(pid)], failed);
}

/** `offset` is where the log ended before the member was described. */
async function stacksOfDumpers(target: Target, offset: number, dumpers: readonly Dumper[], mayEnd: boolean) {
  const signalled = dumpers.filter(({ survives }) => survives || mayEnd);
  const spared = dumpers
    .filter((each) => !signalled.includes(each))
    .map((each) => missingStack([each], whyKept(DUMPS[each.runtime].signal, 'Send that yourself, and read its log.')));
  if (signalled.length === 0) return { text: '', missing: spared };
  const from = signalled.some(({ survives }) => survives) ? offset : sizeOf(target.log);
  if (signalled.some(({ survives }) => !survives)) await inspect(target, ['abort'], String);
  const dump = await dumpIn(target.log, from);
  return { text: shown(dump), missing: [...whyNotInDump(signalled, dump), ...spared] };
}

async function dumpIn(log: string, offset: number): Promise<string> {
  const read = (): string => readLogEnd(log, offset, MAX_DUMP_BYTES) ?? '';
  // What the member logs by itself is not yet the dump.
  const hasBegun = (text: string): boolean => Object.values(DUMPS).some(({ heading }) => text.search(heading) >= 0);
  for (let [size, waits] = [offset, MAX_WAITS]; waits > 0 && (size !== sizeOf(log) || !hasBegun(read())); waits--) {
    size = sizeOf(log);
    await sleep(QUIET_MS);
  }
  return read();
}

function shown(printed: string): string {
  // The bus error is hearsay's signal, and no fault of the service.
  const dump = groupGoroutines(printed.replace(DUMPS.python.heading, 'Python threads:')).trim();
  if (dump.length <= MAX_SHOWN_LENGTH) return dump;
  return `${dump.slice(0, dump.lastIndexOf('\n', MAX_SHOWN_LENGTH) + 1)}The rest is left out.`;
}
