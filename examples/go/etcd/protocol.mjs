/** The etcd server with its default timeouts, as a static cluster. */
const peer = ({ name }) => `${name}=http://${name}:2380`;

export default {
  name: 'etcd',
  role: 'dissemination',
  workloads: ['lin-kv'],
  go: { package: 'go.etcd.io/etcd/server/v3@v3.7.4', glue: './glue.go' },
  command: (member) => ({
    args: [
      `--name=${member.name}`,
      '--listen-peer-urls=http://0.0.0.0:2380',
      `--initial-advertise-peer-urls=http://${member.name}:2380`,
      `--initial-cluster=${[member, ...member.others].map(peer)}`,
    ],
    environment: { ETCD_UNSUPPORTED_ARCH: 'wasm' },
  }),
  hasFixedMembers: true,
  claims: [
    {
      property: 'linearizability',
      strength: 'guaranteed',
      statement: 'Reads, writes and transactions are linearizable.',
      source: 'etcd, API guarantees',
    },
  ],
};
