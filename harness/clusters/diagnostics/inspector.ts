/**
 * The inspector (dist/inspector.js) runs beside a member, in its network namespace and with a view of its processes.
 * - `describe` prints its sockets, threads and stacks, and leaves it running.
 * - `abort` makes its Go and Python processes print their stacks, which ends them.
 * - `follow` reads paths from stdin, and prints what is appended to these files. Both are JSON lines.
 */
import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Sections } from '../../model/recorded/diagnostics.ts';
import { attempt } from '../../util/attempt.ts';
import { FileFollower } from './file-follower.ts';
import { type MemberProcess, memberProcesses, threadTable, ticksOf } from './member-processes.ts';
import { nodeStacks } from './node-stacks.ts';

export interface Description {
  readonly sections: Sections;
  /** A process was told to print its stacks to the member's log. */
  readonly isDumping: boolean;
  /** Some process gives its stacks only with `abort`. */
  readonly needsAbort: boolean;
}

const CPU_SAMPLE_MS = 300;
const MAX_PROCESSES = 20;

/** The signal makes the runtime print all stacks. Services often handle SIGQUIT, but leave SIGABRT to Go. */
const DUMP_SIGNALS = { jvm: 'SIGQUIT', go: 'SIGABRT', python: 'SIGABRT', node: undefined } as const;

function dumping(all: readonly MemberProcess[], signal: 'SIGQUIT' | 'SIGABRT'): MemberProcess[] {
  return all.filter(({ runtime, catches }) => runtime && DUMP_SIGNALS[runtime] === signal && catches(signal));
}

function sockets(): string {
  const options = { encoding: 'utf8', timeout: 5000, maxBuffer: 1 << 26 } as const;
  return (
    attempt(() => execFileSync('ss', ['--tcp', '--udp', '--all', '--numeric', '--options'], options)) ?? 'ss failed'
  );
}

async function describe(): Promise<Description> {
  const Sockets = sockets().replace(/ +$/gm, '');
  const all = memberProcesses().slice(0, MAX_PROCESSES);
  const before = all.map(ticksOf);
  await sleep(CPU_SAMPLE_MS);
  const measured = all.map((each, index) => ({ ...each, ...threadTable(each, before[index], CPU_SAMPLE_MS) }));
  const Threads = measured.map(({ pid, name, table }) => `process ${pid} (${name})\n${table}`).join('\n\n');
  const startsNode = (pid: number): boolean =>
    all.some((child) => child.parent === pid && (child.runtime === 'node' || startsNode(child.pid)));
  // All would open the same port. One that starts no other is the service, and not npm.
  const [node] = measured
    .filter(({ pid, runtime }) => runtime === 'node' && !startsNode(pid))
    .sort((a, b) => b.cpu - a.cpu);
  const stack = node?.catches('SIGUSR1') && { [`JavaScript stack of process ${node.pid}`]: await nodeStacks(node.pid) };
  const sections = { ...stack, Threads, Sockets };
  const jvms = dumping(all, 'SIGQUIT');
  for (const { pid } of jvms) attempt(() => process.kill(pid, 'SIGQUIT'));
  return { sections, isDumping: jvms.length > 0, needsAbort: dumping(all, 'SIGABRT').length > 0 };
}

async function abort(): Promise<void> {
  // The exit of a parent ends its children.
  for (const { pid } of dumping(memberProcesses(), 'SIGABRT').slice(0, MAX_PROCESSES).reverse()) {
    // A limit of one byte also keeps the kernel from piping a core dump to the host's crash reporter.
    attempt(() => {
      const { uid, gid } = statSync(`/proc/${pid}`);
      execFileSync('prlimit', [`--pid=${pid}`, '--core=1'], { stdio: 'ignore', uid, gid });
    });
    attempt(() => process.kill(pid, 'SIGABRT'));
    await sleep(100);
  }
}

function follow(): void {
  const followed = new Map<string, FileFollower>();
  const lines = createInterface({ input: process.stdin });
  lines.on('line', (line) => {
    const path: string = JSON.parse(line);
    const print = (text: string) => void process.stdout.write(`${JSON.stringify([path, text])}\n`);
    if (!followed.has(path)) followed.set(path, new FileFollower(path, print));
  });
  lines.on('close', () => {
    for (const each of followed.values()) each.close();
  });
}

const [, , command] = process.argv;
if (command === 'follow') follow();
else if (command === 'abort') await abort();
else process.stdout.write(JSON.stringify(await describe()), () => process.exit());
