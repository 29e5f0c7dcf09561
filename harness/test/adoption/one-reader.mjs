// A lying adapter: it declares local reads, but sends them all to n1.
import adapter from './local-reads.mjs';

export default {
  ...adapter,
  workloads: ['membership', 'register'],
  claims: [],
  bounds: (...given) => ({ ...adapter.bounds(...given), deliveryMs: undefined }),
  connect(member) {
    const client = adapter.connect(member);
    const first = adapter.connect({ ...member, ...member.others.find(({ name }) => name === 'n1') });
    return { ...client, operate: (f, value) => (f === 'read' ? first : client).operate(f, value) };
  },
};
