import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

const store = {
  program: 'node',
  port: 5000,
  command: () => ({ args: ['-e', 'net.createServer((socket) => socket.destroy()).listen(5000)'] }),
};

/** With `script`, a shell starts the service, whose file is `$0`. The other options go to the service. */
export const adapterOf = ({ script, hasStore, ...options }) => ({
  name: 'chat',
  program: script ? 'sh' : 'node',
  ...(hasStore && { dependsOn: { store } }),
  discovery: 'name',
  startsTogether: true,
  command: ({ address, others, seedName, dependencies }) => ({
    args: [...(script ? ['-c', script] : []), fileURLToPath(new URL('service.mjs', import.meta.url))],
    environment: {
      STORE: dependencies?.store ?? '',
      OPTIONS: JSON.stringify({ ...options, address, seedName, peers: others.map(({ name }) => name) }),
    },
  }),
  connect({ name }) {
    const request = (path, init) => fetch(`http://${name}:8080${path}`, { signal: AbortSignal.timeout(2000), ...init });
    return {
      view: async () => (await request('/members')).json(),
      async operate(_, message) {
        await (await request('/messages', { method: 'POST', body: message })).text();
        return { type: 'ok' };
      },
      async onDelivery(deliver) {
        const { body } = await request('/messages', { signal: null });
        createInterface({ input: Readable.fromWeb(body) })
          .on('line', deliver)
          .on('error', () => {});
      },
      close() {},
    };
  },
  workloads: ['membership', 'broadcast'],
  bounds: () => ({ detectionMs: 5000, convergenceMs: 5000, deliveryMs: 2000 }),
  usualMembers: 3,
});
