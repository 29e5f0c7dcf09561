/** The Kademlia DHT of IPFS. A bucket holds 20 peers, so every member of a small cluster lists all others. */
const claim = (property, statement) => ({ property, strength: 'guaranteed', statement, source: 'this file' });

export default {
  name: 'kad-dht',
  role: 'membership',
  workloads: ['membership'],
  go: '.',
  converges: true,
  assistance: () => 'the glue dials every member every 10 s, and the table is refreshed every 30 s, not every 10 min',
  claims: [
    claim('convergence', 'After the heal, every routing table has exactly the running members.'),
    claim('detection', 'Every routing table drops a crashed member.'),
  ],
  // Detection takes a refresh whose dials time out. After failed dials, libp2p backs off for up to 5 min.
  bounds: () => ({ detectionMs: 180_000, convergenceMs: 480_000 }),
};
