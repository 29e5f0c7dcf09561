/** The protocol from a process to its guardian: one JSON object per line. */
import { isAbsolute } from 'node:path';

export type GuardianMessage =
  /** Kill this process group at the end, unless it was released or its leader has exited. */
  | { readonly type: 'watch'; readonly pid: number }
  /** Kill this process group at the end, unless it was released. */
  | { readonly type: 'group'; readonly pid: number }
  | { readonly type: 'release'; readonly pid: number }
  /** Kill all processes in the network namespaces that this process keeps alive (see `NamespaceHolder`). */
  | { readonly type: 'networks'; readonly pid: number }
  | { readonly type: 'cgroup'; readonly path: string }
  /** Clean up this directory, if it is a scratch directory (scratch.ts). */
  | { readonly type: 'scratch'; readonly path: string }
  /** Run `hearsay` with these arguments, unless `done` follows. */
  | { readonly type: 'command'; readonly args: readonly string[] }
  /** The controller has cleaned up by itself. */
  | { readonly type: 'done' };

/**
 * Returns undefined unless the line is a complete, valid message. Strict, because the guardian kills processes and
 * removes directories.
 */
export function parseGuardianMessage(line: string): GuardianMessage | undefined {
  try {
    const message: GuardianMessage | null = JSON.parse(line);
    return message !== null && isValid(message) ? message : undefined;
  } catch {
    return undefined;
  }
}

function isValid(message: GuardianMessage): boolean {
  switch (message.type) {
    case 'watch':
    case 'group':
    case 'release':
    case 'networks':
      // kill(2) reads -1 as "every process" and 0 as "my own group".
      return Number.isInteger(message.pid) && message.pid > 1;
    case 'cgroup':
    case 'scratch':
      return typeof message.path === 'string' && isAbsolute(message.path) && message.path !== '/';
    case 'command':
      return Array.isArray(message.args) && message.args.every((arg) => typeof arg === 'string');
    case 'done':
      return true;
    default:
      return false;
  }
}
