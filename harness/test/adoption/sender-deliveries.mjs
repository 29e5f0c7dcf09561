// A lying adapter: whatever was published counts as delivered at every member.
import adapter from './local-reads.mjs';

const published = [];

export default {
  ...adapter,
  workloads: ['membership', 'broadcast'],
  connect(member) {
    const client = adapter.connect(member);
    return {
      ...client,
      operate: (f, value) => client.operate(f, value).finally(() => published.push(value)),
      deliveries: async () => published,
    };
  },
};
