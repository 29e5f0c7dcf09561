/**
 * Agent that keeps a helper container or pod alive while the controller execs commands in it, and reports what is only
 * visible from inside. With the argument `linger` it outlives the controller until those commands finish. Entry point
 * of dist/sidecar.cjs.
 */

import { closeSync, existsSync, openSync, readdirSync, readFileSync, statfsSync, unlinkSync, writeSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { BALLAST, readDiskUsage } from '../../../nemesis/linux/disk-usage.ts';
import { clockShifterOf } from '../../../nemesis/linux/process-clock.ts';
import { adoptDirectory } from '../../host/directories.ts';
import { directoryMethods } from '../common/directory-copy.ts';
import { usageMethods } from '../usage/agent-usage.ts';
import { lastAliveMethods } from './last-alive.ts';
import { serve } from './rpc.ts';

const CONNECT_TIMEOUT_MS = 250;
const RETRY_MS = 20;
/** Long enough for the driver to rejoin replaced members to the cluster. */
const MAX_LINGER_MS = 90_000;
const POLL_MS = 200;

interface TcpEndpoint {
  readonly host: string;
  readonly port: number;
}

/** Probes the endpoint over TCP. A refused connection also counts, since it proves that packets flow both ways. */
function isReachable({ host, port }: TcpEndpoint): Promise<boolean> {
  const socket = connect({ host, port, timeout: CONNECT_TIMEOUT_MS });
  return new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true));
    socket.once('timeout', () => resolve(false));
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED'));
  }).finally(() => socket.destroy());
}

function fillDisk(path: string): void {
  const file = openSync(path, 'a');
  const zeros = Buffer.alloc(1 << 20);
  try {
    for (;;) writeSync(file, zeros);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  } finally {
    closeSync(file);
  }
}

const shiftFirstClock = clockShifterOf(1);

const methods = {
  ...usageMethods(),
  ...lastAliveMethods,
  ...directoryMethods,
  adoptDirectory,

  /** Concatenates the named files in /proc/net, skipping missing ones. */
  readNetworkCounters: ({ files }: { readonly files: readonly string[] }): string =>
    files
      .map((name) => `/proc/net/${name}`)
      .map((path) => (existsSync(path) ? readFileSync(path, 'utf8') : ''))
      .join(''),

  async reaches({ withinMs, ...endpoint }: TcpEndpoint & { readonly withinMs: number }): Promise<boolean> {
    const deadline = performance.now() + withinMs;
    while (!(await isReachable(endpoint))) {
      if (performance.now() > deadline) return false;
      await delay(RETRY_MS);
    }
    return true;
  },

  /** Shifts the wall clock of the first process in this pid namespace, which a helper may share with a member. */
  shiftClock: ({ aheadMs }: { readonly aheadMs: number }): number => shiftFirstClock(aheadMs),

  readDiskUsage: ({ directory }: { readonly directory: string }) => readDiskUsage(directory),

  /** Fills the directory's file system with one large file, or removes that file. Returns the number of free bytes. */
  setDiskFull({ directory, isFull }: { readonly directory: string; readonly isFull: boolean }): number {
    if (isFull) fillDisk(join(directory, BALLAST));
    else if (existsSync(join(directory, BALLAST))) unlinkSync(join(directory, BALLAST));
    const { bavail, bsize } = statfsSync(directory);
    return bavail * bsize;
  },
};
export type SidecarMethods = typeof methods;

const isOnlyProcess = (): boolean => readdirSync('/proc').filter((name) => /^\d+$/.test(name)).length === 1;

async function shutDown(): Promise<never> {
  const deadline = performance.now() + MAX_LINGER_MS;
  while (process.argv.includes('linger') && !isOnlyProcess() && performance.now() < deadline) await delay(POLL_MS);
  process.exit(0);
}

serve(methods, { expectsHeartbeat: false, shutDown });
