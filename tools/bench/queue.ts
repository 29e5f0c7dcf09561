/**
 * What a packet costs in the NFQUEUE program. It counts the user and system time of the program's two processes, Node
 * and Perl. That includes the kernel's delivery of each released packet, but not the members or the controller.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { programPath } from '../../harness/host/program-path.ts';
import { attempt } from '../../util/attempt.ts';
import { UserError } from '../../util/errors.ts';
import { withTempDirectory } from './measurements.ts';

const SAMPLE_EVERY_MS = 250;
const US_PER_TICK = 10_000;

interface Sample {
  readonly cpuUs: number;
  readonly packets: number;
}

const read = (pid: string, file: string): string => attempt(() => readFileSync(`/proc/${pid}/${file}`, 'latin1')) ?? '';
/** The fields of /proc/PID/stat from the state on. */
const statOf = (pid: string): string[] =>
  read(pid, 'stat')
    .replace(/^.*\) /, '')
    .split(' ');

function descendsFrom(pid: string, ancestor: string): boolean {
  const [, parent] = statOf(pid);
  return parent !== undefined && (parent === ancestor || descendsFrom(parent, ancestor));
}

const queueProcessesOf = (controller: string): string[] =>
  readdirSync('/proc').filter(
    (pid) => /\/queue\.(js|pl)\0/.test(read(pid, 'cmdline')) && descendsFrom(pid, controller),
  );

/** The kernel numbers the packets that it queues. Values are NaN once a process has exited. */
function sample(pids: readonly string[]): Sample {
  const ticks = pids.map(statOf).reduce((sum, fields) => sum + Number(fields[11]) + Number(fields[12]), 0);
  const lastId = read(pids[0] ?? '', 'net/netfilter/nfnetlink_queue')
    .trim()
    .split(/\s+/)[7];
  return { cpuUs: ticks * US_PER_TICK, packets: Number(lastId) };
}

/** Returns the µs for each packet of one TCP connection with a delay of 5 ms, without the start of the program. */
export function queueCostUs(megabytes: number, isTiny: boolean, cli = programPath('cli.js')): Promise<number> {
  return withTempDirectory(async (directory) => {
    const adapter = join(dirname(programPath('bench.js')), '..', 'harness/test/injector/bulk-adapter.mjs');
    // Only the queue can corrupt packets, so it is used even where the kernel has netem.
    const faults = ['--delay', '5ms', '--corrupt', '0.000001%', '--seed', 'bench', '--time', isTiny ? '3s' : '10s'];
    const args = [cli, 'nemesis', '--system', adapter, '--set', `bulk.megabytes=${megabytes}`, ...faults];
    const run = execa(process.execPath, [...args, '--out', join(directory, 'run')], { reject: false });
    const samples: Sample[] = [];
    let pids: string[] = [];
    while ((await Promise.race([run, sleep(SAMPLE_EVERY_MS)])) === undefined) {
      if (pids.length < 2) pids = queueProcessesOf(String(run.pid));
      else samples.push(sample(pids));
    }
    const first = samples.findLast(({ packets }) => packets === 0);
    const last = samples.findLast(({ packets, cpuUs }) => packets > 0 && cpuUs > 0);
    if (first === undefined || last === undefined)
      throw new UserError('no packet was queued', (await run).stderr.split('\n').at(-1), 'see hearsay doctor');
    return (last.cpuUs - first.cpuUs) / last.packets;
  });
}
