/** The Raft library of SeaweedFS's masters, without snapshots. Only the leader serves clients. */
const claim = (property, statement) => ({ property, strength: 'guaranteed', statement, source: 'Raft' });
const beyond = (_, { n, livesLost }) => (2 * livesLost.length >= n ? 'no majority is left' : undefined);

export default {
  name: 'seaweedfs-raft',
  role: 'dissemination',
  workloads: ['lin-kv'],
  go: '.',
  hasFixedMembers: true,
  converges: true,
  claims: [
    claim('linearizability', 'Each key behaves like one copy.'),
    { ...claim('convergence', 'After the heal, all members have applied the same commands.'), beyond },
  ],
  // gRPC waits up to 144 s before it dials again, and TCP up to 120 s before it retransmits.
  bounds: () => ({ convergenceMs: 300_000 }),
};
