/** Decides how each process of a member gives its stacks, or why it gives none. */
import type { MemberProcess } from './member-processes.ts';

/**
 * The signal makes the runtime print all stacks, under `heading`. Services often handle SIGQUIT, but leave SIGABRT to
 * Go. Gunicorn handles SIGABRT too, while SIGBUS is left to Python's fault handler.
 */
export const DUMPS = {
  jvm: {
    signal: 'SIGQUIT',
    heading: /^Full thread dump /gm,
    whyNoHandler: 'The JVM does not handle SIGQUIT, as with -Xrs. Remove that flag, or use jcmd on a kept cluster.',
    whySilent: 'Its stdout may be redirected, or it may not reach a safepoint.',
  },
  go: {
    signal: 'SIGABRT',
    heading: /^SIGABRT: abort/gm,
    whyNoHandler: 'It ignores SIGABRT, on which Go prints its goroutines.',
    whySilent: 'It may handle that signal itself, as after signal.Notify for all signals, or redirect its stderr.',
  },
  python: {
    signal: 'SIGBUS',
    heading: /^Fatal Python error: Bus error/gm,
    whyNoHandler: "Python's fault handler is off, as with -I or -E. Add -X faulthandler.",
    whySilent: 'It may handle that signal itself, or redirect its stderr.',
  },
} as const;

export type Named = Pick<MemberProcess, 'pid' | 'name'>;

/** A process that prints its stacks to the member's log on a signal. */
export interface Dumper extends Named {
  readonly runtime: keyof typeof DUMPS;
  /** It runs on after the signal. A program that only embeds a JVM may have a handler of its own. */
  readonly survives: boolean;
}

export const missingStack = (processes: readonly Named[], why: string): string =>
  `${processes.map(({ pid, name }) => `process ${pid} (${name})`).join(', ')}: ${why}`;

export const dumpersOf = (all: readonly MemberProcess[]): Dumper[] =>
  all.flatMap(({ pid, name, runtime, catches }) =>
    runtime === undefined || runtime === 'node' || !catches(DUMPS[runtime].signal)
      ? []
      : { pid, name, runtime, survives: runtime === 'jvm' && name === 'java' },
  );

/** All would open the same port, so this is only the busiest. One that starts no other is the service, and not npm. */
export function nodeToInspect<T extends MemberProcess & { readonly cpu: number }>(all: readonly T[]): T | undefined {
  const startsNode = (pid: number): boolean =>
    all.some((child) => child.parent === pid && (child.runtime === 'node' || startsNode(child.pid)));
  return all.filter(({ pid, runtime }) => runtime === 'node' && !startsNode(pid)).sort((a, b) => b.cpu - a.cpu)[0];
}

/** Gives the reason for each process that is neither a dumper nor `node`. */
export function whyNoStacks(all: readonly MemberProcess[], node: Named | undefined): string[] {
  if (all.length === 0) return ['No process of the member was found.'];
  const byReason = new Map<string, Named[]>();
  for (const each of all) {
    const why = each.pid === node?.pid ? undefined : whyNone(each);
    if (why !== undefined) byReason.set(why, [...(byReason.get(why) ?? []), each]);
  }
  return [...byReason].map(([why, processes]) => missingStack(processes, why));
}

function whyNone({ runtime, catches }: MemberProcess): string | undefined {
  if (runtime === undefined) return 'Stacks are taken only of Go, the JVM, Node and Python.';
  if (runtime === 'node') return 'Only one Node process is inspected: the busiest that starts no other.';
  return catches(DUMPS[runtime].signal) ? undefined : DUMPS[runtime].whyNoHandler;
}

const FIRST_JDK_WITH_VIRTUAL_THREADS = 21;

/** Says what the log lacks after these processes got their signals. A dump does not name its process. */
export function whyNotInDump(signalled: readonly Dumper[], dump: string): string[] {
  const silent = Object.entries(DUMPS).flatMap(([runtime, { signal, heading, whySilent }]) => {
    const processes = signalled.filter((each) => each.runtime === runtime);
    const lacking = processes.length - (dump.match(heading)?.length ?? 0);
    if (lacking <= 0) return [];
    const who = processes.length === 1 ? 'It' : `${lacking} of these`;
    return missingStack(processes, `${who} printed no stacks on ${signal}. ${whySilent}`);
  });
  const jdks = Array.from(dump.matchAll(/^Full thread dump .*?\((\d+)[.+-]/gm), ([, major]) => Number(major));
  // The VM of JDK 8 has the version 25.
  const hasVirtual = /^Threads class SMR info/m.test(dump) && jdks.some((jdk) => jdk >= FIRST_JDK_WITH_VIRTUAL_THREADS);
  const virtual = 'The JVM prints no virtual threads. For those, run jcmd PID Thread.dump_to_file on a kept cluster.';
  const jvms = signalled.filter(({ runtime }) => runtime === 'jvm');
  return hasVirtual ? [...silent, missingStack(jvms, virtual)] : silent;
}
