/** Grafana's ckit, the clustering of Alloy: memberlist over HTTP/2, with a probe every 5 s. */
const claim = (property, statement) => ({ property, strength: 'guaranteed', statement, source: 'SWIM' });

export default {
  name: 'ckit',
  role: 'membership',
  workloads: ['membership'],
  go: { package: '.', module: 'github.com/grafana/ckit' },
  converges: true,
  assistance: () => 'the glue joins its seeds again every minute',
  claims: [
    claim('convergence', 'After the heal, all members list exactly the running members as participants.'),
    claim('detection', 'Every member removes a crashed member.'),
    claim('accuracy', 'No running, connected member is removed.'),
  ],
  // Two rounds of probes at 8 times the interval, the longest suspicion of 120 s, and a full sync.
  bounds: (_, { n }) => ({
    detectionMs: 80_000 * n + 150_000,
    convergenceMs: 80_000 * n + 270_000,
    refutationMs: 150_000,
  }),
};
