/** Captures with tcpdump what the members of regional.mjs send to other regions. */
import { readdirSync, readFileSync } from 'node:fs';
import { execa } from 'execa';
import { onTestFinished, vi } from 'vitest';
import type { Member } from '../../../domain/model/system.ts';

const ETHERNET_HEADER_BYTES = 14;

type RunningMember = Pick<Member, 'address' | 'region' | 'others'> & { readonly pid: number };

/** Returns the members whose setting `burst` has this value. */
export function membersWith(burst: number): RunningMember[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      const [, script, json = ''] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      const member = script === 'regional.mjs' ? JSON.parse(json) : undefined;
      return member?.settings.burst === burst ? { ...member, pid: Number(pid) } : [];
    } catch {
      // The entry is no process, or the process has ended.
      return [];
    }
  });
}

/** Starts a capture on a member's device. The result ends it, and returns the IP lengths of the packets. */
export async function captureCrossRegion({ pid, address, region, others }: RunningMember) {
  const remote = others.filter((other) => other.region !== region).map((other) => `dst ${other.address}`);
  const filter = `(tcp or udp) and src ${address} and (${remote.join(' or ')})`;
  const tcpdump = ['tcpdump', '-i', 'eth0', '-lnneq', '-s', '96', '-B', '8192', filter];
  const child = execa('nsenter', ['-n', '-t', `${pid}`, ...tcpdump], { reject: false });
  onTestFinished(() => void child.kill());
  let log = '';
  child.stderr.on('data', (chunk) => {
    log += chunk;
  });
  await vi.waitUntil(() => log.includes('listening on'), { timeout: 20_000 });
  return async (): Promise<number[]> => {
    child.kill();
    const frames = (await child).stdout.matchAll(/IPv4, length (\d+):/g);
    return Array.from(frames, ([, length]) => Number(length) - ETHERNET_HEADER_BYTES);
  };
}
