// A lying adapter: its view is the list of configured members.
import adapter from './local-reads.mjs';

export default {
  ...adapter,
  workloads: ['membership'],
  claims: [],
  bounds: (...given) => ({ ...adapter.bounds(...given), deliveryMs: undefined }),
  connect(member) {
    const client = adapter.connect(member);
    const all = Object.fromEntries([member, ...member.others].map(({ name }) => [name, 'alive']));
    return { ...client, view: () => client.view().then(() => all) };
  },
};
