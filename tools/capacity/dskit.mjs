import { fileURLToPath } from 'node:url';

/** @type {import('hearsay/system').Adapter} */
export default {
  name: 'dskit-store',
  program: fileURLToPath(new URL('dskit/dist/store', import.meta.url)),
  workloads: ['membership', 'register'],
  hasLocalReads: true,
  command: ({ name, address, seeds }) => ({
    args: [
      `-memberlist.nodename=${name}`,
      '-memberlist.randomize-node-name=false',
      `-memberlist.bind-addr=${address}`,
      `-memberlist.advertise-addr=${address}`,
      ...seeds.map((seed) => `-memberlist.join=${seed.address}:7946`),
    ],
  }),
  connect({ address }) {
    async function request(path, options) {
      const response = await fetch(`http://${address}:8080${path}`, { ...options, signal: AbortSignal.timeout(2000) });
      if (!response.ok) throw new Error(await response.text());
      return response.json();
    }
    return {
      holdsAllData: true,
      view: () => request('/members'),
      async operate(operation, { key, value = null }) {
        const path = `/keys/${encodeURIComponent(key)}`;
        if (operation === 'read') return { type: 'ok', value: { value: await request(path) } };
        await request(path, { method: 'PUT', body: JSON.stringify(value) });
        return { type: 'ok' };
      },
      close() {},
    };
  },
  // This is memberlist's pushPullScale.
  syncIntervalScale: (n) => (n <= 32 ? 1 : Math.ceil(Math.log2(n / 32)) + 1),
  // What gossip misses arrives with a full sync, which starts once a minute at 33 to 64 members.
  bounds: () => ({ convergenceMs: 120_000 }),
  usualMembers: 4,
  usualTimeMs: 30_000,
};
