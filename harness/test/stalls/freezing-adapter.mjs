import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

export default {
  name: 'freezing',
  program: 'node',
  command: ({ name, address, others }) => ({
    args: [fileURLToPath(new URL('./freezing-service.mjs', import.meta.url))],
    environment: { NAME: name, HOST: address, PEERS: others.map((other) => other.address).join() },
  }),
  connect({ name, address, others }) {
    const url = `http://${address}:8080`;
    const request = (options) => fetch(url, { signal: AbortSignal.timeout(5000), ...options });
    return {
      view: () => request().then(() => Object.fromEntries([{ name }, ...others].map((each) => [each.name, 'alive']))),
      operate: (_, body) => request({ method: 'POST', body }).then(() => ({ type: 'ok' })),
      async onDelivery(deliver) {
        const { body } = await fetch(`${url}/stream`);
        createInterface({ input: Readable.fromWeb(body) })
          .on('line', deliver)
          .on('error', () => {});
      },
      close() {},
    };
  },
  workloads: ['membership', 'broadcast'],
  bounds: () => ({ convergenceMs: 5000 }),
  usualMembers: 3,
};
