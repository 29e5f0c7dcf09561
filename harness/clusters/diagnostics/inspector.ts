/**
 * The inspector (dist/inspector.js) runs beside a member, in its network namespace and with a view of its processes.
 * - `describe` prints its sockets and threads, and takes the stacks that cannot end it.
 * - `node PID` prints the stack of a Node process, whose own handler for SIGUSR1 may end it.
 * - `abort` makes the remaining processes print their stacks, which ends them.
 * - `follow` reads paths from stdin, and prints what is appended to these files. Both are JSON lines.
 */
import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Sections } from '../../../domain/model/recorded/diagnostics.ts';
import { attempt } from '../../../util/attempt.ts';
import { FileFollower } from './file-follower.ts';
import { memberProcesses, threadTable, ticksOf } from './member-processes.ts';
import { type NodeStack, openNodeStack, signalledNodeStack } from './node-stacks.ts';
import { DUMPS, type Dumper, dumpersOf, type Named, nodeToInspect, whyNoStacks } from './stack-sources.ts';

export interface Description {
  readonly sections: Sections;
  /** Those that survive their signal have got it, and the others wait for `abort`. */
  readonly dumpers: readonly Dumper[];
  /** It has a stack only if its inspector was already open. */
  readonly node?: (Named & { readonly stack?: NodeStack | undefined }) | undefined;
  /** Why the other processes have no stacks. */
  readonly missing: readonly string[];
}

const CPU_SAMPLE_MS = 300;
const MAX_PROCESSES = 20;

function sockets(): string {
  const options = { encoding: 'utf8', timeout: 5000, maxBuffer: 1 << 26 } as const;
  return (
    attempt(() => execFileSync('ss', ['--tcp', '--udp', '--all', '--numeric', '--options'], options)) ?? 'ss failed'
  );
}

async function describe(): Promise<Description> {
  const Sockets = sockets().replace(/ +$/gm, '');
  const found = memberProcesses();
  const all = found.slice(0, MAX_PROCESSES);
  const before = all.map(ticksOf);
  await sleep(CPU_SAMPLE_MS);
  const measured = all.map((each, index) => ({ ...each, ...threadTable(each, before[index], CPU_SAMPLE_MS) }));
  const Threads = measured.map(({ pid, name, table }) => `process ${pid} (${name})\n${table}`).join('\n\n');
  const chosen = nodeToInspect(measured);
  const node = chosen && { pid: chosen.pid, name: chosen.name, stack: await openNodeStack(chosen.pid) };
  const dumpers = dumpersOf(all);
  for (const { pid, runtime, survives } of dumpers)
    if (survives) attempt(() => process.kill(pid, DUMPS[runtime].signal));
  const beyond = found.length > all.length ? [`Only the ${all.length} oldest of ${found.length} are inspected.`] : [];
  return { sections: { Threads, Sockets }, dumpers, node, missing: [...whyNoStacks(all, node), ...beyond] };
}

async function abort(): Promise<void> {
  const dumpers = dumpersOf(memberProcesses().slice(0, MAX_PROCESSES)).filter(({ survives }) => !survives);
  // The exit of a parent ends its children.
  for (const { pid, runtime } of dumpers.reverse()) {
    // A limit of one byte also keeps the kernel from piping a core dump to the host's crash reporter.
    attempt(() => {
      const { uid, gid } = statSync(`/proc/${pid}`);
      execFileSync('prlimit', [`--pid=${pid}`, '--core=1'], { stdio: 'ignore', uid, gid });
    });
    attempt(() => process.kill(pid, DUMPS[runtime].signal));
    await sleep(100);
  }
}

function follow(): void {
  const followed = new Map<string, FileFollower>();
  const lines = createInterface({ input: process.stdin });
  lines.on('line', (line) => {
    const path: string = JSON.parse(line);
    const report = (text: string) => void process.stdout.write(`${JSON.stringify([path, text])}\n`);
    if (!followed.has(path)) followed.set(path, new FileFollower(path, report));
  });
  lines.on('close', () => {
    for (const each of followed.values()) each.close();
  });
}

async function stackOfNode(pid: number): Promise<NodeStack> {
  const node = memberProcesses().find((each) => each.pid === pid);
  if (node === undefined) return { why: 'It has exited.' };
  return node.catches('SIGUSR1') ? signalledNodeStack(pid) : { why: 'It does not open its inspector on SIGUSR1.' };
}

const print = (result: Description | NodeStack) => process.stdout.write(JSON.stringify(result), () => process.exit());

const [, , command, pid] = process.argv;
if (command === 'follow') follow();
else if (command === 'abort') await abort();
else print(command === 'node' ? await stackOfNode(Number(pid)) : await describe());
