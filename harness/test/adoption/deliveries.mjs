// claims.mjs with a list of deliveries, which also holds the values of the other workloads.
import adapter from './claims.mjs';

export default {
  ...adapter,
  bounds: () => ({ convergenceMs: 4000, deliveryMs: 3000 }),
  connect: (member) => ({
    ...adapter.connect(member),
    async deliveries() {
      const request = { method: 'POST', body: '{}', signal: AbortSignal.timeout(3000) };
      return (await fetch(`http://${member.address}:8080/values`, request)).json();
    },
  }),
};
