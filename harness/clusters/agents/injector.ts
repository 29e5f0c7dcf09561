/**
 * The injector is the only privileged agent; one runs on each host that has members. It sees the host's processes,
 * signals those of its targets, and runs commands in their network namespaces.
 *
 * It restores its targets when the controller disappears. If it is killed, the platform restarts it; it then restores
 * the targets in its journal and exits. Its argument is the journal directory. Entry point of dist/injector.cjs.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { readProcessStat } from '../../host/process-stat.ts';
import { usageMethods } from '../usage/agent-usage.ts';
import { ChildPrograms } from './child-programs.ts';
import { listProcesses, type ProcessId, type Scope, scopeKey } from './container-processes.ts';
import { FaultTarget, type FaultTargetSpec } from './fault-target.ts';
import { runCommand } from './network-namespace.ts';
import { serve } from './rpc.ts';

/** How long one `awaitExit` call waits. */
const LONG_POLL_MS = 2000;
const POLL_MS = 20;

interface ScopeParams {
  readonly scope: Scope;
}

interface NetworkCommandParams extends ScopeParams {
  /** Network namespace id, as returned by `enter`. */
  readonly network: number;
  readonly command: readonly string[];
}

interface SignalParams extends ScopeParams {
  readonly processes: readonly ProcessId[];
  readonly signal: NodeJS.Signals;
}

const journalPath = join(process.argv.at(-1) ?? '', 'targets.json');
const programs = new ChildPrograms();
const targets = new Map<string, FaultTarget>();

function writeJournal(): void {
  writeFileSync(`${journalPath}.new`, JSON.stringify([...targets.values()].map(({ spec }) => spec)));
  renameSync(`${journalPath}.new`, journalPath);
}

function addTarget(spec: FaultTargetSpec): void {
  if (!targets.has(scopeKey(spec.scope))) targets.set(scopeKey(spec.scope), new FaultTarget(spec, programs));
}

function targetOf(scope: Scope): FaultTarget {
  const target = targets.get(scopeKey(scope));
  if (target === undefined) throw new Error(`${scopeKey(scope)} is not a target of this run`);
  return target;
}

function stateOf({ pid, startTime }: ProcessId) {
  const stat = readProcessStat(pid);
  return stat?.startTime === startTime ? stat.state : 'exited';
}

const methods = {
  ...programs.methods,
  ...usageMethods(),
  processes: ({ scope }: ScopeParams) => listProcesses(scope),
  stateOf,
  /** Long poll: resolves to true as soon as the process exits, or to false after LONG_POLL_MS. */
  async awaitExit(id: ProcessId): Promise<boolean> {
    const deadline = performance.now() + LONG_POLL_MS;
    while (stateOf(id) !== 'exited' && performance.now() < deadline) await delay(POLL_MS);
    return stateOf(id) === 'exited';
  },
  /** Runs a shell script in a new, empty network namespace. */
  runInScratchNetwork: ({ script }: { readonly script: string }) => runCommand(['unshare', '--net', 'sh'], script),

  /** Journals a target. The methods below act only on journalled targets. */
  addTarget(spec: FaultTargetSpec): void {
    addTarget(spec);
    writeJournal();
  },
  signal({ scope, processes, signal }: SignalParams): void {
    const target = targetOf(scope);
    if (signal === 'SIGSTOP') {
      target.spec.paused.push(...processes.map(({ pid, startTime }) => ({ pid, startTime })));
      writeJournal();
    }
    target.signal(processes, signal);
  },
  enter: ({ scope }: ScopeParams) => targetOf(scope).enter(),
  isInUse: ({ scope, network }: Omit<NetworkCommandParams, 'command'>) => targetOf(scope).isInUse(network),
  run: ({ scope, network, command, input }: NetworkCommandParams & { readonly input: string }) =>
    targetOf(scope).network(network).run(command, input),
  start({ scope, network, command, program }: NetworkCommandParams & { readonly program: number }): void {
    const namespace = targetOf(scope).network(network);
    namespace.programs.push(program);
    programs.start(program, namespace.wrap(command));
  },
  restore: ({ scope }: ScopeParams) => targetOf(scope).restore(),
};
export type InjectorMethods = typeof methods;

/** Restores all targets and exits. On failure, exit code 1 makes the platform restart the injector, which retries. */
async function restoreAndExit(): Promise<never> {
  const results = await Promise.allSettled([...targets.values()].map((target) => target.restore()));
  process.exit(results.every((result) => result.status === 'fulfilled' && result.value.leftovers.length === 0) ? 0 : 1);
}

process.title = 'hearsay-injector';
process.env.PATH = `${process.env.PATH}:/usr/sbin:/sbin`;
if (existsSync(journalPath)) {
  for (const spec of JSON.parse(readFileSync(journalPath, 'utf8')) as FaultTargetSpec[]) addTarget(spec);
  void restoreAndExit();
} else {
  writeJournal();
  serve(methods, { expectsHeartbeat: true, shutDown: restoreAndExit });
}
