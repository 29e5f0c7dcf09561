/** Lists, ranks and resets the TCP connections of one member's network namespace, with `ss`. */
import type { NamespaceShell } from './shell.ts';

/** A connection as one of its ends sees it. */
export interface Connection {
  readonly peerAddress: string;
  readonly peerPort: number;
  readonly localPort: number;
  /** This end opened it. */
  readonly isOutgoing: boolean;
}

/** A dual-stack socket shows its peer as [::ffff:198.18.1.2]:7000. */
const PEER = /(\d+\.\d+\.\d+\.\d+)\]?:(\d+)$/;

export const serverPortOf = ({ isOutgoing, peerPort, localPort }: Connection): number =>
  isOutgoing ? peerPort : localPort;

/**
 * Returns the established connections over IPv4, by server port and then the busiest first. Unlike ephemeral ports,
 * that order is much the same in every run.
 */
export async function listConnections(shell: NamespaceShell): Promise<Connection[]> {
  const output = await shell.run(['ss', '-Htni', 'state', 'established', 'state', 'listening'], '');
  // A socket's statistics are on an indented line of their own.
  const sockets = output.split(/\n(?=\S)/).map((text) => {
    const [state, , , local = '', peer = ''] = text.split(/\s+/);
    const bytes = [...text.matchAll(/bytes_(?:acked|received):(\d+)/g)].reduce((sum, [, n]) => sum + Number(n), 0);
    return { state, localPort: Number(local.split(':').at(-1)), peer, bytes };
  });
  const listening = new Set(sockets.filter(({ state }) => state === 'LISTEN').map(({ localPort }) => localPort));
  return sockets
    .sort((a, b) => b.bytes - a.bytes)
    .flatMap(({ localPort, peer }) => {
      const [, peerAddress, port] = PEER.exec(peer) ?? [];
      if (peerAddress === undefined) return [];
      return { peerAddress, peerPort: Number(port), localPort, isOutgoing: !listening.has(localPort) };
    })
    .sort((a, b) => serverPortOf(a) - serverPortOf(b));
}

export type OpenSocket = Omit<Connection, 'isOutgoing'> & { readonly isEstablished: boolean };

/** Returns the sockets on which a program may wait, including those that are connecting or half-closed. */
export async function listOpenSockets(shell: NamespaceShell): Promise<OpenSocket[]> {
  return (await shell.run(['ss', '-Htne'], '')).split('\n').flatMap((line) => {
    const [state, , , local = '', peer = '', ...details] = line.split(/\s+/);
    const [, peerAddress, port] = PEER.exec(peer) ?? [];
    const isEstablished = state === 'ESTAB';
    // A socket that its program has closed has no inode.
    if (peerAddress === undefined || (!isEstablished && details.includes('ino:0'))) return [];
    return { peerAddress, peerPort: Number(port), localPort: Number(local.split(':').at(-1)), isEstablished };
  });
}

/**
 * Chooses a peer, and then one of the connections with it. `rankOf` maps a label to a seeded number, and the lowest
 * wins (rendezvous hashing), so two runs agree even if one of them has connections that the other lacks.
 */
export function chooseConnection<Candidate extends Connection & { readonly peer: string }>(
  candidates: readonly Candidate[],
  rankOf: (label: string) => number,
): Candidate | undefined {
  const counts = new Map<string, number>();
  const ranked = candidates.map((candidate) => {
    const group = `${candidate.peer} ${candidate.isOutgoing}`;
    counts.set(group, (counts.get(group) ?? 0) + 1);
    return { candidate, ofPeer: rankOf(candidate.peer), own: rankOf(`${group} ${counts.get(group)}`) };
  });
  return ranked.sort((a, b) => a.ofPeer - b.ofPeer || a.own - b.own)[0]?.candidate;
}

async function matches(shell: NamespaceShell, options: string, connection: Connection): Promise<boolean> {
  const { peerAddress, peerPort, localPort } = connection;
  const filter = `state established dst ${peerAddress}:${peerPort} sport = :${localPort}`;
  return (await shell.run(['ss', options, ...filter.split(' ')], '')).trim() !== '';
}

export const isEstablished = (shell: NamespaceShell, connection: Connection): Promise<boolean> =>
  matches(shell, '-Htn', connection);

/** This end gets ECONNABORTED, and its peer a RST. Resolves to whether the kernel has closed a socket. */
export const resetConnection = (shell: NamespaceShell, connection: Connection): Promise<boolean> =>
  matches(shell, '-HtnK', connection);
