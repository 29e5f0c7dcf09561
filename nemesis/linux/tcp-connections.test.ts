import { expect, test } from 'vitest';
import { split } from '../../util/rng.ts';
import { localShell } from './shell.ts';
import { chooseConnection, listConnections } from './tcp-connections.ts';

test('lists IPv4 connections by server port and traffic, with the end that opened them', async () => {
  const output = `LISTEN 0 511 0.0.0.0:7000 0.0.0.0:*
\t cubic cwnd:10
ESTAB 0 0 198.18.1.1:40001 198.18.1.2:7000
\t cubic bytes_acked:10 bytes_received:5
ESTAB 0 0 [::ffff:198.18.1.1]:7000 [::ffff:198.18.1.3]:40002
\t cubic bytes_received:16
ESTAB 0 0 [::1]:7000 [::1]:40003
ESTAB 0 0 198.18.1.1:40004 198.18.1.2:80
`;
  expect(await listConnections({ ...localShell(), run: async () => output })).toEqual([
    { peerAddress: '198.18.1.2', peerPort: 80, localPort: 40_004, isOutgoing: true },
    { peerAddress: '198.18.1.3', peerPort: 40_002, localPort: 7000, isOutgoing: false },
    { peerAddress: '198.18.1.2', peerPort: 7000, localPort: 40_001, isOutgoing: true },
  ]);
});

test('seeds reach every connection, and a choice depends neither on ports nor on other peers', () => {
  const connectionsWith = (peers: readonly string[], localPort: number) =>
    peers.flatMap((peer) =>
      [0, 1, 2].map((n) => ({ id: `${peer}/${n}`, peer, peerAddress: '', peerPort: 1, localPort, isOutgoing: n > 0 })),
    );
  const chosen = Array.from({ length: 100 }, (_, seed) => {
    const rankOf = (label: string): number => split(String(seed), label).next();
    const { id, peer = '' } = chooseConnection(connectionsWith(['n1', 'n2', 'n3'], 1), rankOf) ?? {};
    expect(chooseConnection(connectionsWith([...new Set(['n3', peer])], 2), rankOf)?.id).toBe(id);
    return id;
  });
  expect(new Set(chosen).size).toBe(9);
});
