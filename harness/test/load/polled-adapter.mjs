// The relay, with deliveries() in place of onDelivery().
import relay from './adapter.mjs';

export default {
  ...relay,
  connect(member) {
    const { onDelivery, ...client } = relay.connect(member);
    const received = [];
    return { ...client, deliveries: () => onDelivery((value) => received.push(value)).then(() => [...received]) };
  },
};
