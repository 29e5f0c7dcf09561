// The relay behind a rate limiter that refuses three of four requests, once the cluster has been checked.
import relay from './adapter.mjs';

let requests = 0;

export default {
  ...relay,
  connect(member) {
    const client = relay.connect(member);
    const isRefused = () => ++requests > 20 && requests % 4 > 0;
    return {
      ...client,
      operate: async (f, value) =>
        isRefused() ? { type: 'fail', error: 'too many requests' } : client.operate(f, value),
    };
  },
};
