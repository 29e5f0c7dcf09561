import { fileURLToPath } from 'node:url';

/** Returns an adapter for service.mjs, whose members log to the directory `logs`. */
export const adapterOf = (logs, isFlawed) => ({
  name: 'reference',
  program: 'node',
  workloads: ['register', 'broadcast'],
  hasLocalReads: true,
  bounds: () => ({ convergenceMs: 5000, deliveryMs: 5000, detectionMs: 4000 }),
  usualMembers: 3,
  usualTimeMs: 12_000,
  command: ({ name, others }) => ({
    args: [fileURLToPath(new URL('./service.mjs', import.meta.url))],
    environment: { NAME: name, PEERS: JSON.stringify(others), LOGS: logs, FLAWED: isFlawed ? 'yes' : '' },
  }),
  connect({ address }) {
    const call = async (body) => {
      const request = { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(3000) };
      return (await fetch(`http://${address}:8080`, request)).json();
    };
    return {
      async view() {
        const view = await call({ f: 'view' });
        const listed = { ...view, ...(isFlawed && { departed: 'dead' }) };
        this.entries = Object.entries(listed).map(([id, status]) => ({ id, status }));
        return view;
      },
      operate: (f, value) => call(f === 'broadcast' ? { f, value } : { f, ...value }),
      deliveries: () => call({ f: 'deliveries' }),
      close() {},
    };
  },
});
