// An adapter for bus.mjs: deliveries by callback, no view, and no claims.
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

const values = ['none', 'drop', 'duplicate', 'garble'];

export default {
  name: 'bus',
  program: 'node',
  workloads: ['broadcast'],
  settings: { flaw: { default: 'none', values, unit: '', doc: 'a seeded bug', source: 'own' } },
  bounds: () => ({ deliveryMs: 2000 }),
  usualMembers: 3,
  command: ({ others, settings }) => ({
    args: [fileURLToPath(new URL('./bus.mjs', import.meta.url))],
    environment: { PEERS: others.map(({ address }) => address).join(), FLAW: settings.flaw },
  }),
  connect({ address }) {
    let socket;
    return {
      async onDelivery(deliver) {
        socket = connect({ host: address, port: 8080, noDelay: true }).on('error', () => {});
        await once(socket, 'connect');
        createInterface(socket)
          .on('line', deliver)
          .on('error', () => {});
      },
      async operate(_, value) {
        socket.write(`${value}\n`);
        return { type: 'ok' };
      },
      close: () => socket?.destroy(),
    };
  },
};
