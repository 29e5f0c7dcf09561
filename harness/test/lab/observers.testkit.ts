/** Watches a run from outside, with tcpdump, tc and nft. execa is not used, because it loads slowly in the lab. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { onTestFinished, vi } from 'vitest';
import { attempt } from '../../../util/attempt.ts';

export const ETHERNET_HEADER_BYTES = 14;

export const monotonicMs = (): number => Number(process.hrtime.bigint()) / 1e6;
/** How far the unshifted wall clock is ahead of the monotonic clock. */
export const wallOffsetMs = (): number => Math.max(...[1, 2, 3].map(() => Date.now() - monotonicMs()));

/** Returns the pid of a process with such a command line. The lab runs one cluster at a time. */
export function findProcess(pattern: RegExp): string | undefined {
  const commandOf = (pid: string) => attempt(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')) ?? '';
  return readdirSync('/proc').findLast((name) => /^\d/.test(name) && pattern.test(commandOf(name)));
}

export interface Packet {
  readonly atMs: number;
  /** With the IP header. */
  readonly bytes: number;
}

/**
 * Captures what a member sends to its peers. The result ends the capture. On `netns`, tcpdump is killed together with
 * the member, and loses up to a second of buffered packets.
 */
export async function startCapture(pid: string, file: string): Promise<() => Promise<Packet[]>> {
  const tcpdump = ['tcpdump', '-i', 'eth0', '-Q', 'out', '-s', '64', '-Z', 'root', '-Uw', file, 'ip and port 7000'];
  const child = spawn('nsenter', ['-n', '-t', pid, ...tcpdump], { stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(child, 'close');
  onTestFinished(() => void child.kill());
  let log = '';
  child.stderr.on('data', (chunk) => (log += chunk));
  await vi.waitUntil(() => log.includes('listening on') || child.exitCode !== null, { timeout: 60_000 });
  if (child.exitCode !== null) throw new Error(log);
  return async () => {
    child.kill();
    await closed;
    return parsePcap(readFileSync(file));
  };
}

/** See pcap-savefile(5). */
function parsePcap(file: Buffer): Packet[] {
  const [fileHeaderBytes, packetHeaderBytes] = [24, 16];
  const offsetMs = wallOffsetMs();
  const packets: Packet[] = [];
  for (let at = fileHeaderBytes; at < file.length; at += packetHeaderBytes + file.readUInt32LE(at + 8)) {
    const wallMs = file.readUInt32LE(at) * 1000 + file.readUInt32LE(at + 4) / 1000;
    packets.push({ atMs: wallMs - offsetMs, bytes: file.readUInt32LE(at + 12) - ETHERNET_HEADER_BYTES });
  }
  return packets;
}

export interface KernelState {
  /** What each netem has passed and dropped so far. */
  readonly netems: readonly { readonly packets: number; readonly drops: number }[];
  /** The output of `nft list ruleset`. */
  readonly rules: string;
}

/** Reads the network namespace of a process. */
export async function readKernelState(pid: string): Promise<KernelState> {
  const run = async (...command: string[]) =>
    (await promisify(execFile)('nsenter', ['-n', '-t', pid, ...command])).stdout;
  const [qdiscs, rules] = await Promise.all([run('tc', '-s', '-j', 'qdisc'), run('nft', 'list', 'ruleset')]);
  return { netems: JSON.parse(qdiscs).filter(({ kind }: { kind: string }) => kind === 'netem'), rules };
}
