/**
 * What can be seen of a member's process without its adapter, to tell a failure of the service from one of the adapter.
 */
import { readFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import type { ProcessState } from '../../../domain/model/history.ts';
import { attempt } from '../../../util/attempt.ts';
import { quoteOutput } from '../../../util/mask.ts';

const [LOG_LINES, MAX_LINE_LENGTH, MAX_TAIL_LENGTH] = [5, 200, 1 << 16];
/** The states TCP_LISTEN and TCP_CLOSE in /proc/net. */
const OPEN = { tcp: '0A', udp: '07' } as const;

/** Returns the last lines of a process's output. Of lines that differ only in digits, the last stands for all. */
export function logTail(output = ''): string[] {
  const lines = new Map<string, string>();
  for (const line of quoteOutput(stripVTControlCharacters(output.slice(-MAX_TAIL_LENGTH))).split('\n')) {
    const text = line.trimEnd().slice(0, MAX_LINE_LENGTH);
    const key = text.replace(/\d+/g, '0');
    lines.delete(key);
    if (text !== '') lines.set(key, text);
  }
  return [...lines.values()].slice(-LOG_LINES);
}

export interface OpenPort {
  readonly transport: 'tcp' | 'udp';
  readonly port: number;
  /** Nobody else can reach a port on 127.0.0.0/8 or ::1. */
  readonly isLoopback: boolean;
  /** The socket may take IPv4 as well. */
  readonly isIpv6: boolean;
}

const readNet = (pid: number | undefined, file: string) =>
  attempt(() => readFileSync(`/proc/${pid}/net/${file}`, 'utf8'));

/** Returns the listening and the unconnected sockets of the process's network namespace. Undefined if it has exited. */
export function openPorts(pid: number | undefined, transport: OpenPort['transport']): OpenPort[] | undefined {
  const table = readNet(pid, transport);
  if (table === undefined) return undefined;
  return `${table}${readNet(pid, `${transport}6`) ?? ''}`.split('\n').flatMap((row) => {
    const [, local = '', , state] = row.trim().split(/\s+/);
    const [address = '', port = ''] = local.split(':');
    // A JVM binds an IPv4 address in its mapped form.
    const ipv4 = address.replace(/^0{16}FFFF0000/, '');
    const isLoopback = /^[0-9A-F]{6}7F$|^0{24}01000000$/.test(ipv4);
    return state === OPEN[transport]
      ? { transport, port: Number.parseInt(port, 16), isLoopback, isIpv6: ipv4.length > 8 }
      : [];
  });
}

/** Returns the TCP ports at which other hosts can reach the process. Undefined if it has exited. */
export function listeningPorts(pid: number | undefined): number[] | undefined {
  const ports = openPorts(pid, 'tcp')?.flatMap(({ port, isLoopback }) => (isLoopback ? [] : port));
  return ports && [...new Set(ports)].sort((a, b) => a - b);
}

/** Whether the process's network namespace has tried to reach an IPv6 address, to which it has no route. */
export const hasTriedIpv6 = (pid: number | undefined): boolean =>
  /^Ip6OutNoRoutes\s+[1-9]/m.test(readNet(pid, 'snmp6') ?? '');

export const stateOf = (output: string | undefined, pid?: number): ProcessState => ({
  log: logTail(output),
  ports: pid === undefined ? undefined : listeningPorts(pid),
});
