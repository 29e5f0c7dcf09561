/** Node discovery v5 of go-ethereum. A bucket holds 16 nodes, so every member of a small cluster lists all others. */
const claim = (property, statement) => ({ property, strength: 'guaranteed', statement, source: 'this file' });

export default {
  name: 'discv5',
  role: 'membership',
  workloads: ['membership'],
  go: '.',
  converges: true,
  assistance: () => 'the first members are bootnodes, and the table is refreshed every 30 s, not every 30 min',
  claims: [
    claim('convergence', "After the heal, every table's live nodes are exactly the running members."),
    claim('detection', 'Every table drops a crashed member.'),
  ],
  // One random node is checked every 4.5 s on average, so 21 n checks miss a given one with probability below 1e-9.
  bounds: (_, { n }) => ({ detectionMs: 120_000 * n, convergenceMs: 120_000 * n }),
};
