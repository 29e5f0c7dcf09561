/**
 * The guardian (dist/guardian.js): a separate process that cleans up however its owner exits. Each real cluster and
 * each scratch directory has one. It collects messages (harness/host/guardian-messages.ts) until stdin closes. Then it
 * kills processes, even stopped ones, starts the cleanup commands, and removes cgroups and scratch directories.
 */

import { spawn } from 'node:child_process';
import { existsSync, openSync, rmdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { killInNetworks, networksOf } from '../harness/clusters/common/orphan-processes.ts';
import { vacateUsageCgroup } from '../harness/clusters/usage/usage-cgroups.ts';
import { parseGuardianMessage } from '../harness/host/guardian-messages.ts';
import { readProcessStat } from '../harness/host/process-stat.ts';
import { takeOver } from '../harness/host/scratch.ts';
import { removeQuota } from '../nemesis/linux/cpu.ts';
import { restoreCpuController } from '../nemesis/linux/cpu-controller.ts';
import { environmentFor } from '../util/environment.ts';
import { LineSplitter } from '../util/line-splitter.ts';
import { signalGroup } from '../util/signal-group.ts';

const startTime = (pid: number): string | undefined => readProcessStat(pid)?.startTime;

/** Process start times by pid, to detect pid reuse. */
const members = new Map<number, string | undefined>();
const groups = new Set<number>();
/** Network namespaces, by their names in /proc. They are kept open so that no other namespace can reuse a name. */
const networks = new Set<string>();
const cgroups: string[] = [];
const scratches: string[] = [];
/** Arguments of the `hearsay` commands that clean up resources which signals cannot remove. */
const commands: (readonly string[])[] = [];

function start(args: readonly string[]): void {
  const cli = fileURLToPath(new URL('cli.js', import.meta.url));
  spawn(process.execPath, [cli, ...args], { detached: true, stdio: 'ignore', ...environmentFor('cleaner') });
}

/** Keeps the network namespaces of `pid` open. If they cannot be read, only registered processes are killed. */
function holdNetworks(pid: number): void {
  for (const [name, file] of networksOf(pid)) {
    openSync(file, 'r');
    networks.add(name);
  }
}

function handle(line: string): void {
  const message = parseGuardianMessage(line);
  switch (message?.type) {
    case 'watch':
      members.set(message.pid, startTime(message.pid));
      break;
    case 'group':
      groups.add(message.pid);
      break;
    case 'release':
      members.delete(message.pid);
      groups.delete(message.pid);
      break;
    case 'networks':
      holdNetworks(message.pid);
      break;
    case 'cgroup':
      cgroups.push(message.path);
      break;
    case 'scratch':
      scratches.push(message.path);
      break;
    case 'command':
      commands.push(message.args);
      break;
    case 'done':
      networks.clear();
      commands.length = 0;
      break;
  }
}

const MAX_RMDIR_TRIES = 50;
const RMDIR_RETRY_MS = 20;
const sleeper = new Int32Array(new SharedArrayBuffer(4));

/** Removes a cgroup, with retries: it stays busy until its killed processes have exited. */
function removeCgroup(dir: string): void {
  for (let tries = 0; tries < MAX_RMDIR_TRIES && existsSync(dir); tries++) {
    try {
      rmdirSync(dir);
    } catch {
      vacateUsageCgroup(dir);
      Atomics.wait(sleeper, 0, 0, RMDIR_RETRY_MS);
    }
  }
  restoreCpuController(dir);
}

const STRAY_SCANS = 5;
const STRAY_EVERY_MS = 200;

/**
 * Kills processes that the controller was starting when it died and never registered. They may take a moment to appear.
 */
function killStrays(): void {
  for (let scan = 0; scan < STRAY_SCANS && networks.size > 0; scan++) {
    killInNetworks(networks);
    Atomics.wait(sleeper, 0, 0, STRAY_EVERY_MS);
  }
}

async function cleanUp(): Promise<never> {
  cgroups.forEach(removeQuota);
  for (const [pid, started] of members) if (startTime(pid) === started) signalGroup(pid, 'SIGKILL');
  for (const pid of groups) signalGroup(pid, 'SIGKILL');
  killStrays();
  // These commands restore the user's cluster, so a failure of the removals below must not block them.
  for (const args of commands) start(args);
  for (const group of cgroups) removeCgroup(group);
  for (const path of scratches.filter(takeOver)) {
    // The Docker client is loaded only here, so that a cluster's guardian starts quickly.
    const { undoAndRemove } = await import('../harness/revisions/undo.ts');
    await undoAndRemove(path);
  }
  process.exit();
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
const splitter = new LineSplitter();
process.stdin.setEncoding('utf8');
process.stdin.on('data', (chunk: string) => splitter.push(chunk).forEach(handle));
process.stdin.on('end', cleanUp);
process.stdin.on('error', cleanUp);
