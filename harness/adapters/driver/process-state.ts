/**
 * What can be seen of a member's process without its adapter, to tell a failure of the service from one of the adapter.
 */
import { readFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import type { ProcessState } from '../../model/history.ts';
import { quoteOutput } from '../../util/mask.ts';

const [LOG_LINES, MAX_LINE_LENGTH, MAX_TAIL_LENGTH] = [5, 200, 1 << 16];
const LISTEN = '0A';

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

/** Returns the listening TCP ports of the process's network namespace. Undefined if it has exited. */
export function listeningPorts(pid: number | undefined): number[] | undefined {
  const read = (file: string): string | undefined => {
    try {
      return readFileSync(`/proc/${pid}/net/${file}`, 'utf8');
    } catch {
      return undefined;
    }
  };
  const table = read('tcp');
  if (table === undefined) return undefined;
  const ports = `${table}${read('tcp6') ?? ''}`.split('\n').flatMap((row) => {
    const [, local = '', , state] = row.trim().split(/\s+/);
    const [address = '', port = ''] = local.split(':');
    // Nobody else can reach a port on 127.0.0.0/8 or ::1. A JVM binds the former as an IPv4-mapped address.
    const isLoopback = /^(0{16}FFFF0000)?[0-9A-F]{6}7F$|^0{24}01000000$/.test(address);
    return state === LISTEN && !isLoopback ? Number.parseInt(port, 16) : [];
  });
  return [...new Set(ports)].sort((a, b) => a - b);
}

export const stateOf = (output: string | undefined, pid?: number): ProcessState => ({
  log: logTail(output),
  ports: pid === undefined ? undefined : listeningPorts(pid),
});
