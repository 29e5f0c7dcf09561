/** The NATS server as a JetStream cluster, with its default timeouts. */
export default {
  name: 'nats',
  role: 'dissemination',
  workloads: ['lin-kv'],
  go: { package: 'github.com/nats-io/nats-server/v2@v2.15.3', glue: './glue.go' },
  command: ({ name, others }) => ({
    args: [
      '--name',
      name,
      '--jetstream',
      '--store_dir',
      'data',
      '--cluster_name',
      'test',
      '--cluster',
      'nats://0.0.0.0:6222',
      `--routes=${others.map((other) => `nats://${other.name}:6222`)}`,
    ],
  }),
  hasFixedMembers: true,
  claims: [
    {
      property: 'linearizability',
      strength: 'guaranteed',
      statement: 'Writes, with or without an expected revision, are linearizable.',
      source: 'NATS documentation, JetStream',
    },
  ],
};
