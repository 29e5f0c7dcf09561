/** The CometBFT node with its default timeouts. Every member is a validator, and its view is its chain's transactions. */
const claim = (property, statement) => ({ property, strength: 'guaranteed', statement, source: 'Tendermint' });

export default {
  name: 'cometbft',
  role: 'dissemination',
  workloads: ['g-set'],
  go: { package: 'github.com/cometbft/cometbft/cmd/cometbft@v0.40.1', glue: './glue.go' },
  hasFixedMembers: true,
  converges: true,
  claims: [
    claim('convergence', 'After the heal, all chains have the same transactions.'),
    claim('lost-writes', 'A committed transaction is in every chain.'),
    claim('phantom-values', 'A chain has only transactions that clients sent.'),
  ],
  // TCP waits up to 120 s before it retransmits, and a peer is dropped 105 s after it falls silent.
  bounds: () => ({ convergenceMs: 300_000 }),
};
